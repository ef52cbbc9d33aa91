# server or agent. Install the chart twice for both.
mode: server
# The server's https:// URL, which users, agents and run pods must be able to reach. Required.
url: ""
# A Secret whose keys become environment variables. Required.
# server: DATABASE_URL, ASSIZE_ARTIFACT_KEY and optional ones such as ASSIZE_METRICS_TOKEN. agent: ASSIZE_AGENT_TOKEN.
existingSecret: ""
# A Secret with the key ca.crt, if a private CA signed the server's certificate.
caSecret: ""
# Other settings, for example ASSIZE_TOOL_MIRROR. They override those that the chart sets.
env: {}

image:
  repository: ghcr.io/assize-iac/assize
  # Defaults to the chart's appVersion. May end in @sha256:DIGEST.
  tag: ""
  pullPolicy: IfNotPresent
  # Names of Secrets, which must exist in the release's namespace and in runs.namespace.
  pullSecrets: []

replicas: 2
resources:
  requests: {cpu: 250m, memory: 512Mi}
serviceAccountAnnotations: {}
podAnnotations: {}
podLabels: {}
# On OpenShift, set fsGroup to null.
podSecurityContext:
  runAsNonRoot: true
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: {type: RuntimeDefault}
priorityClassName: ""
nodeSelector: {}
tolerations: []
affinity: {}
extraVolumes: []
extraVolumeMounts: []

server:
  # Set one: s3://BUCKET/PREFIX?region=R, or a ReadWriteMany PersistentVolumeClaim.
  artifacts:
    url: ""
    existingClaim: ""
  # A kubernetes.io/tls Secret. Without it the pods serve plain HTTP, only to trustedProxies.
  tlsSecret: ""
  # Networks that the ingress controller or load balancer connects from.
  trustedProxies: []
  # A stopping pod accepts requests for drainSeconds, then has graceSeconds to finish them.
  drainSeconds: 10
  graceSeconds: 60
  service:
    type: ClusterIP
    clusterIP: ""
    annotations: {}
  # A ServiceMonitor and alert rules for the Prometheus Operator. existingSecret needs ASSIZE_METRICS_TOKEN.
  monitoring:
    enabled: false
    labels: {}
  # Routes the host of url. The controller must allow large bodies and long polls.
  ingress:
    enabled: false
    className: ""
    tlsSecret: ""
    annotations: {}

agent:
  # Time for a stopping agent to finish its attempts. Keep it above ASSIZE_RUN_TIMEOUT (2h).
  graceSeconds: 7500

runs:
  # Pods at once. A server with 0 leaves runs to agents and gets no access to Kubernetes.
  capacity: 20
  # Defaults to NAME-runs. It must hold nothing else: a Job can mount every Secret of its namespace.
  namespace: ""
  # Create the namespace, with the restricted Pod Security Standard. Uninstalling deletes it.
  createNamespace: true
  # Defaults to the image above.
  image: ""
  startTimeout: 10m
  # Make node drains wait for running applies.
  protectApplies: true
  # A pod's metadata and spec, with at most one container, named runner.
  podTemplate: {}
  # Blocks all traffic to run pods. The lists are NetworkPolicy egress rules.
  networkPolicy:
    enabled: true
    # For every phase: DNS, the server and tool downloads. Narrow these to isolate the policy phase.
    allPhases:
      - ports: [{port: 53, protocol: UDP}, {port: 53, protocol: TCP}]
      - ports: [{port: 443}, {port: 8443}]
    # For plans and applies, in addition to public addresses. If unset, an agent allows the private IPv4 ranges.
    planAndApply: null
