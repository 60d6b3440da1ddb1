# Gives each pod its DNS name. No pod becomes ready before it has reached the others by name.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name }}-pods
  labels: {{- include "homeport.labels" . | nindent 4 }}
spec:
  clusterIP: None
  publishNotReadyAddresses: true
  selector: {{- include "homeport.selector" . | nindent 4 }}
  ports:
    - {name: metrics, port: {{ add .Values.basePort 2 }}}
    - {name: replica-metrics, port: {{ add .Values.basePort 11 }}}
---
# Leads clients to the pods that are ready.
apiVersion: v1
kind: Service
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "homeport.labels" . | nindent 4 }}
  {{- with .Values.service.annotations }}
  annotations: {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  type: {{ .Values.service.type }}
  selector: {{- include "homeport.selector" . | nindent 4 }}
  ports:
    - {name: gateway, port: {{ add .Values.basePort 1 }}, targetPort: gateway}
    - {name: api, port: {{ add .Values.basePort 3 }}, targetPort: api}
