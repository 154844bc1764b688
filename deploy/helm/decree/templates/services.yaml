apiVersion: v1
kind: Service
metadata:
  name: {{ include "decree.name" . }}-headless
  labels: {{- include "decree.labels" . | nindent 4 }}
spec:
  clusterIP: None
  # The pods must find each other before any of them is ready.
  publishNotReadyAddresses: true
  selector: {{- include "decree.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 7001}
    - {name: peer, port: 7101}
    - {name: http, port: 7201}
---
apiVersion: v1
kind: Service
metadata:
  name: {{ include "decree.name" . }}
  labels: {{- include "decree.labels" . | nindent 4 }}
spec:
  selector: {{- include "decree.selector" . | nindent 4 }}
  ports:
    - {name: client, port: 7001}
