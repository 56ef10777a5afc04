# Amazon EKS with the VPC CNI's network policies. Pass this file after platform.yaml. See docs/operations/platforms.md.
network:
  apiServer:
    # The ClusterIP of the Service kubernetes, which is the address that the VPC CNI checks.
    cidrs: [172.20.0.1/32]
    ports: [443]
  dns:
    to:
      - namespaceSelector:
          matchLabels: { kubernetes.io/metadata.name: kube-system }
      # The nameserver in a pod's /etc/resolv.conf.
      - ipBlock: { cidr: 172.20.0.10/32 }
