# Each server is healthy for an hour, and then has one fault.
rule_files: [../../deploy/helm/assize/alerts.yaml]
tests:
  - interval: 1m
    input_series:
      - {series: 'assize_runs{status="queued"}', values: 0+0x60 stale}
    alert_rule_test:
      - {alertname: AssizeDown, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeDown
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: No Assize server can be scraped and reach its database.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizedown
  - interval: 1m
    input_series:
      - {series: 'assize_oldest_wait_seconds{cause="capacity"}', values: 60+0x60 1000+60x60}
      - {series: 'assize_oldest_wait_seconds{cause="pause"}', values: 9000+60x120}
    alert_rule_test:
      - {alertname: AssizeRunWaiting, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeRunWaiting
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning, cause: capacity}
            exp_annotations:
              summary: A run has waited over 15 minutes for the platform.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizerunwaiting
  - interval: 1m
    input_series:
      - {series: 'assize_oldest_wait_seconds{cause="lock"}', values: 3600+0x60 15000+60x60}
    alert_rule_test:
      - {alertname: AssizeRunBlocked, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeRunBlocked
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning, cause: lock}
            exp_annotations:
              summary: A run has waited over four hours for a lock, another run or a GitHub Actions job.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizerunblocked
  - interval: 1m
    input_series:
      - {series: 'assize_agents_online{pool="dc"}', values: 0+0x120}
      - {series: 'assize_agent_queue{pool="dc"}', values: 0+0x60 1+0x60}
    alert_rule_test:
      - {alertname: AssizeNoAgents, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeNoAgents
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: critical, pool: dc}
            exp_annotations:
              summary: An agent pool has queued runs and no agent online.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizenoagents
  - interval: 1m
    input_series:
      - {series: 'assize_recent_failed_applies', values: 0+0x60 1+0x60}
    alert_rule_test:
      - {alertname: AssizeApplyFailed, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeApplyFailed
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: An apply failed in the last hour.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizeapplyfailed
  - interval: 1m
    input_series:
      - {series: 'assize_runs{status="uncertain"}', values: 0+0x60 1+0x60}
      - {series: 'assize_runs{status="applying"}', values: 1+0x120}
    alert_rule_test:
      - {alertname: AssizeApplyUncertain, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeApplyUncertain
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: critical, status: uncertain}
            exp_annotations:
              summary: An apply was interrupted, and its state may be incomplete.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizeapplyuncertain
  - interval: 1m
    input_series:
      - {series: 'assize_surviving_states', values: 0+0x60 2+0x60}
    alert_rule_test:
      - {alertname: AssizeRestoreUnfinished, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeRestoreUnfinished
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A restored server is paused, or a surviving state awaits a decision.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizerestoreunfinished
  - interval: 1m
    input_series:
      - {series: 'assize_forge_requests_total', values: 0+10x120}
      - {series: 'assize_forge_errors_total', values: 0+1x60 70+10x60}
    alert_rule_test:
      - {alertname: AssizeForgeErrors, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeForgeErrors
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: Over a quarter of the requests to forges fail.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizeforgeerrors
  - interval: 1m
    input_series:
      - {series: 'assize_disk_free_ratio', values: 0.5+0x60 0.1+0x60}
    alert_rule_test:
      - {alertname: AssizeDiskFilling, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeDiskFilling
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: warning}
            exp_annotations:
              summary: A disk of the server is over 85% full.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizediskfilling
  - interval: 1m
    input_series:
      - {series: 'assize_disk_low', values: 0+0x60 1+0x60}
    alert_rule_test:
      - {alertname: AssizeDiskFull, eval_time: 60m, exp_alerts: []}
      - alertname: AssizeDiskFull
        eval_time: 100m
        exp_alerts:
          - exp_labels: {severity: critical}
            exp_annotations:
              summary: Runs wait for disk space on the server.
              runbook_url: https://github.com/assize-iac/assize/blob/main/docs/operations/alerts.md#assizediskfull
