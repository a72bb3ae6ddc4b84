# The values of the chart. docs/operate/kubernetes.md has examples; values.schema.json refuses other keys.

# cluster: coordinators and executors, as in deploy/kubernetes/sluice.yaml.
# job: a CronJob that runs one process.
mode: cluster

# The prefix of all names, and the label app.kubernetes.io/name. Default: the name of the release, with "-sluice" unless it
# contains "sluice".
fullnameOverride: ""

# Both modes

image:
  repository: sluice
  # Give each version a tag of its own: a node that has an image does not pull it again.
  tag: latest
  # sha256:..., which replaces the tag.
  digest: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []

store:
  # A Secret whose keys become environment variables: AWS_REGION, AWS_ACCESS_KEY_ID, ... Default: sluice-store, if it exists.
  existingSecret: ""

# text, or json for one object on each line of the logs.
logFormat: text

# The history of jobs: in a bucket or on a volume. Default: none. Commands that run no job, such as gc, do not use it.
history:
  # A URL in S3, Google Cloud Storage or Azure, or a directory of extraVolumeMounts.
  url: ""
  # A PersistentVolumeClaim. Coordinators on several nodes need the access mode ReadWriteMany.
  existingClaim: ""
  # How long the record of a job is kept.
  keep: 90d

serviceAccount:
  # Default: true if there are annotations.
  create: null
  # Default: the prefix of all names if the account is created, else the default account of the namespace.
  name: ""
  # For the role of a cloud, such as eks.amazonaws.com/role-arn.
  annotations: {}

extraEnv: []
# Such as [{secretRef: {name: sluice-catalog}}], with PYICEBERG_CATALOG__PROD__URI and the other keys of an Iceberg catalog.
extraEnvFrom: []
# For data on a shared file system. All pods mount it at the same path.
# They then have no fsGroup, by which the kubelet would change the group and the mode of every file. A Secret that you add
# here needs a mode that lets others read, as the default does.
extraVolumes: []
extraVolumeMounts: []
# Whether pods with a shared file system get an init container that lets them write to new claims for the journal, scratch
# and the history. It runs as root without capabilities, and mounts only these claims. Default: true, unless the namespace
# enforces the security standard "restricted"; coordinators that already run without it do not get it.
prepareVolumes: null
podAnnotations: {}
podLabels: {}
priorityClassName: ""
# coordinator and executor have these three keys too, which replace them.
nodeSelector: {}
tolerations: []
affinity: {}

podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  # With a shared file system in extraVolumes, it becomes one of supplementalGroups.
  fsGroup: 65532
  seccompProfile: {type: RuntimeDefault}
securityContext:
  allowPrivilegeEscalation: false
  readOnlyRootFilesystem: true
  capabilities: {drop: [ALL]}

# Limits incoming connections; the pod of mode job accepts none. Outgoing connections are not limited.
networkPolicy:
  enabled: false
  # The peers that reach the coordinators on port 7400. Default: the pods of this namespace.
  # With an Ingress, add its controller.
  clients: [{podSelector: {}}]
  # The peers that reach port 7402, for metrics and the page. Default: the pods of all namespaces.
  monitoring: [{namespaceSelector: {}}]

# Mode job

job:
  schedule: "0 2 * * *"
  # Such as Europe/Berlin. Default: that of the controller manager.
  timeZone: ""
  suspend: false
  # The arguments of sluice, such as [compact, "s3://lake/mart"]. A command that has --key gets the uid of the run's Job
  # as its key, unless the arguments or the job file have one.
  args: []
  # In place of args: the keys of a job file, for `sluice run`.
  spec: {}
  # How often a run that failed is repeated. A run with wrong arguments (exit code 2) is not, nor one that has
  # committed and leaves files waiting (5). The third repetition begins after 70 s, when the claim that a killed run
  # has left on its output has expired.
  backoffLimit: 3
  # The time after which a run is stopped. Default: none.
  activeDeadlineSeconds: null
  # The process derives its threads from the CPU request, and its memory from the limit.
  resources:
    requests: {cpu: "2", memory: 4Gi}
    limits: {memory: 4Gi}
  # As executor.scratch: a job that needs more reads its input in passes.
  # A claim stays until Kubernetes deletes the pod's Job.
  scratch:
    size: 100Gi
    request: ""
    volumeClaim: false
    storageClass: ""

# Mode cluster

# The directories and URLs below which jobs may read and write, such as [s3://lake]. Without them, only the cluster's own
# token may submit jobs, which can then use all that the pods can reach, except their secrets.
allow: []

auth:
  # A Secret with the token file in the key "token".
  # Add lines to give users roles. The pods reread the file without a restart.
  existingSecret: sluice-token
  # A Secret with the keys for gossip in the key "key". Default: they are derived from the token.
  gossipSecret: ""

# A cluster needs tls.existingSecret, or this: it then runs without TLS. The token stays in force, but travels unencrypted,
# like your data.
insecure: false

tls:
  # A Secret with ca.crt, tls.crt and tls.key, as cert-manager writes it. The certificate needs the DNS name
  # coordinator.sluice, and executor.sluice unless executors have their own.
  # If one certificate has both names, an executor can pose as a coordinator.
  # With cert-manager, set usages: [server auth, client auth, digital signature].
  existingSecret: ""
  executor:
    existingSecret: ""
  # Permits an upgrade that switches TLS off, together with insecure. Set it for this upgrade only.
  # `helm template` cannot check this. After switching TLS on or off, delete all pods at once.
  allowRemoval: false

# The Service at which clients reach the coordinators.
service:
  # ClusterIP (the default), NodePort or LoadBalancer.
  type: ""
  annotations: {}

# An Ingress for clients outside of Kubernetes. Its controller ends TLS, and must forward gRPC.
# With the Gateway API, leave it off, and add a TLSRoute or GRPCRoute (docs/operate/kubernetes.md).
ingress:
  enabled: false
  # The name that clients give to --coordinator.
  host: ""
  # Default: that of the cluster.
  className: ""
  # A Secret with a certificate for host. Default: the certificate of the controller.
  existingSecret: ""
  # They are added to those that ingress-nginx needs for gRPC, and can replace them.
  # Another controller may need its own, here or in service.annotations.
  annotations: {}

coordinator:
  # 1, 3 or 5. The number cannot change after the installation.
  replicas: 3
  # How long a job waits while there is no executor: nodes may have to start first.
  # A job that lacks scratch space even in passes waits as long for more executors, and then fails.
  executorTimeout: 10m
  # The names under which browsers open the page, such as that of an Ingress. `kubectl port-forward` needs none.
  # Setting a name also adds port 7402 to the Service.
  httpHosts: []
  extraArgs: []
  resources:
    requests: {cpu: 500m, memory: 1Gi}
    limits: {memory: 1Gi}
  # The volume of the journal. It cannot change after the installation.
  # `helm uninstall` keeps it.
  persistence:
    size: 10Gi
    storageClass: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}

executor:
  # Default: 1 at the installation; upgrades keep the number that `kubectl scale` has set.
  replicas: null
  # The time in which an executor that stops copies its map outputs to others.
  leaveTimeoutSeconds: 50
  # Limits evictions, such as those of a drain. Switch it off if a budget of your own selects the executors: Kubernetes
  # evicts no pod that has two.
  # It does not limit upgrades, scaling or `kubectl delete pod`.
  disruptionBudget:
    enabled: true
    # How many executors may be away at a time: a number, or a share such as 10%.
    maxUnavailable: 1
  extraArgs: []
  # An executor derives its threads from the CPU request, and its memory from the limit.
  # Above 8 CPUs it runs several tasks of a job at once. Give it 1Gi for each CPU, so that it can use all of them.
  resources:
    requests: {cpu: "4", memory: 8Gi}
    limits: {memory: 8Gi}
  # An upgrade can change these values, even during jobs.
  scratch:
    # In Gi. An executor uses nine tenths of it, because Kubernetes evicts a pod that exceeds it.
    # A job is fastest if all executors together have 1.25 times its input. With less, it reads the input in
    # passes: a quarter of that space takes five. Queries need room for all of their shuffle data.
    size: 100Gi
    # How much of its node's disk a pod requests as ephemeral-storage. Default: 10Gi, or size if that is less.
    request: ""
    # false: on the disk of the node, of which 20 % stay free. true: on a PersistentVolumeClaim for each pod, which is
    # deleted with the pod.
    # A kubelet evicts pods below 10 % of free disk, or 15 % if the disk also holds the images. If yours evict
    # earlier, set SLUICE_TEMP_RESERVE in extraEnv. A claim needs neither the request nor the reserve.
    volumeClaim: false
    # Of the claims. Default: that of the cluster.
    # It must provision volumes on demand, best with volumeBindingMode: WaitForFirstConsumer. A volume that you
    # create by hand serves only one pod, and the next pod stays Pending.
    storageClass: ""
  nodeSelector: {}
  tolerations: []
  affinity: {}

# For the Prometheus operator.
podMonitor:
  enabled: false
  # The labels by which Prometheus selects its monitors.
  labels: {}
  # Such as 30s. Default: that of Prometheus.
  interval: ""
  # Required: a Secret with a token for Prometheus in the key "token". Give that token the role read in
  # auth.existingSecret.
  existingSecret: ""

# A HorizontalPodAutoscaler for the executors. An adapter must provide sluice_executors_wanted as an external metric.
# The metric is the largest of three numbers: the executors that the shuffle data needs (in 90 % of their scratch
# space), that the unfinished tasks can use (within each job's limits), and that must stay, such as busy ones.
# It assumes that a new executor is like the present ones.
autoscaling:
  enabled: false
  # Default: 0 with Kubernetes 1.37 or later, else 1.
  minReplicas: null
  maxReplicas: 10
  # The labels of the metric. Default: app_kubernetes_io_name with the prefix of all names, which the PodMonitor adds.
  metricLabels: null
  # As in a HorizontalPodAutoscaler.
  behavior: {}
