apiVersion: v1
kind: ConfigMap
metadata:
  name: {{ .Release.Name }}-replace
  labels: {{- include "homeport.labels" . | nindent 4 }}
data:
  zone: {{ .Values.replaceZone | quote }}
