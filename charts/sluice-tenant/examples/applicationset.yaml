# One Argo CD Application for each file tenants/<name>.yaml of a Git repository that also has platform.yaml.
apiVersion: argoproj.io/v1alpha1
kind: ApplicationSet
metadata:
  name: sluice-tenants
  namespace: argocd
spec:
  goTemplate: true
  goTemplateOptions: [missingkey=error]
  generators:
    - git:
        repoURL: https://git.example/platform/tenants.git
        revision: main
        files: [{ path: tenants/*.yaml }]
  # Deleting a file by mistake leaves the tenant running.
  syncPolicy:
    preserveResourcesOnDeletion: true
  template:
    metadata:
      name: 'tenant-{{ trimSuffix ".yaml" .path.filename }}'
    spec:
      project: default
      sources:
        - repoURL: registry.example/sluice/charts
          chart: sluice-tenant
          targetRevision: 1.1.0
          helm:
            releaseName: '{{ trimSuffix ".yaml" .path.filename }}'
            valueFiles: [$values/platform.yaml, "$values/tenants/{{ .path.filename }}"]
        - repoURL: https://git.example/platform/tenants.git
          targetRevision: main
          ref: values
      destination:
        server: https://kubernetes.default.svc
      syncPolicy:
        automated: { prune: true }
        syncOptions: [ServerSideApply=true]
