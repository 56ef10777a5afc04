import { controllerOf, controllerReference, keyOf, Pod, ReplicaSet } from '@sluice/runtime';
import type { Part, PartInput } from './part.ts';
import { scalePods } from './pod-lifecycle.ts';
import { isActive, isReady } from './pod-state.ts';

/** Simulates the ReplicaSet controller. It maintains the desired number of pods and deletes unready pods first. */
export function replicaSets({ stage, client }: PartInput): Part {
  async function control(replicaSet: ReplicaSet): Promise<void> {
    const { metadata, spec } = replicaSet;
    const pods = stage.objects(Pod).filter((pod) => controllerOf(pod)?.uid === metadata.uid && isActive(pod));
    const { missing, surplus } = scalePods(pods, spec?.replicas ?? 0);
    for (let count = 0; count < missing; count++) await create(replicaSet);
    for (const pod of surplus) {
      await client.delete(Pod, keyOf(pod), { preconditions: { uid: pod.metadata.uid ?? '' } });
    }
    const now = stage.objects(Pod).filter((pod) => controllerOf(pod)?.uid === metadata.uid && isActive(pod));
    const status = {
      observedGeneration: metadata.generation ?? 1,
      replicas: now.length,
      fullyLabeledReplicas: now.length,
      readyReplicas: now.filter(isReady).length,
      availableReplicas: now.filter(isReady).length,
    };
    if (JSON.stringify(status) === JSON.stringify(replicaSet.status)) return;
    await client.mergePatch(ReplicaSet, keyOf(replicaSet), { status }, { subresource: 'status' });
  }

  async function create(replicaSet: ReplicaSet): Promise<void> {
    const { name, namespace = '' } = replicaSet.metadata;
    const template = replicaSet.spec?.template;
    const suffix = Math.floor(stage.random() * 36 ** 5)
      .toString(36)
      .padStart(5, '0');
    const { labels = {}, annotations = {}, finalizers = [] } = template?.metadata ?? {};
    await client.create(Pod, {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name: `${name}-${suffix}`,
        namespace,
        labels,
        annotations,
        finalizers,
        ownerReferences: [controllerReference(replicaSet)],
      },
      ...(template?.spec !== undefined && { spec: template.spec }),
    });
  }

  return {
    async sync() {
      for (const replicaSet of stage.objects(ReplicaSet)) {
        if (replicaSet.metadata.deletionTimestamp === undefined) await control(replicaSet);
      }
    },
  };
}
