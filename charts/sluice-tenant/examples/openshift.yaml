# OpenShift with user workload monitoring. Pass this file after platform.yaml. See docs/operations/platforms.md.
expose:
  ingressClassName: openshift-default
network:
  apiServer:
    # The network of the control plane nodes.
    cidrs: [10.0.0.0/28]
    ports: [6443]
  dns:
    to:
      - namespaceSelector:
          matchLabels: { kubernetes.io/metadata.name: openshift-dns }
    # The port of the DNS pods, not that of their Service.
    ports:
      - { protocol: UDP, port: 5353 }
      - { protocol: TCP, port: 5353 }
  ingressFrom:
    - namespaceSelector:
        matchLabels: { policy-group.network.openshift.io/ingress: "" }
podMonitor:
  enabled: true
