{{- include "homeport.validate" . }}
{{- $scheme := ternary "HTTPS" "HTTP" .Values.secure }}
{{- range $zone, $place := .Values.zones }}
{{- $name := printf "%s-%s" $.Release.Name $zone }}
---
# Each zone has a StatefulSet of its own, because only that ties a pod's name to one zone.
apiVersion: apps/v1
kind: StatefulSet
metadata:
  name: {{ $name }}
  labels: {{- include "homeport.labels" $ | nindent 4 }}
spec:
  replicas: 1
  serviceName: {{ $.Release.Name }}-pods
  # A rolling update would restart all zones at once. `homeport upgrade apply` deletes the pods.
  updateStrategy:
    type: OnDelete
  selector:
    matchLabels: {{- include "homeport.selector" $ | nindent 6 }}
      homeport/zone: {{ $zone | quote }}
  template:
    metadata:
      labels: {{- include "homeport.selector" $ | nindent 8 }}
        homeport/zone: {{ $zone | quote }}
        {{- with $.Values.podLabels }}{{ toYaml . | nindent 8 }}{{ end }}
      annotations:
        kubectl.kubernetes.io/default-container: homeport
        {{- with $.Values.podAnnotations }}{{ toYaml . | nindent 8 }}{{ end }}
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      terminationGracePeriodSeconds: 60
      securityContext: {{- toYaml $.Values.podSecurityContext | nindent 8 }}
      {{- $selector := dict $.Values.zoneLabel (toString $place) }}
      nodeSelector: {{- merge $selector $.Values.nodeSelector | toYaml | nindent 8 }}
      {{- with $.Values.tolerations }}
      tolerations: {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with $.Values.priorityClassName }}
      priorityClassName: {{ . | quote }}
      {{- end }}
      {{- with $.Values.imagePullSecrets }}
      imagePullSecrets: {{- toYaml . | nindent 8 }}
      {{- end }}
      initContainers:
        - name: setup
          {{- include "homeport.container" $ | nindent 10 }}
          command:
            - sh
            - -c
            - |
              {{- $.Files.Get "files/setup.sh" | trim | nindent 14 }}
          env:
            - name: POD_HOST
              value: {{ $name }}-0.{{ include "homeport.domain" $ }}
            - name: ZONE
              value: {{ $zone | quote }}
            # The kubelet reads it at every attempt, so a change needs no new pod.
            - name: REPLACE_ZONE
              valueFrom:
                configMapKeyRef: {name: {{ $.Release.Name }}-replace, key: zone}
          resources: {{- toYaml $.Values.setupResources | nindent 12 }}
      containers:
        - name: homeport
          {{- include "homeport.container" $ | nindent 10 }}
          command: [homeport, host, run, --config, /etc/homeport/cluster.toml]
          ports:
            - {name: gateway, containerPort: {{ add $.Values.basePort 1 }}}
            - {name: metrics, containerPort: {{ add $.Values.basePort 2 }}}
            - {name: api, containerPort: {{ add $.Values.basePort 3 }}}
            - {name: replica-metrics, containerPort: {{ add $.Values.basePort 11 }}}
          # The probes ask the node. These paths need no client certificate.
          startupProbe:
            httpGet: {path: /healthz, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 900
          # A restart also stops the replica and etcd, so the node gets a minute to recover.
          livenessProbe:
            httpGet: {path: /healthz, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 10
            timeoutSeconds: 5
            failureThreshold: 6
          readinessProbe:
            httpGet: {path: /readyz, port: metrics, scheme: {{ $scheme }}}
            periodSeconds: 2
            timeoutSeconds: 2
            failureThreshold: 2
          # The pod keeps serving until the Service has stopped sending it new connections.
          lifecycle:
            preStop:
              exec: {command: [sleep, "3"]}
          resources: {{- toYaml $.Values.resources | nindent 12 }}
        - name: reload
          {{- include "homeport.container" $ | nindent 10 }}
          command:
            - sh
            - -c
            - |
              {{- $.Files.Get "files/reload.sh" | trim | nindent 14 }}
          resources: {{- toYaml $.Values.setupResources | nindent 12 }}
      volumes:
        # `homeport cluster apply` creates this Secret through packaging/helm/hook.sh.
        - name: bundle
          secret: {secretName: {{ $name }}-0, defaultMode: 288}  # 0440
        # These two hold keys, so they stay in memory.
        - name: config
          emptyDir: {medium: Memory, sizeLimit: 16Mi}
        - name: tmp
          emptyDir: {medium: Memory, sizeLimit: 64Mi}
  volumeClaimTemplates:
    - metadata:
        name: data
      spec:
        accessModes: [ReadWriteOnce]
        {{- with $.Values.persistence.storageClass }}
        storageClassName: {{ . | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ $.Values.persistence.size }}
{{- end }}
