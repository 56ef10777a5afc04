# Pod templates of AppDeployments, and of the workloads that the operator creates from them, must follow the
# `restricted` Pod Security Standard and use the namespace's default ServiceAccount. A user who may create AppDeployments
# but not pods then cannot obtain a privileged pod.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sluice-strict-pod-templates
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: [sluice.dev]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE]
        resources: [appdeployments]
      - apiGroups: [apps]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [replicasets, deployments]
      - apiGroups: [batch]
        apiVersions: [v1]
        operations: [CREATE, UPDATE]
        resources: [jobs]
  matchConditions:
    # config/default/operator-account.yaml replaces the namespace when the operator is installed elsewhere.
    - name: ours
      expression: >-
        request.resource.group == 'sluice.dev' ||
        request.userInfo.username == 'system:serviceaccount:sluice-system:sluice-operator'
    # Exempts objects that are being deleted, and updates that leave the template unchanged, such as scaling and pausing.
    - name: template-is-new
      expression: >-
        !has(object.metadata.deletionTimestamp) && has(object.spec.template) &&
        (oldObject == null || !has(oldObject.spec.template) || object.spec.template != oldObject.spec.template)
  variables:
    - name: pod
      expression: "has(object.spec.template.spec) ? object.spec.template.spec : {}"
    - name: containers
      expression: >-
        (has(variables.pod.containers) ? variables.pod.containers : []) +
        (has(variables.pod.initContainers) ? variables.pod.initContainers : [])
    # The pod's own and those of its containers.
    - name: contexts
      expression: >-
        (has(variables.pod.securityContext) ? [variables.pod.securityContext] : []) +
        variables.containers.filter(container, has(container.securityContext)).map(container, container.securityContext)
  validations:
    # The other rules rely on the operator's restricted defaults for the fields that a template omits.
    - expression: "!has(object.spec.template.podDefaults) || object.spec.template.podDefaults == 'Restricted'"
      message: "spec.template: podDefaults must be Restricted, as required by the policy sluice-strict-pod-templates"
    - expression: >-
        !(has(variables.pod.hostNetwork) && variables.pod.hostNetwork) &&
        !(has(variables.pod.hostPID) && variables.pod.hostPID) &&
        !(has(variables.pod.hostIPC) && variables.pod.hostIPC)
      message: "spec.template: hostNetwork, hostPID and hostIPC are not allowed by the policy sluice-strict-pod-templates"
    - expression: >-
        variables.containers.all(container, !has(container.ports) || container.ports.all(port,
          !has(port.hostPort) || port.hostPort == 0))
      message: "spec.template: hostPort is not allowed by the policy sluice-strict-pod-templates"
    - expression: >-
        !has(variables.pod.volumes) || variables.pod.volumes.all(volume,
          has(volume.configMap) || has(volume.downwardAPI) || has(volume.emptyDir) || has(volume.projected) ||
          has(volume.secret) || has(volume.persistentVolumeClaim) || has(volume.csi) || has(volume.ephemeral))
      message: >-
        spec.template: a volume must be a configMap, csi, downwardAPI, emptyDir, ephemeral, persistentVolumeClaim, projected or secret,
        as required by the policy sluice-strict-pod-templates
    - expression: >-
        (!has(variables.pod.serviceAccountName) || variables.pod.serviceAccountName in ['', 'default']) &&
        (!has(variables.pod.serviceAccount) || variables.pod.serviceAccount in ['', 'default'])
      message: "spec.template: serviceAccountName must be default, as required by the policy sluice-strict-pod-templates"
    - expression: >-
        variables.contexts.all(context,
          !(has(context.privileged) && context.privileged) &&
          !(has(context.allowPrivilegeEscalation) && context.allowPrivilegeEscalation) &&
          !(has(context.runAsNonRoot) && !context.runAsNonRoot) &&
          !(has(context.runAsUser) && context.runAsUser == 0) &&
          !(has(context.procMount) && context.procMount != 'Default') &&
          !(has(context.seccompProfile) && context.seccompProfile.type == 'Unconfined') &&
          !(has(context.appArmorProfile) && context.appArmorProfile.type == 'Unconfined') &&
          !has(context.seLinuxOptions) && !has(context.sysctls) && !has(context.windowsOptions) &&
          (!has(context.capabilities) || !has(context.capabilities.add) ||
            context.capabilities.add.all(capability, capability == 'NET_BIND_SERVICE')))
      message: >-
        spec.template: privileged containers, privilege escalation, root, added capabilities, unconfined profiles, SELinux options
        and sysctls are not allowed by the policy sluice-strict-pod-templates
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sluice-strict-pod-templates
spec:
  policyName: sluice-strict-pod-templates
  validationActions: [Deny]
