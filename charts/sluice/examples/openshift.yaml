# OpenShift with user workload monitoring. See docs/operations/platforms.md.
podSecurityIds: platform
networkPolicy:
  scraperPeers:
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: openshift-user-workload-monitoring }
      podSelector:
        matchLabels: { app.kubernetes.io/name: prometheus }
podMonitor:
  enabled: true
  # The namespaces with order books and counters, except those of tenants.
  namespaces: [shop]
alerts:
  enabled: true
