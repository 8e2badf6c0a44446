# docs/operations/kubernetes.md has examples. Values that are named after a field of a pod have that field's format.

# The image of the Dockerfile, in a registry that the nodes can reach. Required.
image: ""
imagePullPolicy: ""
imagePullSecrets: []
# The SPARK_VERSION that the image was built with. Spark Connect needs Spark 4.
sparkVersion: 3.5.9
# Library sets of the workers, such as [s3, delta, postgresql]. Each worker downloads those that the image lacks when it starts.
libraries: []

# spark-defaults.conf of masters and workers, such as {spark.deploy.defaultCores: 8}. Applications can read it.
properties: {}
# Added to the security context of all pods. By default, masters meet the restricted Pod Security Standard, with UID 10001,
# and workers the baseline one, to run each user's work under a separate account. With runAsNonRoot or runAsUser,
# workers meet the restricted standard too, but serve only one user.
# A field that is set to "" is left out.
podSecurityContext: {}

masters:
  # Of each master's volume. An empty storageClass is the cluster's default. Neither can be changed by an upgrade.
  storage: 10Gi
  storageClass: ""
  resources:
    requests: {cpu: 500m, memory: 512Mi}
  # Keeps the pods and their volumes without running clusterd, for a restore.
  paused: false
  serviceAccountAnnotations: {}
  # These override the common properties.
  properties: {}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  # By default, masters prefer different nodes and zones.
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""

# The pool "workers". For a fixed number of workers, set min and max to it.
workers:
  min: 0
  max: 10
  cores: 4
  memory: 8g
  # The pod's memory request and limit, such as 12Gi. The default is 1.25 times memory, plus 256 MiB.
  hostMemory: ""
  gpus: 0
  # Worker labels that queues and applications can require, such as [ssd, zone=a].
  labels: []
  idleAfter: 2m
  dataAfter: ""
  startTimeout: ""
  queueTimeout: ""
  # How long a deleted pod may finish its executors, commands and drivers.
  terminationGracePeriodSeconds: 120
  # A ReadWriteMany PersistentVolumeClaim in which class data archives and Python environments outlast the pods.
  cacheClaim: ""
  # A volume source for work directories and shuffle files, such as {emptyDir: {sizeLimit: 200Gi}}.
  scratch: {}
  # Overrides the requests and limits that follow from cores and hostMemory.
  resources: {}
  # A service account for applications, such as one with a cloud identity. Its API token is not mounted.
  serviceAccountName: ""
  # These override the common properties.
  properties: {}
  env: []
  envFrom: []
  volumes: []
  volumeMounts: []
  podAnnotations: {}
  podLabels: {}
  nodeSelector: {}
  tolerations: []
  affinity: {}
  topologySpreadConstraints: []
  priorityClassName: ""
  # A strategic merge patch for anything else in each worker's pod. The container is named worker.
  patch: {}

# Further pools, as in a pool file. Each upgrade replaces all pools with "workers" and these.
extraPools: []
# The Job that applies the pools. It has the masters' nodeSelector and tolerations.
poolJob:
  resources: {}  # the default is 100m to 1 CPU, and 64 to 256 MiB
  podAnnotations: {}

# A volume for all workers, in which users' tables and files outlast the pods. Set existingClaim, or size to create
# a ReadWriteMany claim, which helm uninstall retains.
sharedStorage:
  existingClaim: ""
  size: ""
  storageClass: ""
  mountPath: /srv/firesteel

# The Service for users: the web UI on port 8080, clusterctl on 7078, and Spark Connect on 15002.
service:
  type: ClusterIP
  # The name or address by which users reach the Service. clusterctl env puts it into the Spark Connect URL.
  host: ""
  annotations: {}
  loadBalancerSourceRanges: []

# An Ingress for the web UI and the HTTP API.
ingress:
  enabled: false
  host: ""
  className: ""
  annotations: {}
  tlsSecretName: ""

# A Secret of type kubernetes.io/tls, with which the masters serve HTTPS. Spark Connect uses it too, for the names in it.
tls:
  secretName: ""

# Single sign-on with OpenID Connect: the properties spark.firesteel.ui.oidc.*.
sso:
  issuer: ""
  clientId: ""
  # A Secret with the key clientSecret.
  secretName: ""
  roles: ""
  userClaim: ""
  groupsClaim: ""
  scopes: ""
  redirectUrl: ""
