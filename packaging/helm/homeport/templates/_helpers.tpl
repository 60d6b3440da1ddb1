{{/* The names are short and fixed, because the addresses in the topology file contain them. */}}
{{- define "homeport.region" -}}
{{ .Values.region | default .Release.Name }}
{{- end }}

{{- define "homeport.domain" -}}
{{ .Release.Name }}-pods.{{ .Release.Namespace }}.svc.{{ .Values.clusterDomain }}
{{- end }}

{{- define "homeport.selector" -}}
app.kubernetes.io/name: {{ .Chart.Name }}
app.kubernetes.io/instance: {{ .Release.Name | quote }}
{{- end }}

{{- define "homeport.labels" -}}
{{ include "homeport.selector" . }}
app.kubernetes.io/managed-by: {{ .Release.Service }}
helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | replace "+" "_" }}
{{- end }}

{{/* The fields that all containers share. */}}
{{- define "homeport.container" -}}
image: "{{ .Values.image.repository }}:{{ .Values.image.tag | default .Chart.AppVersion }}"
imagePullPolicy: {{ .Values.image.pullPolicy }}
securityContext: {{- toYaml .Values.securityContext | nindent 2 }}
terminationMessagePolicy: FallbackToLogsOnError
volumeMounts:
  - {name: data, mountPath: /var/lib/homeport}
  - {name: config, mountPath: /etc/homeport}
  - {name: bundle, mountPath: /run/homeport, readOnly: true}
  - {name: tmp, mountPath: /tmp}
{{- end }}

{{/* Checks what values.schema.json cannot express. */}}
{{- define "homeport.validate" -}}
{{- $places := values .Values.zones | toStrings }}
{{- if and (ne (len $places) (len (uniq $places))) (not .Values.allowSharedZones) }}
{{- fail "each zone needs a Kubernetes zone of its own; for a trial, set allowSharedZones" }}
{{- end }}
{{- $replaced := toString .Values.replaceZone }}
{{- if and $replaced (not (hasKey .Values.zones $replaced)) }}
{{- fail (printf "replaceZone is %q, which is not one of the zones" $replaced) }}
{{- end }}
{{- range keys .Values.zones }}
{{- if gt (len (printf "%s-%s" $.Release.Name .)) 52 }}
{{- fail "the names of the release and of a zone may have at most 51 characters together" }}
{{- end }}
{{- end }}
{{- end }}
