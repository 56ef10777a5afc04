import { controllerOf, type Pod } from '@sluice/runtime';

export interface Workload {
  readonly namespace: string;
  readonly kind: string;
  readonly name: string;
}

/** The labels whose value a controller appends to its own name in order to name a ReplicaSet. */
const hashLabels = { Deployment: 'pod-template-hash', Rollout: 'rollouts-pod-template-hash' };

/** Returns the object that a user would say runs the pod, such as a Deployment instead of its ReplicaSet. */
export function workloadOf(pod: Pod): Workload {
  const { namespace = '', labels = {} } = pod.metadata;
  const { kind, name } = controllerOf(pod) ?? { kind: 'Pod', name: pod.metadata.name };
  for (const [parent, label] of kind === 'ReplicaSet' ? Object.entries(hashLabels) : []) {
    const suffix = `-${labels[label]}`;
    if (name.endsWith(suffix)) return { namespace, kind: parent, name: name.slice(0, -suffix.length) };
  }
  return { namespace, kind, name };
}
