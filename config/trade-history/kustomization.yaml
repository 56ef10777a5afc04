# The exchange of docs/trade-history/tutorial.md. It accepts anonymous clients, so do not expose it.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
resources:
  - ../nats
  - exchange.yaml
  - ingest.yaml
  - api.yaml
configurations:
  - image-fields.yaml
