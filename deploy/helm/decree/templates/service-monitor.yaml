{{- if .Values.serviceMonitor.enabled }}
apiVersion: monitoring.coreos.com/v1
kind: ServiceMonitor
metadata:
  name: {{ include "decree.name" . }}
  labels: {{ toJson (merge (include "decree.labels" . | fromYaml) .Values.serviceMonitor.labels) }}
spec:
  selector:
    matchLabels: {{- include "decree.selector" . | nindent 6 }}
  # Only the headless service has this port, so pods that are not ready are scraped too.
  endpoints:
    - port: http
{{- end }}
