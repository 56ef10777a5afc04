# What the operator's own ServiceAccount may write, whatever RBAC lets it: its children, the status and the finalizers of
# its resources, its election Lease, and Events. Somebody who has taken the operator over must first get rid of this, and
# its account cannot. What is left to them is in docs/operations/security.md.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sluice-operator
spec:
  failurePolicy: Fail
  matchConstraints:
    resourceRules:
      - apiGroups: ["*"]
        apiVersions: ["*"]
        operations: [CREATE, UPDATE, DELETE]
        resources: ["*/*"]
  matchConditions:
    # config/default/operator-account.yaml replaces the namespace when the operator is installed elsewhere.
    - name: by-the-operator
      expression: request.userInfo.username == 'system:serviceaccount:sluice-system:sluice-operator'
  variables:
    - name: home
      expression: request.userInfo.username.split(':')[2]
    - name: resource
      expression: request.resource.group + '/' + request.resource.resource
    - name: subresource
      expression: "has(request.subResource) ? request.subResource : ''"
    - name: name
      expression: "object != null ? object.metadata.name : oldObject.metadata.name"
    - name: isEvent
      expression: variables.resource in ['events.k8s.io/events', '/events']
    - name: isPrimary
      expression: request.resource.group == 'sluice.dev'
    - name: isElection
      expression: >-
        variables.resource == 'coordination.k8s.io/leases' && request.namespace == variables.home &&
        has(object.metadata.name) && object.metadata.name == 'sluice-operator' && request.operation != 'DELETE'
    - name: isChild
      expression: "!variables.isEvent && !variables.isPrimary && !variables.isElection"
    - name: labelsBefore
      expression: "oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
    - name: labelsAfter
      expression: "object != null && has(object.metadata.labels) ? object.metadata.labels : {}"
    # Pods and volumes are made by other controllers, from templates of ours: they carry our labels and another owner.
    - name: isOfTemplate
      expression: variables.resource in ['/pods', '/persistentvolumeclaims']
    - name: wasOurs
      expression: >-
        ('app.kubernetes.io/managed-by' in variables.labelsBefore && variables.labelsBefore['app.kubernetes.io/managed-by'] == 'sluice') ||
        (variables.isOfTemplate && variables.labelsBefore.exists(key, key.startsWith('sluice.dev/') ||
          (key == 'app.kubernetes.io/name' && variables.labelsBefore[key] in ['order-book', 'sequence-counter', 'app-deployment']))) ||
        (oldObject != null && has(oldObject.metadata.ownerReferences) && oldObject.metadata.ownerReferences.exists(owner,
          has(owner.controller) && owner.controller && owner.apiVersion.startsWith('sluice.dev/')))
    # Somebody else's object that says who may have it: only its owner writes that.
    - name: isGiven
      expression: >-
        oldObject != null && has(oldObject.metadata.annotations) && 'sluice.dev/adopt-by' in oldObject.metadata.annotations
    - name: isControlled
      expression: >-
        object != null && has(object.metadata.ownerReferences) && object.metadata.ownerReferences.exists(owner,
          has(owner.controller) && owner.controller && owner.apiVersion.startsWith('sluice.dev/'))
    - name: isLabelled
      expression: >-
        'app.kubernetes.io/managed-by' in variables.labelsAfter && variables.labelsAfter['app.kubernetes.io/managed-by'] == 'sluice'
    # That the pod of an app may have clients now, and nothing else of what its kubelet says.
    - name: isAdmission
      expression: >-
        variables.resource == '/pods' && variables.subresource == 'status' && request.operation == 'UPDATE' &&
        'app.kubernetes.io/name' in variables.labelsBefore &&
        variables.labelsBefore['app.kubernetes.io/name'] == 'app-deployment' &&
        object.status.?phase.orValue('') == oldObject.status.?phase.orValue('') &&
        object.status.?podIP.orValue('') == oldObject.status.?podIP.orValue('') &&
        object.status.?containerStatuses.orValue([]) == oldObject.status.?containerStatuses.orValue([]) &&
        object.status.?conditions.orValue([]).filter(one, one.type != 'sluice.dev/serving') ==
          oldObject.status.?conditions.orValue([]).filter(one, one.type != 'sluice.dev/serving')
    - name: pod
      expression: >-
        object != null && variables.resource == 'apps/statefulsets' ? [object.spec.template.spec] : []
    - name: containers
      expression: >-
        variables.pod.size() == 0 ? [] :
          variables.pod[0].containers + (has(variables.pod[0].initContainers) ? variables.pod[0].initContainers : [])
  validations:
    - expression: >-
        !variables.isChild || (has(request.namespace) && request.namespace != '' &&
        !(request.namespace in ['kube-system', 'kube-public', 'kube-node-lease', variables.home]))
      message: the Sluice operator writes neither to kube-system nor to its own namespace, nor to what belongs to the whole cluster
    - expression: >-
        variables.subresource == '' || (variables.isPrimary && variables.subresource == 'status') || variables.isAdmission
      message: the Sluice operator writes no subresource but the status of its own resources, and that the pod of an app may have clients
    - expression: "!variables.isPrimary || request.operation == 'UPDATE'"
      message: the Sluice operator neither makes nor deletes AppDeployments, OrderBooks and SequenceCounters
    - expression: >-
        !variables.isPrimary || request.operation != 'UPDATE' || variables.subresource != '' || (
          object.spec == oldObject.spec &&
          ['labels', 'annotations', 'ownerReferences'].all(field,
            (field in object.metadata) == (field in oldObject.metadata) &&
            (!(field in object.metadata) || object.metadata[field] == oldObject.metadata[field])))
      message: of AppDeployments, OrderBooks and SequenceCounters the Sluice operator writes status and finalizers only
    - expression: >-
        !variables.isChild || request.operation != 'CREATE' || (variables.isControlled && variables.isLabelled)
      message: the Sluice operator makes only what one of its resources controls and what carries its label
    - expression: >-
        !variables.isChild || request.operation != 'UPDATE' ||
        ((variables.wasOurs || variables.isGiven) && (variables.isControlled || variables.isLabelled || variables.isOfTemplate))
      message: the Sluice operator changes only what is its own, or what was given to it by the annotation sluice.dev/adopt-by
    - expression: "!variables.isChild || request.operation != 'DELETE' || variables.wasOurs"
      message: the Sluice operator deletes only what is its own
    - expression: >-
        variables.resource != '/pods' || request.operation == 'DELETE' ||
        (request.operation == 'UPDATE' && object.spec == oldObject.spec)
      message: the Sluice operator makes no pods, and of pods it changes metadata only
    - expression: >-
        variables.pod.all(pod,
          !(has(pod.hostNetwork) && pod.hostNetwork) && !(has(pod.hostPID) && pod.hostPID) && !(has(pod.hostIPC) && pod.hostIPC) &&
          (!has(pod.volumes) || pod.volumes.all(volume, !has(volume.hostPath))) &&
          has(pod.securityContext) && has(pod.securityContext.runAsNonRoot) && pod.securityContext.runAsNonRoot &&
          has(pod.serviceAccountName) && pod.serviceAccountName == variables.name) &&
        variables.containers.all(container, has(container.securityContext) &&
          !(has(container.securityContext.privileged) && container.securityContext.privileged) &&
          has(container.securityContext.allowPrivilegeEscalation) && !container.securityContext.allowPrivilegeEscalation &&
          has(container.securityContext.capabilities) && !has(container.securityContext.capabilities.add) &&
          has(container.securityContext.capabilities.drop) && 'ALL' in container.securityContext.capabilities.drop)
      message: >-
        the pods of OrderBooks and SequenceCounters are restricted, without the host's namespaces and files, under the account of
        their own name
    - expression: >-
        variables.resource != 'rbac.authorization.k8s.io/roles' || request.operation == 'DELETE' || object.rules.all(rule,
          has(rule.resourceNames) && rule.resourceNames.size() > 0 &&
          rule.apiGroups.all(group, group in ['coordination.k8s.io', 'sluice.dev']) &&
          rule.verbs.all(verb, verb in ['get', 'update']))
      message: the Roles that the Sluice operator makes name every object, and let it be read and updated only
    - expression: >-
        variables.resource != 'rbac.authorization.k8s.io/rolebindings' || request.operation == 'DELETE' || (
          object.roleRef.kind == 'Role' && object.roleRef.name == object.metadata.name &&
          object.subjects.all(subject, subject.kind == 'ServiceAccount' && subject.name == object.metadata.name &&
            subject.namespace == request.namespace))
      message: a RoleBinding that the Sluice operator makes gives the Role of its name to the ServiceAccount of its name
    - expression: >-
        variables.resource != '/services' || request.operation == 'DELETE' ||
        ((!has(object.spec.type) || object.spec.type == 'ClusterIP') && !has(object.spec.externalIPs)) ||
        (request.operation == 'UPDATE' && has(object.spec.type) && has(oldObject.spec.type) &&
          object.spec.type == oldObject.spec.type &&
          object.spec.?externalIPs.orValue([]) == oldObject.spec.?externalIPs.orValue([]))
      message: >-
        the Services that the Sluice operator makes are reached from within the cluster only; of one that was handed over the type stays
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sluice-operator
spec:
  policyName: sluice-operator
  validationActions: [Deny]
