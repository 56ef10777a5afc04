{{- $plan := include "tenant.plan" . | fromYaml }}
{{- /* The object counts bound a tenant's share of etcd. A count of custom resources would fail an install shortly after that of the CRDs. */}}
{{- $counts := dict
  "configmaps" "50"
  "secrets" "50"
  "persistentvolumeclaims" "20"
  "services" "30"
  "services.loadbalancers" "0"
  "services.nodeports" "0" }}
apiVersion: v1
kind: ResourceQuota
metadata:
  name: tenant
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  hard:
    {{- mergeOverwrite $counts $plan.quota | toYaml | nindent 4 }}
---
# Pods with a deadline are not counted, so that kubectl sluice tenant can read the volumes of a suspended tenant.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: tenant-suspension
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  hard:
    pods: {{ ternary 0 $plan.quota.pods .Values.suspended | quote }}
  scopes: [NotTerminating]
---
# A pod with a higher priority could preempt the pods of other tenants.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: tenant-priority-classes
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  hard:
    pods: "0"
  scopeSelector:
    matchExpressions:
      - { scopeName: PriorityClass, operator: Exists }
      {{- with .Values.priorityClasses }}
      - { scopeName: PriorityClass, operator: NotIn, values: {{ toJson . }} }
      {{- end }}
---
# The scheduler also applies a pod's anti-affinity to the pods that it selects, which could keep other tenants off the nodes.
apiVersion: v1
kind: ResourceQuota
metadata:
  name: tenant-cross-namespace-affinity
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  hard:
    pods: "0"
  scopeSelector:
    matchExpressions:
      - { scopeName: CrossNamespacePodAffinity, operator: Exists }
---
# There is no CPU limit, because throttling delays lease renewals. A busy node shares its CPU in proportion to requests.
apiVersion: v1
kind: LimitRange
metadata:
  name: tenant
  {{- include "tenant.metadata" . | nindent 2 }}
  {{- include "tenant.keep" . | nindent 2 }}
spec:
  limits:
    - type: Container
      defaultRequest: { cpu: 50m, memory: 64Mi, ephemeral-storage: 16Mi }
      default: { memory: 256Mi, ephemeral-storage: 1Gi }
