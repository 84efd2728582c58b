# The number of nodes, at least three. Before you lower it by one, drain the pod with the highest number.
nodes: 3

image:
  repository: kepler
  tag: "" # The default is the appVersion of the chart. Quote a number, or use --set-string.
  pullSecrets: [] # Names of Secrets.

# The volume of each node. Kubernetes allows no change of these values after the installation.
storage:
  size: 100Gi
  className: "" # The default is the default class of the cluster.

# Half of the memory limit is heap.
resources:
  requests: { cpu: 250m, memory: 1Gi }
  limits: { memory: 1Gi }

# The Secret with the cluster secret. You create it, so that no upgrade can replace it.
clusterSecret:
  name: "" # The default is the name of the StatefulSet.
  key: secret

# Further variables of the nodes, such as INITIAL_BUCKETS: "photos,logs". "kepler node --help" lists them.
# Unless you set DISKS or AUTOPILOT here, the nodes have DISKS=lasting and ON_SHUTDOWN=leave.
settings: {}
# Variables whose values are in Secrets, such as INITIAL_KEY_SECRET: { name: app, key: secret }.
secretSettings: {}
# Variables that name a file which is in a Secret, such as TARGETS_FILE: { name: backup, key: targets.json }.
secretFiles: {}

tls:
  # A Secret with tls.crt and tls.key. With it, the gateway and the S3 port accept only HTTPS. A renewal needs no restart.
  secretName: ""

s3:
  enabled: false
  port: 9000

# The chart creates an Ingress if one of the two hosts is set.
ingress:
  host: "" # For the gateway and the web console.
  s3Host: ""
  className: ""
  tlsSecretName: "" # A Secret with a certificate for these hosts.
  # The chart tells ingress-nginx to pass large files, to repeat no request, and to call the pods with HTTPS if they have TLS.
  # Other controllers need their own annotations for that.
  annotations: {}

# Objects for the Prometheus Operator.
monitoring:
  enabled: false
  # A Secret with the key from "kepler access new prometheus --offline". It is not needed with the setting PUBLIC_METRICS.
  accessKey: { name: "", key: key }
  labels: {} # The labels by which your Prometheus selects monitors and rules.
  tlsConfig: {} # With TLS: the serverName of the certificate, and the ca if it is private.
  rules: "" # Alert rules, as in: --set-file monitoring.rules=alerts.yaml

# Pods run with the user, group and fsGroup 10001. On OpenShift, let the platform choose these ids.
platformAssignsUser: false
podSecurityContext: {} # Fields that replace or add to those of the chart, such as runAsUser.

zones:
  spread: false # Whether the pods must be spread evenly over the zones. Set it before the volumes exist.
  # A label that your platform gives each pod before it starts, such as topology.kubernetes.io/zone.
  # It becomes the ZONE of the node, so that the replicas of a file are in different zones.
  podLabel: ""

priorityClassName: ""
serviceAccountName: "" # An existing account. The nodes do not call Kubernetes, and need no rights.
podLabels: {}
podAnnotations: {}
nodeSelector: {}
tolerations: []
affinity: {}
