# The operator serves metrics and probes, and nothing else. Probes come from the node, which NetworkPolicies always allow.
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata:
  name: sluice-operator
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/name: sluice-operator
  policyTypes: [Ingress]
  ingress:
    - from:
        - namespaceSelector:
            matchLabels:
              metrics.sluice.dev/scraper: "true"
          podSelector:
            matchLabels:
              metrics.sluice.dev/scraper: "true"
      ports:
        - protocol: TCP
          port: 9090
