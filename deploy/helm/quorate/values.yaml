# The number of members. See "Change the number of members" in docs/run/deployment.md.
replicas: 3
# States that the volumes already contain a cluster. With join, the pods then never form one. Without it, more than 9 can be installed.
existingCluster: false

secret:
  # A Secret with the key "secret", which authenticates and encrypts the connections of members and clients (docs/run/security.md).
  secretName: ""
  # While you change the secret: the Secret that holds the former one.
  previousSecretName: ""
  # The ports that also admit callers without a credential: "client", "peer", "client,peer" or "none".
  openPorts: ""

join:
  # The pods choose their ids and voters by themselves, so that changing replicas is enough to scale.
  # It needs secret.secretName, tls.secretName or join.secretName.
  enabled: false
  # A Secret with the key "secret", for the setting clusterSecret. It protects only the peer port, so prefer secret.secretName.
  secretName: ""
  # The number of pods that form the cluster, and that vote.
  voters: 3
  # How long a pod that is scaled away may take to hand over its data.
  leaveSeconds: 600

image:
  # Build the image with deploy/Dockerfile, and push it to your registry.
  repository: quorate
  # The default is the chart's appVersion. Keep the quotes: YAML reads 1.0 and 0123 as numbers.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

# Any member settings, by name (docs/reference/settings.md).
settings:
  httpChanges: operator

tls:
  # A Secret with the keys tls.crt, tls.key and ca.crt. It enables TLS for clients, members and HTTP.
  secretName: ""
  # Whether clients must present a certificate: need, want or none.
  clients: need

users:
  # A Secret with the key "users", which holds a file written by `quorate user add`.
  secretName: ""

persistence:
  size: 10Gi
  # The default is the cluster's default storage class.
  storageClassName: ""

# A member derives its memory budget from the limit. Set no CPU limit: throttling causes elections.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

# "required" puts each member on its own node. Use "preferred" only on a test cluster with too few nodes.
antiAffinity: required

networkPolicy:
  # Allows only members to reach the peer port.
  enabled: true
  # The sources that may reach the client and HTTP ports, as NetworkPolicy peers. The default is every pod in the namespace.
  clients:
    - podSelector: {}
  # Further sources that may reach only the HTTP port, such as Prometheus.
  monitoring:
    - namespaceSelector:
        matchLabels:
          kubernetes.io/metadata.name: monitoring

# Starts the pods without members, so that you can run `quorate restore` or `quorate recover` on their volumes.
maintenance: false

clusterDomain: cluster.local
nodeSelector: {}
tolerations: []
podAnnotations: {}
extraVolumes: []
extraVolumeMounts: []
