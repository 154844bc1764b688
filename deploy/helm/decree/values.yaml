# A new cluster has 1, 3, 4, 5 or 7. Raising it adds members; before you lower it, run `decree member remove`.
replicas: 3

image:
  # Build it from deploy/docker/Dockerfile, and push it to a registry of yours.
  repository: decree
  tag: ""  # default: the chart's appVersion
  pullPolicy: IfNotPresent
  pullSecrets: []

tls:
  # A secret with tls.crt, tls.key and ca.crt, for mutual TLS on both ports. Empty means clear text.
  secretName: ""

auth:
  # A secret with the username and password of a user with the role root. Pods need it to join once authentication is on.
  secretName: ""

storage:
  size: 10Gi
  className: ""

# required: at most one pod on each Kubernetes node. preferred: if possible.
antiAffinity: required
# Whether a pod that has lost its volume rejoins by itself, under a new id.
rejoin: true
# How long a pod may take to find its peers and replay its log.
startupSeconds: 1800
clusterDomain: cluster.local
# Lets `helm upgrade` restart pods while another is not ready, which can cost the quorum. Only for repairs.
allowDegradedUpgrade: false

# Where the pods listen. In an IPv6 cluster, set "[::]", which also accepts IPv4.
listenHost: 0.0.0.0

# More options of decreed, for example election-timeout-min: 2s.
options: {}

resources:
  requests: {cpu: 500m, memory: 512Mi}
  limits: {memory: 2Gi}
nodeSelector: {}
tolerations: []

serviceMonitor:
  enabled: false
  labels: {}
