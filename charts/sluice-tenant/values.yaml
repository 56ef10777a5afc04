# The release name is the name of the tenant. Its objects are created in the namespace tenant-<name>.

# Values of one tenant. See examples/acme.yaml.

# small, medium or large. See the plans folder.
plan: small
# Changes to the plan, such as {book: {storage: 20Gi}}.
planOverrides: {}
# Host name of the application. Required.
host: ""
# Stops the tenant's pods, keeps their data, and makes the owners readers.
suspended: false
# Keeps every application, the counter and the order book on the version that it runs.
pinned: false
# Variables of every application, such as {LOG_LEVEL: info, PASSWORD: {secretKeyRef: {name: db, key: password}}}.
# Those of all values files combine, and null removes one.
env: {}
# Further objects in the tenant's namespace, such as its database. The key is the default name, and strings are templates.
# See examples/valkey.yaml.
extraObjects: {}
# RBAC subjects, such as {kind: Group, name: acme-admins}.
owners: []
readers: []
# Any content. The application reads it from /etc/tenant/branding.json.
branding: {}
# Maintenance windows in which a FleetUpgrade may upgrade the tenant's resources. Empty means at any time.
maintenanceWindows: []

# counter:
#   enabled: true
#   # Any fields of the SequenceCounter's spec, merged over the chart's.
#   spec: {}

book:
  enabled: true
  # spec.symbols of the OrderBook. Without them, the tenant has no order book.
  symbols: []
  # Any fields of the OrderBook's spec, merged over the chart's.
  spec: {}
  # Host name at which clients reach the order book. If empty, only the tenant's applications can.
  host: ""
  # StorageClass of the order book's volumes and of its backup volume.
  storageClassName: ""
  # spec.backup of the OrderBook. Without a target, the chart creates a volume.
  backup:
    schedule: "0 * * * *"

alerts:
  # A receiver of an AlertmanagerConfig, without its name, such as {emailConfigs: [{to: ops@acme.example}]}.
  # Requires the Prometheus Operator's CRDs. If empty, the tenant receives no alerts.
  receiver: {}
  priorities: [P0, P1]
  # Labels that your Alertmanager selects AlertmanagerConfigs by.
  labels: {}

# Values that all tenants of a cluster usually share. See examples/platform.yaml.

app:
  # Image and version of the application. Required.
  image: ""
  version: ""
  port: 8080
  # Variables of this application only, in the form of env. A list as in a container works too, but Helm cannot combine lists.
  # env: {}
  # spec.upgrade of the AppDeployment. With Fleet, a new version waits for a FleetUpgrade.
  upgrade: ""
  # Any fields of the AppDeployment's spec, merged over the chart's.
  spec: {}

# Further applications by name, such as {api: {image: …, version: …, path: /api}}. Each has the keys of app, and also
# resources, host and path. Without a host and a path, it is reachable only at http://<name> in the namespace.
# upgrade defaults to app.upgrade.
apps: {}

# For the counter and the order book, set either jwt, as in spec.auth.jwt but without the audience, or allowAnonymous.
# The audiences are counter.tenant-<name> and book.tenant-<name>.
auth: {}

# spec.expose of the applications and the order book, without the host. Set ingressClassName or gatewayName.
# An Ingress reads its certificate from the Secret app-tls, or <name>-tls for another host, unless you set tls.
expose: {}

network:
  apiServer:
    # Addresses of the API server's endpoints. Required for a counter or an order book. Add the ClusterIP of the Service
    # kubernetes if the network plugin enforces policies before it translates that address, as the Amazon VPC CNI does.
    cidrs: []
    ports: [443, 6443]
  # Egress rule for DNS.
  dns:
    to:
      - namespaceSelector:
          matchLabels: { kubernetes.io/metadata.name: kube-system }
    ports:
      - { protocol: UDP, port: 53 }
      - { protocol: TCP, port: 53 }
  # NetworkPolicy peers that may reach the exposed ports: your Ingress controller or Gateway.
  ingressFrom: []
  # NetworkPolicy peers that may reach the application's port named metrics, besides labeled scrapers.
  scraperPeers: []
  # Additional egress rules, for example to the token issuer and to S3.
  egress: []
  # Namespace of the Sluice operator, which connects to draining pods.
  operatorNamespace: sluice-system

podMonitor:
  # Create a PodMonitor for the counter and the order book, for a Prometheus that ignores the namespace selector of the
  # operator chart's PodMonitor. Requires the Prometheus Operator's CRDs.
  enabled: false
  # Labels that your Prometheus selects PodMonitors by.
  labels: {}

uptime:
  # host:port of a blackbox exporter. If set, a Probe checks the tenant's host. Requires the Prometheus Operator's CRDs.
  prober: ""
  module: http_2xx
  scheme: https
  # A path that responds with 2xx without credentials. Defaults to expose.path, or /.
  path: ""
  # Labels that your Prometheus selects Probes by.
  labels: {}

# spec.tracing of the counter and the order book. Also allow the collector in network.egress.
tracing: {}

# Labels of every object of this chart. The chart's own labels take precedence.
commonLabels: {}
# PriorityClasses that the tenant's pods may use. Include the cluster's global default, if it has one.
priorityClasses: []
# Pull secrets for the application's image, as [{name: …}]. Each must exist in the tenant's namespace.
imagePullSecrets: []
