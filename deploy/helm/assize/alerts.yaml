# Prometheus alert rules. Their tests are in e2e/testdata/alerts_test.yaml.
groups:
  - name: assize
    rules:
      - alert: AssizeDown
        expr: absent(assize_runs)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: No Assize server can be scraped and reach its database.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizedown
      - alert: AssizeRunWaiting
        expr: max without (instance, pod) (assize_oldest_wait_seconds{cause!~"pause|lock|run_ahead|actions"}) > 60
        for: 15m # not in the threshold, because a wait's age includes any pause before it
        labels: {severity: warning}
        annotations:
          summary: A run has waited over 15 minutes for the platform.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizerunwaiting
      - alert: AssizeRunBlocked
        expr: max without (instance, pod) (assize_oldest_wait_seconds{cause=~"lock|run_ahead|actions"}) > 4 * 3600
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A run has waited over four hours for a lock, another run or a GitHub Actions job.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizerunblocked
      - alert: AssizeNoAgents
        expr: max without (instance, pod) (assize_agents_online == 0 and assize_agent_queue > 0)
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: An agent pool has queued runs and no agent online.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizenoagents
      - alert: AssizeApplyFailed
        expr: max without (instance, pod) (assize_recent_failed_applies) > 0
        for: 1m
        labels: {severity: warning}
        annotations:
          summary: An apply failed in the last hour.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizeapplyfailed
      - alert: AssizeApplyUncertain
        expr: max without (instance, pod) (assize_runs{status="uncertain"}) > 0
        for: 5m
        labels: {severity: critical}
        annotations:
          summary: An apply was interrupted, and its state may be incomplete.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizeapplyuncertain
      - alert: AssizeRestoreUnfinished
        expr: max without (instance, pod) (assize_surviving_states > 0 or assize_pause{id="restore"})
        for: 30m
        labels: {severity: warning}
        annotations:
          summary: A restored server is paused, or a surviving state awaits a decision.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizerestoreunfinished
      - alert: AssizeForgeErrors
        expr: sum without (instance, pod) (rate(assize_forge_errors_total[15m])) > 0.25 * sum without (instance, pod) (rate(assize_forge_requests_total[15m]))
        for: 10m
        labels: {severity: warning}
        annotations:
          summary: Over a quarter of the requests to forges fail.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizeforgeerrors
      - alert: AssizeDiskFilling
        expr: assize_disk_free_ratio < 0.15
        for: 15m
        labels: {severity: warning}
        annotations:
          summary: A disk of the server is over 85% full.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizediskfilling
      - alert: AssizeDiskFull
        expr: assize_disk_low == 1
        for: 2m
        labels: {severity: critical}
        annotations:
          summary: Runs wait for disk space on the server.
          runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizediskfull
