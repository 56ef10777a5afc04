# Archives the logs of all nodes on one shared volume. See docs/operations/logging.md.
apiVersion: kustomize.config.k8s.io/v1beta1
kind: Kustomization
namespace: sluice-logging
resources:
  - namespace.yaml
  - archive.yaml
  - daemon-set.yaml
  - retention.yaml
configMapGenerator:
  - name: syslog-ng
    files: [syslog-ng.conf]
  - name: log-settings
    literals:
      - RETENTION_DAYS=30
      - ACCESS_RETENTION_DAYS=400
      # A regular expression for whole names.
      - EXCLUDED_NAMESPACES=kube-system|sluice-logging
images:
  - name: balabit/syslog-ng
    # The image must exist for both amd64 and arm64, which those of 3.x do not.
    newTag: 4.12.0
