# Build your project's Dockerfile, or deploy/docker/Dockerfile, and push it to your registry.
image:
  repository: troupe
  # Default: the chart's version.
  tag: ''
  pullPolicy: IfNotPresent
  pullSecrets: []

replicas: 3
# Worker threads per node.
threads: 2
# Built-in apps, or absolute paths in the image. They are added to those of the project's troupe.yaml.
apps: []
# Each app's settings. They go in a ConfigMap: pass secrets through `env`.
config: {}
# More container variables, as in a pod spec.
env: []

secret:
  # A Secret with the keys TROUPE_STORE, TROUPE_CLUSTER_SECRET and TROUPE_ADMIN_TOKEN. Default: the release's name.
  name: ''
  # Set all three to have the chart create that Secret.
  store: ''
  clusterSecret: ''
  adminToken: ''

# How long the past states of entities are kept, for `revert` and their history. For example 7d.
historyKeep: ''

# Runs one node with its journal on a volume, without PostgreSQL. Set `replicas` to 1. The Secret then needs only
# TROUPE_ADMIN_TOKEN.
persistence:
  enabled: false
  size: 20Gi
  storageClass: ''

# A continuous backup of that volume. With PostgreSQL, use the database's own archiving.
backup:
  # s3://BUCKET/PREFIX, or a folder from `volumeMounts`.
  location: ''
  keep: 14d
  # A Secret with the key `passphrase`.
  passphraseSecret: ''
  # To change the passphrase, the Secret with the one so far.
  previousPassphraseSecret: ''
  region: ''
  # For a store other than AWS.
  endpoint: ''
  # The role to assume with the token of the pod's service account. For fixed keys, use `env`.
  roleArn: ''
  audience: sts.amazonaws.com
  # Restores the backup before the node starts, if the volume is empty.
  restore: false

http:
  port: 7400
  # A kubernetes.io/tls Secret. Without one, nodes serve plain HTTP for an ingress that terminates TLS.
  tlsSecret: ''
  # Without that Secret: the proxies that add to X-Forwarded-For.
  proxyHops: 1
  allowedHosts: []
clusterPort: 4001

healing:
  # Load the healing app and let it scale, restart and upgrade the pods.
  # After the installation, the loop controls the replica count and the image.
  manageWorkload: false

networkPolicy:
  enabled: true
  # Sources that may reach the HTTP port. Add your ingress controller and Prometheus. An empty list blocks the port.
  httpFrom:
    - podSelector:
        matchLabels:
          troupe-client: 'true'

serviceMonitor:
  # Needs the Prometheus Operator.
  enabled: false
  # A Secret whose key `token` is a Troupe token with the role `view`.
  tokenSecret: troupe-metrics
  interval: 30s
  labels: {}
  tlsConfig: {}

maxUnavailable: 1
terminationGracePeriodSeconds: 90
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 2Gi
# Set these to null where the platform assigns the ids, as OpenShift does.
runAsUser: 1000
runAsGroup: 1000
fsGroup: 1000
serviceAccount:
  # For example, the role that the pods assume in a cloud.
  annotations: {}
podAnnotations: {}
podLabels: {}
# More containers, as in a pod spec. They start before the node and stop after it, so a database proxy outlasts its drain.
sidecars: []
# Pods are spread evenly over each of these node labels. With DoNotSchedule, a pod waits rather than break the balance.
# ScheduleAnyway for the hostname also adds a preferred anti-affinity, which works on machines without the other labels.
spread:
  kubernetes.io/hostname: ScheduleAnyway
  topology.kubernetes.io/zone: ScheduleAnyway
affinity: {}
nodeSelector: {}
tolerations: []
volumes: []
volumeMounts: []
