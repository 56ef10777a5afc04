# Restricts the operator's ServiceAccount, beyond RBAC, to writing its children, the status and finalizers of Sluice resources,
# its leader election Lease, its records of issued numbers, and Events. A compromised operator cannot remove this policy.
# For the remaining risks, see docs/operations/security.md.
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
    # The records of scheduled snapshots are children of an OrderBook, so creating and deleting Backups follows the rules for children.
    - name: isPrimary
      expression: >-
        request.resource.group == 'sluice.dev' && (request.resource.resource != 'backups' || request.operation == 'UPDATE')
    - name: isElection
      expression: >-
        variables.resource == 'coordination.k8s.io/leases' && request.namespace == variables.home &&
        has(object.metadata.name) && object.metadata.name == 'sluice-operator' && request.operation != 'DELETE'
    - name: isRecord
      expression: >-
        variables.resource == '/configmaps' && request.namespace == variables.home && request.operation != 'DELETE' &&
        variables.name.matches('^sluice-issued-[0-9a-f]$')
    - name: isChild
      expression: "!variables.isEvent && !variables.isPrimary && !variables.isElection && !variables.isRecord"
    - name: labelsBefore
      expression: "oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
    - name: labelsAfter
      expression: "object != null && has(object.metadata.labels) ? object.metadata.labels : {}"
    # Other controllers create pods and volumes from the operator's templates, so they have its labels but another owner.
    - name: isOfTemplate
      expression: variables.resource in ['/pods', '/persistentvolumeclaims']
    - name: wasOurs
      expression: >-
        ('app.kubernetes.io/managed-by' in variables.labelsBefore && variables.labelsBefore['app.kubernetes.io/managed-by'] == 'sluice') ||
        (variables.isOfTemplate && variables.labelsBefore.exists(key, key.startsWith('sluice.dev/') ||
          (key == 'app.kubernetes.io/name' &&
            variables.labelsBefore[key] in ['order-book', 'order-book-backup', 'sequence-counter', 'app-deployment']))) ||
        (oldObject != null && has(oldObject.metadata.ownerReferences) && oldObject.metadata.ownerReferences.exists(owner,
          has(owner.controller) && owner.controller && owner.apiVersion.startsWith('sluice.dev/')))
    # A foreign object that its owner has annotated for adoption.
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
    # The ledger of a SequenceCounter outlives it under deletionPolicy Retain, so it may be created without an owner.
    - name: isLedger
      expression: >-
        variables.resource == 'coordination.k8s.io/leases' && variables.name.endsWith('-ledger') &&
        'app.kubernetes.io/name' in variables.labelsAfter && variables.labelsAfter['app.kubernetes.io/name'] == 'sequence-counter'
    # The backup volume of an OrderBook outlives it too.
    - name: isBackupClaim
      expression: >-
        variables.resource == '/persistentvolumeclaims' &&
        'app.kubernetes.io/name' in variables.labelsAfter && variables.labelsAfter['app.kubernetes.io/name'] == 'order-book-backup'
    - name: annotationsBefore
      expression: "oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    - name: annotationsAfter
      expression: "object != null && has(object.metadata.annotations) ? object.metadata.annotations : {}"
    # An update of an AppDeployment pod's sluice.dev/serving condition that leaves the kubelet's status fields unchanged.
    - name: isAdmission
      expression: >-
        variables.resource == '/pods' && variables.subresource == 'status' && request.operation == 'UPDATE' &&
        ('sluice.dev/app-deployment' in variables.labelsBefore || ('app.kubernetes.io/name' in variables.labelsBefore &&
          variables.labelsBefore['app.kubernetes.io/name'] == 'app-deployment')) &&
        object.status.?phase.orValue('') == oldObject.status.?phase.orValue('') &&
        object.status.?podIP.orValue('') == oldObject.status.?podIP.orValue('') &&
        object.status.?containerStatuses.orValue([]) == oldObject.status.?containerStatuses.orValue([]) &&
        object.status.?conditions.orValue([]).filter(one, one.type != 'sluice.dev/serving') ==
          oldObject.status.?conditions.orValue([]).filter(one, one.type != 'sluice.dev/serving')
    # An update of a release gate's pod that changes only its deadline, which the API server allows only to be shortened.
    - name: isGateTimeout
      expression: >-
        variables.resource == '/pods' && request.operation == 'UPDATE' && 'sluice.dev/gate-of' in variables.labelsBefore &&
        size(object.spec) == size(oldObject.spec) && oldObject.spec.all(field,
          field == 'activeDeadlineSeconds' || (field in object.spec && object.spec[field] == oldObject.spec[field]))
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
      message: the Sluice operator may not write cluster-scoped objects, or objects in system namespaces or its own namespace
    - expression: >-
        variables.subresource == '' || (variables.isPrimary && variables.subresource == 'status') || variables.isAdmission
      message: the Sluice operator may not write subresources other than the status of Sluice resources and the sluice.dev/serving condition of AppDeployment pods
    - expression: >-
        !variables.isPrimary || request.operation == 'UPDATE' ||
        (request.resource.resource == 'fleetupgrades' && request.operation == 'DELETE' && has(oldObject.status.completionTime))
      message: the Sluice operator may not create or delete AppDeployments, OrderBooks or SequenceCounters, or delete a FleetUpgrade that has not completed
    - expression: >-
        !variables.isPrimary || request.operation != 'UPDATE' || variables.subresource != '' || (
          object.spec == oldObject.spec &&
          ['labels', 'ownerReferences'].all(field,
            (field in object.metadata) == (field in oldObject.metadata) &&
            (!(field in object.metadata) || object.metadata[field] == oldObject.metadata[field])) &&
          [variables.annotationsBefore, variables.annotationsAfter].all(annotations, annotations.all(key,
            (request.resource.resource == 'sequencecounters' && key.startsWith('ledger.sluice.dev/')) ||
            (key in variables.annotationsBefore && key in variables.annotationsAfter &&
              variables.annotationsBefore[key] == variables.annotationsAfter[key]))))
      message: >-
        the Sluice operator may change only the status and finalizers of Sluice resources, and the
        ledger.sluice.dev/ annotations of a SequenceCounter
    - expression: >-
        !variables.isChild || request.operation != 'CREATE' ||
        ((variables.isControlled || variables.isLedger || variables.isBackupClaim) && variables.isLabelled)
      message: the Sluice operator may create only objects that a Sluice resource controls and that have the label app.kubernetes.io/managed-by=sluice
    - expression: >-
        !variables.isChild || request.operation != 'UPDATE' ||
        ((variables.wasOurs || variables.isGiven) && (variables.isControlled || variables.isLabelled || variables.isOfTemplate))
      message: the Sluice operator may update only objects that it manages or that have the annotation sluice.dev/adopt-by
    - expression: "!variables.isChild || request.operation != 'DELETE' || variables.wasOurs"
      message: the Sluice operator may delete only objects that it manages
    - expression: >-
        request.operation != 'DELETE' || !(variables.resource == '/serviceaccounts' || request.resource.group == 'rbac.authorization.k8s.io')
      message: the Sluice operator may not delete ServiceAccounts, Roles or RoleBindings
    - expression: >-
        variables.resource != '/pods' || request.operation == 'DELETE' ||
        (request.operation == 'UPDATE' && (object.spec == oldObject.spec || variables.isGateTimeout))
      message: the Sluice operator may not create pods or change their spec, except for the deadline of a release gate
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
        StatefulSets of the Sluice operator must run unprivileged, non-root pods without host namespaces or hostPath volumes,
        under the ServiceAccount with the same name as the StatefulSet
    - expression: >-
        variables.resource != 'rbac.authorization.k8s.io/roles' || request.operation == 'DELETE' || object.rules.all(rule,
          has(rule.resourceNames) && rule.resourceNames.size() > 0 &&
          rule.apiGroups.all(group, group in ['coordination.k8s.io', 'sluice.dev']) &&
          rule.verbs.all(verb, verb in ['get', 'update']))
      message: Roles of the Sluice operator must list resourceNames and may grant only get and update in the API groups coordination.k8s.io and sluice.dev
    - expression: >-
        variables.resource != 'rbac.authorization.k8s.io/rolebindings' || request.operation == 'DELETE' || (
          object.roleRef.kind == 'Role' && object.roleRef.name == object.metadata.name &&
          object.subjects.all(subject, subject.kind == 'ServiceAccount' && subject.name == object.metadata.name &&
            subject.namespace == request.namespace))
      message: RoleBindings of the Sluice operator must have the same name and namespace as the Role and the ServiceAccount that they bind
    - expression: >-
        variables.resource != '/services' || request.operation == 'DELETE' ||
        ((!has(object.spec.type) || object.spec.type == 'ClusterIP') && !has(object.spec.externalIPs)) ||
        (object.spec.type in ['NodePort', 'LoadBalancer'] && !has(object.spec.externalIPs) &&
          has(namespaceObject.metadata.labels) && 'sluice.dev/external-services' in namespaceObject.metadata.labels &&
          namespaceObject.metadata.labels['sluice.dev/external-services'] == 'allowed') ||
        (request.operation == 'UPDATE' && has(object.spec.type) && has(oldObject.spec.type) &&
          object.spec.type == oldObject.spec.type &&
          object.spec.?externalIPs.orValue([]) == oldObject.spec.?externalIPs.orValue([]))
      message: >-
        Services of the Sluice operator must be of type ClusterIP without externalIPs; an adopted Service may keep its existing type,
        and the namespace label sluice.dev/external-services=allowed permits NodePort and LoadBalancer
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sluice-operator
spec:
  policyName: sluice-operator
  validationActions: [Deny]
