# Objects have the same names as in the kustomize manifests, so install one release per namespace.

# cluster or single
mode: cluster

image:
  repository: weir
  # Defaults to the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
  pullSecrets: []

# Settings for all pods, such as `log.format: json`. Each role ignores those of the others. They are visible in the pod
# specification: pass secrets with a role's `env` and secretKeyRef.
settings: {}

# Properties of applications, such as `browse-flows.t: 5`.
properties: {}

# Flows, thresholds and other definitions, in the format of --define. They are stored in a ConfigMap: do not include secrets.
# Either a mapping, or JSON text as from `--set-file definitions=FILE`.
definitions:

sflow:
  # Also receive on UDP port 6343 of every node, with two ingest pods per node. Only for a cluster.
  hostNetwork: false
  service:
    # NodePort, LoadBalancer or ClusterIP
    type: NodePort
    nodePort: 30343
    # SingleStack, PreferDualStack or RequireDualStack. Empty selects PreferDualStack for a NodePort, otherwise SingleStack.
    ipFamilyPolicy: ""
    externalTrafficPolicy: Cluster
    loadBalancerSourceRanges: []
    annotations: {}

# The console and the API.
http:
  service:
    type: ClusterIP
    nodePort: 30008
    # Empty selects SingleStack. With both families, list both in loadBalancerSourceRanges.
    ipFamilyPolicy: ""
    # Local preserves the client's address, for the audit log and the throttling of failed logins.
    externalTrafficPolicy: Local
    loadBalancerSourceRanges: [10.0.0.0/8, 172.16.0.0/12, 192.168.0.0/16]
    annotations: {}

# A volume for each worker, or for the single server. In a cluster, only historyLimit can be changed after the installation.
persistence:
  enabled: true
  size: 12Gi
  # About 2 GiB less than the size.
  historyLimit: 10G
  # Empty selects the default class.
  storageClass: ""

# An S3-compatible bucket, in which the history outlives workers and their volumes. It requires persistence.
bucket:
  # https://HOST/BUCKET/PREFIX, with a prefix that no other installation uses.
  url: ""
  region: ""
  # An existing Secret whose key `credentials` is an AWS credentials file. Or pass the AWS variables in the role's `env`.
  secret: ""
  # Instead of a Secret: a service account for an IAM role, named weir-worker, or weir-server for a single server.
  serviceAccount:
    enabled: false
    # For example eks.amazonaws.com/role-arn. Annotations also enable the account.
    annotations: {}

# A NetBox that supplies labels and cables. Further `netbox.*` options go into `settings`.
netbox:
  url: ""
  # An existing Secret whose key `token` is an API token.
  secret: ""

# Names of your own Secrets, to use instead of what Weir generates.
secrets:
  # Key `users`, as written by `weir user add --users-file`.
  users: ""
  # Keys `tls.crt` and `tls.key`, for HTTPS.
  tls: ""
  # Key `secret`, which authenticates the nodes of a cluster.
  cluster: ""

# Attributes traffic to the pods of this Kubernetes cluster. It grants permission to list and watch pods in all namespaces.
workloads:
  enabled: false
  # Pod labels to make available as flow keys.
  labels: []

# Every role also accepts: imageRepository, settings, env, volumes, volumeMounts, podAnnotations, podLabels, nodeSelector, tolerations,
# affinity and priorityClassName.
server:
  resources:
    requests: { cpu: 250m, memory: 128Mi }
    limits: { memory: 1Gi }
coordinator:
  replicas: 2
  resources:
    requests: { cpu: 250m, memory: 128Mi }
    limits: { memory: 1Gi }
worker:
  # The bounds of the autoscaler. Make them equal for a fixed number of workers.
  # It scales in only if that loses no history: with `bucket.url`, or the setting `history.memory: 0`.
  minReplicas: 2
  maxReplicas: 16
  resources:
    requests: { cpu: "1", memory: 512Mi }
    limits: { memory: 2Gi }
ingest:
  # Behind a Service, a terminating pod forwards datagrams for 15 more seconds. The setting `shutdown.delay` of this role
  # changes that, and the grace period with it.
  replicas: 2
  resources:
    requests: { cpu: 250m, memory: 128Mi }
    limits: { memory: 512Mi }

# Set it to null where the platform assigns user IDs.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 6343
  runAsGroup: 6343
  fsGroup: 6343
  seccompProfile: { type: RuntimeDefault }

# Restricts the cluster ports to Weir's own pods.
networkPolicy:
  enabled: true
  # With sflow.hostNetwork, the sources of the ingest pods; the default admits any source. Before you narrow it, read
  # "Network policies" in k8s/README.md: tunnels change the source, and with Cilium no network matches a node.
  nodeNetworks: [0.0.0.0/0, "::/0"]

ingress:
  enabled: false
  # Also sets http.external.url, for links in notifications.
  host: ""
  className: ""
  tlsSecret: ""
  annotations: {}

# For the Prometheus Operator: the scrape jobs that the Grafana dashboards expect, and the alerting rules.
serviceMonitor:
  enabled: false
  labels: {}
  # A Secret whose key `token` is an API token, instead of the generated read token. Required with secrets.users.
  tokenSecret: ""
  # With secrets.tls: the operator's TLS configuration, such as `ca` and `serverName`.
  tlsConfig: {}
prometheusRule:
  enabled: false
  labels: {}
