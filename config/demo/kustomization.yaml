# The setting of `make demo`: the sample counter, a token issuer that it trusts, and host ports for all samples.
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
    newTag: 1.1.0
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
  # The demo applies the order book's sample itself, unchanged.
  - target:
      kind: OrderBook
    patch: |
      apiVersion: sluice.dev/v1alpha1
      kind: OrderBook
      metadata:
        name: any
      $patch: delete
  - target:
      kind: SequenceCounter
      name: invoices
    patch: |
      - op: add
        path: /spec/deletionPolicy
        value: Delete
      # All pods of the demo must fit on one node with two CPUs.
      - op: add
        path: /spec/pod
        value: { resources: { requests: { cpu: 30m } } }
      - op: add
        path: /spec/auth
        value:
          jwt:
            issuer: https://issuer.sluice.demo
            audience: invoices.sluice.demo
            jwksURL: http://sluice-issuer.sluice-demo.svc:8080/jwks
