{{- define "decree.name" -}}
{{ ternary .Release.Name (printf "%s-decree" .Release.Name) (contains "decree" .Release.Name) | trunc 52 | trimSuffix "-" }}
{{- end }}

{{/* A pod's host name is the pod's name followed by this. */}}
{{- define "decree.domain" -}}
{{ include "decree.name" . }}-headless.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "decree.selector" -}}
app.kubernetes.io/name: decree
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "decree.labels" -}}
{{ include "decree.selector" . }}
app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
{{- end }}

{{/* These ids count only at the very first start. */}}
{{- define "decree.members" -}}
{{- range $ordinal := until (int .Values.replicas) }}
{{- $host := printf "%s-%d.%s" (include "decree.name" $) $ordinal (include "decree.domain" $) }}
{{- if $ordinal }} {{ end }}{{ add1 $ordinal }}={{ $host }}:7101,{{ $host }}:7001
{{- end }}
{{- end }}
