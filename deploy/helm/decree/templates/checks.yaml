{{- /* Renders nothing, and rejects a release that would be unsafe. */}}

{{- if not .Values.tls.secretName }}
{{- range $key, $value := omit .Values.tls "secretName" }}
{{- /* `enabled: false` says what happens. */}}
{{- if or $value (ne $key "enabled") }}
{{- fail (printf "tls.%s is not a value of this chart, and TLS would be off. Set tls.secretName, or remove it" $key) }}
{{- end }}
{{- end }}
{{- end }}

{{- /* With parallel pod management, Kubernetes restarts a pod even while one of a lower ordinal is down. */}}
{{- if and .Release.IsUpgrade (not .Values.allowDegradedUpgrade) }}
{{- with lookup "apps/v1" "StatefulSet" .Release.Namespace (include "decree.name" .) }}
{{- $ready := dig "status" "readyReplicas" 0 . | int }}
{{- $needed := min .spec.replicas $.Values.replicas | int }}
{{- /* Without a ready pod there is no quorum to lose. */}}
{{- if and (gt $ready 0) (lt $ready $needed) }}
{{- fail (printf "only %d of %d pods are ready, so restarting another could cost the quorum. Wait for them, or repair them first. If this upgrade is the repair, add --set allowDegradedUpgrade=true, and set it to false again afterwards" $ready $needed) }}
{{- end }}
{{- end }}
{{- end }}
