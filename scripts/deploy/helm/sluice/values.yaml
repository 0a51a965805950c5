# The name of the service and of the pods; by default that of the release. Set it when another chart depends on this one.
fullnameOverride: ""

image:
  # Build the image and load it into the cluster, or name the registry that has it.
  repository: sluice
  # By default the version of the chart.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# The number of brokers. When it is lowered, "helm upgrade" first moves their replicas to the remaining ones;
# give it the time for that with --timeout. Do not use "kubectl scale" to lower it.
replicas: 3
# How many of the first pods are also controllers: 1, 3 or 5. It cannot change after the installation.
controllers: 3

storage:
  size: 20Gi
  # By default that of the cluster.
  class: ""

# Broker configs by Kafka's names, such as log.retention.ms: 3d
# A pod runs one broker, so broker.cores is refused. To use more cores, raise replicas.
config: {}
# Variables of the pods in Kubernetes' form, for configs from secrets: SLUICE_REMOTE_STORAGE_SECRET_ACCESS_KEY.
env: []

# Choose TLS and logins at the installation.
tls:
  # A secret with tls.crt, tls.key and ca.crt, as cert-manager writes it. The certificate must be for servers
  # and clients, with the names NAME.NAMESPACE.svc, *.NAME.NAMESPACE.svc and those of external.host.
  # Without users, clients need a certificate of the same authority. A renewed one needs no restart.
  secret: ""
users:
  # A secret with the key users.txt: one NAME:PASSWORD a line. The nodes log in as the first user.
  # These are the users of a new cluster; add later ones with "sluice user create".
  secret: ""

# Access from outside the cluster, with a service for each broker.
external:
  # NodePort or LoadBalancer; empty for none.
  type: ""
  # The name that clients reach a broker by; {id} is its number. For NodePort by default its machine's address.
  host: ""
  # The port of each load balancer.
  port: 9094
  # The node port of broker 0; the others count up.
  firstNodePort: 30092
  # Annotations of the services; {id} is the broker's number.
  annotations: {}
  # Allows this without users or client certificates. Then anybody who reaches it can read and change all records.
  insecure: false

# Spreads the pods over zones, and makes each one's zone its rack. Needs Kubernetes 1.35.
racksFromZones: false

# For the Prometheus operator.
podMonitor:
  enabled: false
  labels: {}

resources:
  requests: { cpu: 500m, memory: 512Mi }
  limits: { memory: 2Gi }
# On OpenShift, which chooses them, set both to null.
runAsUser: 10001
fsGroup: 10001
serviceAccountName: ""
nodeSelector: {}
tolerations: []
