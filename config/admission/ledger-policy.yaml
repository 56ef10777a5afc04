# The Leases of a SequenceCounter: its ledger, and one for each replica with the high-water marks it has won. A high-water mark that fell, or a
# ledger made anew, would hand numbers out twice. The replicas keep to that by themselves; this keeps everybody else to
# it, whatever rights they have. What it cannot stop is in docs/sequence-counter/failure-modes.md.
#
# A Lease is known by its owner, or as a ledger by name and high-water marks: labels can be removed by anybody who may write it.
# The values are decimal strings of 20 digits, so comparing the text compares the numbers.
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicy
metadata:
  name: sluice-ledger
spec:
  failurePolicy: Fail
  matchConstraints:
    # Leases that the cluster itself lives by are never looked at.
    namespaceSelector:
      matchExpressions:
        - key: kubernetes.io/metadata.name
          operator: NotIn
          values: [kube-system, kube-node-lease]
    resourceRules:
      - apiGroups: [coordination.k8s.io]
        apiVersions: [v1]
        operations: [CREATE, UPDATE, DELETE]
        resources: [leases]
  matchConditions:
    - name: of-a-sequence-counter
      expression: >-
        [object, oldObject].exists(lease, lease != null && (
          (has(lease.metadata.ownerReferences) && lease.metadata.ownerReferences.exists(owner,
            owner.kind == 'SequenceCounter' && owner.apiVersion.startsWith('sluice.dev/'))) ||
          (has(lease.metadata.name) && lease.metadata.name.endsWith('-ledger') &&
            has(lease.metadata.annotations) && lease.metadata.annotations.exists(key, key.startsWith('high.sluice.dev/')))))
  variables:
    # config/default/operator-account.yaml replaces the namespace when the operator is installed elsewhere.
    - name: operator
      expression: "'system:serviceaccount:sluice-system:sluice-operator'"
    - name: byOperator
      expression: request.userInfo.username == variables.operator
    # Garbage collector and namespace controller, with accounts of their own or with the one of their process.
    - name: byCollector
      expression: >-
        request.userInfo.username in [
          'system:serviceaccount:kube-system:generic-garbage-collector',
          'system:serviceaccount:kube-system:namespace-controller',
          'system:kube-controller-manager']
    - name: was
      expression: "oldObject != null ? oldObject : object"
    - name: counters
      expression: >-
        !has(variables.was.metadata.ownerReferences) ? [] :
          variables.was.metadata.ownerReferences.filter(owner,
            owner.kind == 'SequenceCounter' && owner.apiVersion.startsWith('sluice.dev/')).map(owner, owner.name)
    # A ledger without an owner: its counter was deleted with --cascade=orphan, and the pods may still run.
    - name: counter
      expression: >-
        variables.counters.size() > 0 ? variables.counters[0] :
          !has(variables.was.metadata.name) ? '' :
          variables.was.metadata.name.replace('-ledger', '')
    - name: byReplica
      expression: >-
        request.userInfo.username == 'system:serviceaccount:' + request.namespace + ':' + variables.counter
    - name: before
      expression: "oldObject != null && has(oldObject.metadata.annotations) ? oldObject.metadata.annotations : {}"
    - name: after
      expression: "object != null && has(object.metadata.annotations) ? object.metadata.annotations : {}"
    - name: labelsBefore
      expression: "oldObject != null && has(oldObject.metadata.labels) ? oldObject.metadata.labels : {}"
    - name: labelsAfter
      expression: "object != null && has(object.metadata.labels) ? object.metadata.labels : {}"
  validations:
    - expression: request.operation != 'CREATE' || variables.byOperator
      messageExpression: >-
        'only the operator (' + variables.operator + ') makes the Leases of a SequenceCounter: a ledger that is made anew, or
        restored, stands below numbers that are in use'
      message: only the operator makes the Leases of a SequenceCounter
    - expression: >-
        request.operation != 'DELETE' || variables.byOperator || variables.byCollector ||
        variables.counters.size() == 0 || has(oldObject.metadata.deletionTimestamp)
      message: this Lease goes when its SequenceCounter is deleted, and not before
    - expression: >-
        request.operation != 'UPDATE' || variables.byOperator || variables.byCollector || (
          has(object.metadata.ownerReferences) == has(oldObject.metadata.ownerReferences) &&
          (!has(oldObject.metadata.ownerReferences) || object.metadata.ownerReferences == oldObject.metadata.ownerReferences))
      message: the owner of a Lease of a SequenceCounter must stay
    - expression: >-
        request.operation != 'UPDATE' || variables.byOperator || variables.counters.size() == 0 ||
        !has(oldObject.metadata.finalizers) || !('sluice.dev/ledger' in oldObject.metadata.finalizers) ||
        (has(object.metadata.finalizers) && 'sluice.dev/ledger' in object.metadata.finalizers)
      message: only the operator takes the finalizer sluice.dev/ledger from a ledger, when its SequenceCounter is deleted
    - expression: >-
        request.operation != 'UPDATE' || variables.byOperator ||
        ['app.kubernetes.io/name', 'app.kubernetes.io/instance', 'app.kubernetes.io/managed-by'].all(key,
          (key in variables.labelsBefore) == (key in variables.labelsAfter) &&
          (!(key in variables.labelsBefore) || variables.labelsAfter[key] == variables.labelsBefore[key]))
      message: the labels app.kubernetes.io/name, instance and managed-by of a Lease of a SequenceCounter must stay
    - expression: >-
        request.operation != 'UPDATE' || variables.before.all(key,
          !(key == 'sluice.dev/epoch' || key.startsWith('high.sluice.dev/')) ||
          (key in variables.after && variables.after[key] >= variables.before[key]))
      message: >-
        a high-water mark or the epoch of this ledger would fall or disappear, and numbers would be handed out twice;
        to go forward, annotate the SequenceCounter with sluice.dev/advance-to and sluice.dev/advance-reason
    - expression: >-
        variables.after.all(key,
          !(key == 'sluice.dev/epoch' || key.startsWith('high.sluice.dev/') || key.startsWith('rest.sluice.dev/')) ||
          variables.after[key].matches('^[0-9]{20}$'))
      message: epoch and high-water marks of a ledger must be decimal numbers of 20 digits, zero-padded
    - expression: >-
        request.operation != 'UPDATE' || variables.byOperator || variables.byReplica || (
          has(object.spec) == has(oldObject.spec) && (!has(oldObject.spec) || object.spec == oldObject.spec) &&
          variables.before.all(key, !key.matches('^([a-z0-9-]+[.])*sluice[.]dev/') ||
            (key in variables.after && variables.after[key] == variables.before[key])) &&
          variables.after.all(key, !key.matches('^([a-z0-9-]+[.])*sluice[.]dev/') || key in variables.before))
      messageExpression: >-
        'high-water marks, epoch and holder of this Lease are written only by the replicas (system:serviceaccount:' + request.namespace +
        ':' + variables.counter + '); to go forward, annotate the SequenceCounter with sluice.dev/advance-to and
        sluice.dev/advance-reason'
      message: high-water marks, epoch and holder of a Lease of a SequenceCounter are written only by its replicas
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingAdmissionPolicyBinding
metadata:
  name: sluice-ledger
spec:
  policyName: sluice-ledger
  validationActions: [Deny]
