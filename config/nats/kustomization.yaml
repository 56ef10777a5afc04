# One NATS server with JetStream, to publish the trades of an order book to: docs/order-book/publishing.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources: [service.yaml, stateful-set.yaml]
configMapGenerator:
  - name: nats
    files: [nats.conf]
