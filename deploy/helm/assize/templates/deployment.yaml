{{- $server := eq .Values.mode "server" }}
{{- $secret := required "set existingSecret to a Secret with DATABASE_URL and ASSIZE_ARTIFACT_KEY, or an agent's ASSIZE_AGENT_TOKEN" .Values.existingSecret }}
{{- $tls := and $server .Values.server.tlsSecret }}
{{- $claim := and $server .Values.server.artifacts.existingClaim }}
apiVersion: apps/v1
kind: Deployment
metadata:
  {{- include "assize.metadata" . | nindent 2 }}
spec:
  replicas: {{ .Values.replicas }}
  {{- if not $server }}
  # An agent listens on no port, so it has no probes. It exits if its settings or token are invalid.
  minReadySeconds: 10
  {{- end }}
  strategy:
    rollingUpdate: {maxUnavailable: 0, maxSurge: 1}
  selector:
    matchLabels:
      {{- include "assize.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{ merge (include "assize.selector" . | fromYaml) .Values.podLabels | toJson }}
      annotations: {{ merge (dict "checksum/pod-template" (include "assize.podTemplate" . | sha256sum)) .Values.podAnnotations | toJson }}
    spec:
      serviceAccountName: {{ include "assize.name" . }}
      automountServiceAccountToken: {{ not (empty .Values.runs.capacity) }}
      # Service links would add ASSIZE_* variables.
      enableServiceLinks: false
      terminationGracePeriodSeconds: {{ ternary (add .Values.server.drainSeconds .Values.server.graceSeconds 30) .Values.agent.graceSeconds $server }}
      securityContext: {{ toJson .Values.podSecurityContext }}
      imagePullSecrets: {{ include "assize.pullSecrets" . }}
      {{- range $field, $value := pick .Values "priorityClassName" "nodeSelector" "tolerations" "affinity" }}
      {{- if $value }}
      {{ $field }}: {{ toJson $value }}
      {{- end }}
      {{- end }}
      topologySpreadConstraints:
        {{- range list "kubernetes.io/hostname" "topology.kubernetes.io/zone" }}
        - topologyKey: {{ . }}
          maxSkew: 1
          whenUnsatisfiable: ScheduleAnyway
          labelSelector:
            matchLabels:
              {{- include "assize.selector" $ | nindent 14 }}
        {{- end }}
      containers:
        - name: {{ .Values.mode }}
          image: {{ include "assize.image" . | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args: [{{ .Values.mode }}]
          envFrom:
            - secretRef: {name: {{ quote $secret }}}
          env:
            {{- /* Naming the required key makes the kubelet report a Secret that lacks it. */}}
            {{- $key := ternary "DATABASE_URL" "ASSIZE_AGENT_TOKEN" $server }}
            - name: {{ $key }}
              valueFrom:
                secretKeyRef: {name: {{ quote $secret }}, key: {{ $key }}}
            {{- range $name, $value := mergeOverwrite (include "assize.env" . | fromYaml) .Values.env }}
            - name: {{ quote $name }}
              value: {{ kindIs "string" $value | ternary $value (toJson $value) | quote }}
            {{- end }}
          {{- if $server }}
          {{- $scheme := empty $tls | ternary "HTTP" "HTTPS" }}
          ports:
            - {name: api, containerPort: 8443}
          # Migrations run before the server responds.
          startupProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          # Not /readyz: a database failover would empty the Service, and end the clients that follow a run.
          readinessProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ $scheme }}}
            periodSeconds: 5
            timeoutSeconds: 5
          livenessProbe:
            httpGet: {path: /healthz, port: api, scheme: {{ $scheme }}}
            timeoutSeconds: 5
            failureThreshold: 6
          {{- end }}
          resources: {{ toJson .Values.resources }}
          terminationMessagePolicy: FallbackToLogsOnError
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/assize}
            - {name: tmp, mountPath: /tmp}
            {{- if .Values.runs.capacity }}
            - {name: runs, mountPath: /etc/assize/runs, readOnly: true}
            {{- end }}
            {{- if .Values.caSecret }}
            - {name: ca, mountPath: /etc/assize/ca, readOnly: true}
            {{- end }}
            {{- if $tls }}
            - {name: tls, mountPath: /etc/assize/tls, readOnly: true}
            {{- end }}
            {{- if $claim }}
            - {name: artifacts, mountPath: /srv/assize}
            {{- end }}
            {{- range .Values.extraVolumeMounts }}
            - {{ toJson . }}
            {{- end }}
      volumes:
        - {name: data, emptyDir: {}}
        - {name: tmp, emptyDir: {}}
        {{- if .Values.runs.capacity }}
        - name: runs
          configMap: {name: {{ include "assize.name" . }}}
        {{- end }}
        {{- with .Values.caSecret }}
        - name: ca
          secret: {secretName: {{ quote . }}, items: [{key: ca.crt, path: ca.crt}]}
        {{- end }}
        {{- with $tls }}
        - name: tls
          secret: {secretName: {{ quote . }}}
        {{- end }}
        {{- with $claim }}
        - name: artifacts
          persistentVolumeClaim: {claimName: {{ quote . }}}
        {{- end }}
        {{- range .Values.extraVolumes }}
        - {{ toJson . }}
        {{- end }}
---
apiVersion: v1
kind: ServiceAccount
metadata:
  {{- include "assize.metadata" . | nindent 2 }}
  annotations: {{ toJson .Values.serviceAccountAnnotations }}
---
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  {{- include "assize.metadata" . | nindent 2 }}
spec:
  maxUnavailable: 1
  unhealthyPodEvictionPolicy: AlwaysAllow
  selector:
    matchLabels:
      {{- include "assize.selector" . | nindent 6 }}
