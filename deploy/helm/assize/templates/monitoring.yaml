{{- if and (eq .Values.mode "server") (.Values.server.monitoring).enabled }}
{{- $server := .Values.server }}
{{- $protocol := empty $server.tlsSecret | ternary "http" "https" }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  {{- include "assize.metadata" . | nindent 2 }}
  {{- with $server.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  selector:
    matchLabels:
      {{- include "assize.selector" . | nindent 6 }}
  endpoints:
    - port: {{ $protocol }}
      scheme: {{ $protocol }}
      path: /metrics
      authorization:
        credentials: {name: {{ quote .Values.existingSecret }}, key: ASSIZE_METRICS_TOKEN}
      {{- if $server.tlsSecret }}
      tlsConfig:
        serverName: {{ quote (urlParse .Values.url).hostname }}
        {{- with .Values.caSecret }}
        ca:
          secret: {name: {{ quote . }}, key: ca.crt}
        {{- end }}
      {{- end }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  {{- include "assize.metadata" . | nindent 2 }}
  {{- with $server.monitoring.labels }}{{ toYaml . | nindent 4 }}{{ end }}
spec:
  {{- .Files.Get "alerts.yaml" | nindent 2 }}
{{- end }}
