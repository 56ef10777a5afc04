# Google Kubernetes Engine with Dataplane V2. Pass this file after platform.yaml. See docs/operations/platforms.md.
network:
  apiServer:
    # The address of the EndpointSlice kubernetes.
    cidrs: [10.128.0.2/32]
    ports: [443]
  dns:
    to:
      - namespaceSelector:
          matchLabels: { kubernetes.io/metadata.name: kube-system }
      # Cloud DNS and NodeLocal DNSCache.
      - ipBlock: { cidr: 169.254.169.254/32 }
      - ipBlock: { cidr: 169.254.20.10/32 }
