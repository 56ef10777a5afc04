# The release name is the name of the OrderBook. See examples/spot.yaml for the values that you must set.

# The Secret with all credentials. Defaults to the release name. Each pod mounts only the keys that it needs:
#   database-url                          URL of the PostgreSQL database
#   sluice.dev_broker-credentials         user:password, or a NATS credentials file
#   sluice.dev_backup-encryption-key      and the credentials of the bucket, as for spec.backup
#   client-secret or admin-token          see reconciliation
secretName: ""

# The spec of the OrderBook. The chart adds tls and history, the subjects of publish, and secretName to
# publish.credentials and backup.encryption. Set a field below to null to remove it.
book:
  # Required: symbols, balances, auth.jwt, backup.target and publish.addresses.
  replicas: 3
  spread: { topologyKey: topology.kubernetes.io/zone }
  cpu: "1"
  limits: { maxOpenOrders: 250000 }
  storage: { size: 10Gi, maxSize: 100Gi }
  backup:
    schedule: "0 * * * *"
    retentionDays: 30
  networkPolicy: { mode: Managed }

# One certificate serves the order book and the history, in the Secret <release>-tls. By default, Helm generates it with
# its own CA for ten years. That needs access to the cluster, so set both values with Argo CD or helm template.
tls:
  # issuerRef of a cert-manager Certificate, such as {name: shop-ca}. If empty while caBundle is set, create the Secret yourself.
  issuerRef: {}
  # PEM certificates of the CA.
  caBundle: ""

history:
  # The trade-history image. Required unless the chart comes from a release.
  image: ""
  # PostgreSQL schema. Defaults to <namespace>_<release>.
  schema: ""
  serve:
    replicas: 2
    resources:
      requests: { cpu: 100m, memory: 128Mi }
      limits: { memory: 256Mi }
    # Further flags of sluice-history serve.
    args: []
  ingest:
    resources:
      requests: { cpu: 250m, memory: 128Mi }
      limits: { memory: 512Mi }
    # Further flags of sluice-history ingest, such as --archive-target.
    args: []
    # Keys of the Secret to mount in /secrets/files, by file name, such as {access-key-id: sluice.dev_backup-access-key-id}.
    secretFiles: {}

reconciliation:
  enabled: true
  schedule: "15 2 * * *"
  # The issuer's token endpoint. Each run requests a token with the OAuth client credentials grant and the key
  # client-secret. If empty, it uses the token in the key admin-token.
  tokenURL: ""
  # Parameters of that request. The token needs the scope order-book.admin and the audience of the order book.
  parameters:
    client_id: ""
    scope: order-book.admin
  resources:
    requests: { cpu: 100m, memory: 128Mi }
    limits: { memory: 1Gi }

# Namespace of the Sluice operator, which connects to draining pods.
operatorNamespace: sluice-system
# NetworkPolicy peers that may reach the history's metrics, besides labeled scrapers.
scraperPeers: []
# Pull secrets for the history's image, as [{name: …}].
imagePullSecrets: []
