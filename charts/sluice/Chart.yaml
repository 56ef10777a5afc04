apiVersion: v2
name: sluice
description: A Kubernetes operator for rollouts that keep connections, sequence counters and order books
type: application
version: 1.1.0
appVersion: 1.1.0
# ValidatingAdmissionPolicy v1 and optionalOldSelf need 1.30. The suffix admits vendor versions such as v1.30.4-eks-a737599.
kubeVersion: ">=1.30.0-0"
keywords: [operator, rollout, sequence, order-book]
