# Imitates OpenShift's restricted-v2 policy in labeled namespaces: pods that set no user or fsGroup get the first ID of the
# namespace's range, and pods with an ID outside the range are rejected.
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicy
metadata: { name: assign-uids }
spec:
  failurePolicy: Fail
  reinvocationPolicy: Never
  matchConstraints:
    namespaceSelector: { matchLabels: { example.com/uid-range: "1000680000" } }
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  mutations:
    - patchType: ApplyConfiguration
      applyConfiguration:
        expression: >-
          Object{spec: Object.spec{securityContext: Object.spec.securityContext{
            runAsUser: object.spec.?securityContext.?runAsUser.orValue(1000680000),
            fsGroup: object.spec.?securityContext.?fsGroup.orValue(1000680000)}}}
---
apiVersion: admissionregistration.k8s.io/v1beta1
kind: MutatingAdmissionPolicyBinding
metadata: { name: assign-uids }
spec: { policyName: assign-uids }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata: { name: require-uids }
spec:
  failurePolicy: Fail
  matchConstraints:
    namespaceSelector: { matchLabels: { example.com/uid-range: "1000680000" } }
    resourceRules: [{ apiGroups: [""], apiVersions: [v1], operations: [CREATE], resources: [pods] }]
  validations:
    - expression: >-
        ([object.spec.securityContext.runAsUser, object.spec.securityContext.fsGroup] +
          (object.spec.containers + object.spec.?initContainers.orValue([]))
            .map(container, container.?securityContext.?runAsUser.orValue(1000680000)))
          .all(id, id >= 1000680000 && id < 1000690000)
      message: runAsUser and fsGroup must be in the range 1000680000/10000
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata: { name: require-uids }
spec: { policyName: require-uids, validationActions: [Deny] }
