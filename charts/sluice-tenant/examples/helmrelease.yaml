# A Flux HelmRelease for one tenant. The OCIRepository points to the chart, and the ConfigMap holds platform.yaml.
apiVersion: helm.toolkit.fluxcd.io/v2
kind: HelmRelease
metadata:
  name: acme
  namespace: sluice-tenants
spec:
  interval: 10m
  chartRef: { kind: OCIRepository, name: sluice-tenant }
  valuesFrom: [{ kind: ConfigMap, name: platform, valuesKey: platform.yaml }]
  values:
    host: acme.exchange.example
    book:
      symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
    suspended: false
