# The operator and all it needs, except the CRDs, which outlive it: `kubectl apply --server-side -f crds/`.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sluice-system
labels:
  - pairs:
      app.kubernetes.io/part-of: sluice
resources:
  - namespace.yaml
  - ../admission
  - ../rbac
  - ../manager
replacements:
  - path: operator-account.yaml
images:
  - name: sluice/operator
    newTag: 1.1.0
