apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ include "decree.name" . }}
  labels: {{- include "decree.labels" . | nindent 4 }}
spec:
  serviceName: {{ include "decree.name" . }}-headless
  replicas: {{ .Values.replicas }}
  # No pod is ready before the founders have met, so all must start at once.
  podManagementPolicy: Parallel
  minReadySeconds: 5
  selector:
    matchLabels: {{- include "decree.selector" . | nindent 6 }}
  template:
    metadata:
      labels: {{- include "decree.labels" . | nindent 8 }}
    spec:
      # On SIGTERM the node transfers leadership and finishes its requests.
      terminationGracePeriodSeconds: 30
      automountServiceAccountToken: false
      enableServiceLinks: false
      imagePullSecrets: {{ toJson .Values.image.pullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      securityContext:
        runAsNonRoot: true
        runAsUser: 10001
        runAsGroup: 10001
        fsGroup: 10001
        fsGroupChangePolicy: OnRootMismatch
        seccompProfile: {type: RuntimeDefault}
      affinity:
        podAntiAffinity:
          {{- $term := dict "topologyKey" "kubernetes.io/hostname" "labelSelector" (dict "matchLabels" (include "decree.selector" . | fromYaml)) }}
          {{- if eq .Values.antiAffinity "required" }}
          requiredDuringSchedulingIgnoredDuringExecution: [{{ toJson $term }}]
          {{- else }}
          preferredDuringSchedulingIgnoredDuringExecution: [{weight: 100, podAffinityTerm: {{ toJson $term }}}]
          {{- end }}
      containers:
        - name: decree
          {{- $tag := .Values.image.tag | default .Chart.AppVersion }}
          {{- /* Helm reads numbers as floats, and would print a large one with an exponent. */}}
          {{- if kindIs "float64" $tag }}{{ $tag = toJson $tag }}{{ end }}
          image: "{{ .Values.image.repository }}:{{ $tag }}"
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          command:
            - decreed
            - run
            - --data=/var/lib/decree/data
            - --cluster={{ .Release.Name }}
            - --members={{ include "decree.members" . }}
            - --self=$(POD_NAME).{{ include "decree.domain" . }}:7101
            - --rejoin={{ ternary "on" "off" .Values.rejoin }}
            - --listen-client={{ .Values.listenHost | default "0.0.0.0" }}:7001
            - --listen-peer={{ .Values.listenHost | default "0.0.0.0" }}:7101
            - --listen-http={{ .Values.listenHost | default "0.0.0.0" }}:7201
            {{- if .Values.tls.secretName }}
            {{- range list "client" "peer" }}
            - --{{ . }}-cert=/etc/decree/tls/tls.crt
            - --{{ . }}-key=/etc/decree/tls/tls.key
            - --{{ . }}-ca=/etc/decree/tls/ca.crt
            {{- end }}
            {{- end }}
            {{- range $name, $value := .Values.options }}
            {{- /* YAML reads on and off as booleans, and Helm reads numbers as floats. */}}
            {{- if kindIs "bool" $value }}{{ $value = ternary "on" "off" $value }}{{ end }}
            {{- if kindIs "float64" $value }}{{ $value = int64 $value }}{{ end }}
            - {{ printf "--%s=%v" $name $value | quote }}
            {{- end }}
          env:
            - name: POD_NAME
              valueFrom: {fieldRef: {fieldPath: metadata.name}}
            # For `kubectl exec POD -- decree ...`.
            - {name: DECREE_ENDPOINTS, value: "$(POD_NAME).{{ include "decree.domain" . }}:7001"}
            {{- if .Values.tls.secretName }}
            - {name: DECREE_CACERT, value: /etc/decree/tls/ca.crt}
            - {name: DECREE_CERT, value: /etc/decree/tls/tls.crt}
            - {name: DECREE_KEY, value: /etc/decree/tls/tls.key}
            {{- end }}
            {{- with $secret := .Values.auth.secretName }}
            {{- range list "DECREE" "DECREED" }}
            - name: {{ . }}_USER
              valueFrom: {secretKeyRef: {name: {{ $secret | quote }}, key: username}}
            - name: {{ . }}_PASSWORD
              valueFrom: {secretKeyRef: {name: {{ $secret | quote }}, key: password}}
            {{- end }}
            {{- end }}
          ports:
            - {name: client, containerPort: 7001}
            - {name: peer, containerPort: 7101}
            - {name: http, containerPort: 7201}
          startupProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 2
            failureThreshold: {{ div .Values.startupSeconds 2 }}
          # Never depends on a quorum: restarting the survivors would only prolong an outage.
          livenessProbe:
            httpGet: {path: /livez, port: http}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: http}
            periodSeconds: 2
            timeoutSeconds: 2
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: {drop: [ALL]}
          volumeMounts:
            - {name: data, mountPath: /var/lib/decree}
            - {name: scratch, mountPath: /var/tmp}  # for `decree mirror`
            {{- if .Values.tls.secretName }}
            - {name: tls, mountPath: /etc/decree/tls, readOnly: true}
            {{- end }}
      volumes:
        - {name: scratch, emptyDir: {}}
        {{- if .Values.tls.secretName }}
        - name: tls
          secret: {secretName: {{ .Values.tls.secretName | quote }}, defaultMode: 288}  # 0440
        {{- end }}
  volumeClaimTemplates:
    - metadata: {name: data}
      spec:
        accessModes: [ReadWriteOnce]
        {{- with .Values.storage.className }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources: {requests: {storage: {{ .Values.storage.size | quote }}}}
