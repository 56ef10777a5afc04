# What `make demo` shows: the samples, a token issuer that the counter trusts, and host ports for trying them manually.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sluice-demo
resources:
  - namespace.yaml
  - issuer.yaml
  - node-ports.yaml
  - ../samples
images:
  - name: sluice/issuer
    newTag: 1.0.0
patches:
  # The apps belong to ./deploy-apps, which builds their images and rolls them from version to version.
  - target:
      kind: AppDeployment
    patch: |
      apiVersion: sluice.dev/v1alpha1
      kind: AppDeployment
      metadata:
        name: any
      $patch: delete
  - target:
      kind: OrderBook
      name: spot
    patch: |
      - op: add
        path: /spec/webPage
        value: true
  - target:
      kind: SequenceCounter
      name: invoices
    patch: |
      - op: add
        path: /spec/auth
        value:
          jwt:
            issuer: https://issuer.sluice.demo
            audience: invoices.sluice.demo
            jwksURL: http://sluice-issuer.sluice-demo.svc:8080/jwks
