# One budget covers all zones, because the region can spare only one of them at a time.
apiVersion: policy/v1
kind: PodDisruptionBudget
metadata:
  name: {{ .Release.Name | quote }}
  labels: {{- include "homeport.labels" . | nindent 4 }}
spec:
  minAvailable: {{ sub (len .Values.zones) 1 }}
  selector:
    matchLabels: {{- include "homeport.selector" . | nindent 6 }}
