# Passwords are never values: they lie in the Secret that secrets.settings names (docs/guides/install.md).

# Variables for all hosts, by name (docs/reference/options.md).
settings: {}
#  CAVRA_JWKS: https://login.example/keys
#  CAVRA_ISSUER: https://login.example
#  CAVRA_CONSOLE__CLIENT_ID: cavra-console
#  CAVRA_API__TRUSTED_PROXIES: 10.0.0.0/8     # where the pods of your ingress are

# By digest (sha256:...) where it is given, else by tag; the chart's own version when there is neither.
images:
  host: { repository: cavra-host, tag: "", digest: "" }
  # Set { repository: cavra-silo } to use the smaller silo image. Without a repository, silos run the host image in the silo role.
  silo: {}
  worker: { repository: cavra-worker, tag: "", digest: "" }
  pullSecrets: []

# Secrets that exist already. Those of certificates are made by cert-manager, unless certificates.create is false.
secrets:
  settings: cavra-settings
  cluster: cavra-cluster
  agents: cavra-agent-port

certificates:
  # False: cluster and agents above are yours (tls.crt, tls.key, ca.crt), and so is the Issuer cavra-workers, if there are workers.
  create: true

silo:
  replicas: 3
  resources:
    requests: { cpu: 500m, memory: 768Mi }
    limits: { memory: 2Gi }
  storage: { size: 5Gi, className: "" }
  # Besides the settings above, for these pods only.
  settings: {}
  # Any field of the pod's spec: nodeSelector, tolerations, affinity, priorityClassName.
  pod: {}
  volumes: []
  volumeMounts: []

api:
  replicas: { min: 2, max: 8 }
  resources:
    requests: { cpu: 250m, memory: 384Mi }
    limits: { memory: 1Gi }
  settings: {}
  pod: {}
  volumes: []
  volumeMounts: []

worker:
  enabled: true
  replicas: 2
  # The tenant that they serve.
  tenant: demo
  # orleans connects them to the silos as grain clients. Only for trusted workers: one that is compromised could approve steps.
  transport: websocket
  # Prod steps need the memory limit, which they share.
  resources:
    requests: { cpu: 500m, memory: 512Mi }
    limits: { memory: 4Gi }
  storage: { size: 10Gi, className: "" }
  settings: {}
  #  CAVRA_WORKER__ENVIRONMENTS: dev,staging,prod
  pod: {}
  volumes: []
  volumeMounts: []

# If a release has a new data format, a job stops the old servers before the upgrade (docs/guides/upgrades.md).
upgrade:
  # The job needs a Role. Without the job, delete the silos and API hosts yourself.
  stopOlderServers: true
  # Its entry point must be kubectl.
  image: registry.k8s.io/kubectl:v1.36.4

# The port for workers of other machines: their certificates end at the hosts, so no Ingress is for it.
agents:
  # LoadBalancer or NodePort lets them in, from where `from` says.
  type: ClusterIP
  annotations: {}
  # By which they call it; for the port's certificate.
  names: []
  # As in a network policy: [{ ipBlock: { cidr: 10.0.0.0/8 } }]
  from: []

ingress:
  enabled: false
  className: ""
  host: ""
  # Secret with the certificate for the host.
  tlsSecret: ""
  annotations: {}

networkPolicy:
  enabled: true
  # Where else they may connect to, as egress rules: a database on another port, the targets of runbooks.
  hosts: []
  workers: []

# For the Prometheus operator, and for Grafana's dashboard sidecar.
monitoring:
  serviceMonitor: false
  rules: false
  dashboards: false
  # What your Prometheus selects by, such as release: prometheus.
  labels: {}
