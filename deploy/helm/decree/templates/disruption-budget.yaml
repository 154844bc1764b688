apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ include "decree.name" . }}
  labels: {{- include "decree.labels" . | nindent 4 }}
spec:
  maxUnavailable: 1
  selector:
    matchLabels: {{- include "decree.selector" . | nindent 6 }}
