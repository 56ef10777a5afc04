# Azure Kubernetes Service with Azure CNI powered by Cilium. Pass this file after platform.yaml. See docs/operations/platforms.md.
network:
  apiServer:
    # The address of the EndpointSlice kubernetes, or the API server's subnet.
    cidrs: [10.226.0.0/28]
    ports: [443]
  ingressFrom:
    - namespaceSelector:
        matchLabels: { kubernetes.io/metadata.name: app-routing-system }
expose:
  ingressClassName: webapprouting.kubernetes.azure.com
