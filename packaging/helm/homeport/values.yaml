# One release runs one region. See docs/operate/kubernetes.md.

# The region's name in the topology file. The default is the name of the release.
region: ""

# Maps each Homeport zone to the value of `zoneLabel` on the Kubernetes nodes that may run its pod.
# A region needs at least three zones, for example {a: eu-west-1a, b: eu-west-1b, c: eu-west-1c}.
zones: {}
zoneLabel: topology.kubernetes.io/zone
# Lets several Homeport zones share a Kubernetes zone. Use it only for trials, because the region
# then stops when that Kubernetes zone fails.
allowSharedZones: false

# The zone whose volume was lost. Its pod may rebuild missing data from the other zones.
replaceZone: ""

# These two must match `secure` and `base_port` in the topology file.
secure: true
basePort: 7100

# The DNS domain of the Kubernetes cluster. It is part of every pod's name in the topology file.
clusterDomain: cluster.local

# Build the image from packaging/helm/Dockerfile. The default tag is the chart's appVersion.
image:
  repository: homeport-kubernetes
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# The volume of each pod. Kubernetes does not let an upgrade of the release change these values.
persistence:
  size: 100Gi
  storageClass: ""  # The cluster's default class.

# The Service for clients, which leads to the gateway and the HTTP API of the ready pods.
service:
  type: ClusterIP
  annotations: {}

# For the container that runs the node, the replicas and etcd.
resources:
  requests:
    cpu: "1"
    memory: 3Gi
# For the two containers that install the bundle.
setupResources:
  requests:
    cpu: 10m
    memory: 32Mi

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 990
  runAsGroup: 990
  fsGroup: 990
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile:
    type: RuntimeDefault
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities:
    drop: [ALL]

podAnnotations: {}
podLabels: {}
nodeSelector: {}
tolerations: []
priorityClassName: ""
