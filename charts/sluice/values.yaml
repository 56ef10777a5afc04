image:
  # Registry and path of the images, such as registry.example/sluice. The chart appends /operator, /drain, /order-book and
  # /sequence-counter. Required.
  registry: ""
  # Tag of all four images. Defaults to the chart's appVersion, and to the digests that a released chart pins.
  # In tag@sha256:…, the digest is that of the operator's image. Pin the other images in catalog.
  tag: ""
  # Pull policy of the operator's image.
  pullPolicy: IfNotPresent

# Labels of every object of this chart, and of the operator's pods. The chart's own labels take precedence.
commonLabels: {}

# Pull secrets, as [{name: …}], for the operator and for every pod that runs a Sluice image. Each Secret must exist in the
# operator's namespace and in every namespace with Sluice resources.
imagePullSecrets: []

# Entries that extend or override the image catalog, which maps each spec.version to an image.
catalog:
  # Image of the drain agent.
  drain: ""
  # Images by version, such as {"1.1.0": registry.example/sluice/order-book:1.1.0}.
  orderBook: {}
  sequenceCounter: {}
  # Allow an install or upgrade whose catalog lacks an image that an order book or a counter is running.
  allowImageChanges: false

# Up to 32 existing namespaces to manage, with a Role in each instead of a ClusterRole. Empty means all namespaces.
watchNamespaces: []

# "fixed" runs the operator and its workloads as user and group 65532. "platform" omits runAsUser, runAsGroup and fsGroup,
# so that the platform can assign them, as OpenShift does.
podSecurityIds: fixed

admissionPolicies:
  # Restrict the operator's ServiceAccount to the objects that it manages.
  operator: true
  # Protect the ledgers of counters from changes that could issue a number twice.
  ledger: true
  # Require the restricted Pod Security Standard and the default ServiceAccount in AppDeployment templates.
  strictPodTemplates: false

crds:
  # Install and upgrade the CRDs with the release. Helm never deletes them.
  install: true

networkPolicy:
  # Admit a pod to the operator's metrics port only if it and its namespace are labeled metrics.sluice.dev/scraper=true.
  enabled: true
  # Up to 16 further NetworkPolicy peers that may reach the metrics ports of the operator, order books and counters, for a
  # Prometheus whose pods you cannot label. Each has a namespaceSelector, and optionally a podSelector.
  scraperPeers: []

podMonitor:
  # Create PodMonitors for the operator and its workloads. Requires the Prometheus Operator's CRDs.
  enabled: false
  # Labels that your Prometheus selects PodMonitors by.
  labels: {}
  # Scrape interval, such as 30s. Defaults to that of your Prometheus.
  interval: ""
  # Also scrape the port named "metrics" of AppDeployment pods. Leave this off if your own monitors scrape them.
  appDeployments: false
  # Create the PodMonitors of the workloads in each of these existing namespaces, for a Prometheus that ignores namespace
  # selectors. Empty means one set in the release's namespace that selects all managed namespaces.
  namespaces: []

alerts:
  # Install the alerting and recording rules.
  enabled: false
  # PrometheusRule requires the Prometheus Operator's CRDs. ConfigMap holds a plain rule file for you to mount.
  kind: PrometheusRule
  # Namespace of that object. Defaults to the release's.
  namespace: ""
  # Labels that your Prometheus selects that object by.
  labels: {}
  # Names of alerts to leave out, such as [SluiceNodeUnreachable].
  disabled: []
  # Labels to add to every alert, such as {team: platform}. An alert's own severity and priority take precedence.
  extraLabels: {}
  # Changes by alert name, such as {SluiceBookDown: {for: 5m, labels: {priority: P1}}}.
  overrides: {}
  # Percentage of HTTP requests that must not fail with a 5xx status.
  availabilityObjective: 99.9
  # Base URL of the dashboard links, such as https://grafana.example.
  grafanaUrl: ""
  # URL at which your on-call engineers can read docs/operations/runbooks.md.
  runbookUrl: ""

dashboards:
  # Create a ConfigMap for each dashboard, for Grafana's dashboard sidecar.
  enabled: false
  # Namespace that the sidecar watches. Defaults to the release's.
  namespace: ""
  labels:
    grafana_dashboard: "1"
  annotations:
    grafana_folder: Sluice

# URL of the Prometheus server that evaluates canary analysis.
prometheusUrl: ""
# Let the queries of every AppDeployment read all series, not only those of its namespace.
allowCrossNamespaceQueries: false

# The remaining values apply to the operator's pods only.

# One replica leads, and the others are standbys. With more than one, the chart creates a PodDisruptionBudget.
replicas: 2
logLevel: info
resources:
  requests:
    cpu: 50m
    memory: 128Mi
  limits:
    memory: 512Mi
nodeSelector: {}
tolerations: []
affinity: {}
# Replaces the default, which prefers different nodes.
topologySpreadConstraints: []
# The chart creates the PriorityClass sluice-operator. Any other class must exist. Empty means none.
priorityClassName: sluice-operator
podLabels: {}
podAnnotations: {}
# Additional flags, environment variables and volumes, for example for --prometheus-token-file.
extraArgs: []
extraEnv: []
extraVolumes: []
extraVolumeMounts: []
