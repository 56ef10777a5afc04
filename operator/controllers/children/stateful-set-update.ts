import { controllerOf, type Pod, type StatefulSet } from '@sluice/runtime';

// The progress of a change to a StatefulSet's pod template.

/** Label in which the StatefulSet controller records the template revision of a pod. */
const REVISION_LABEL = 'controller-revision-hash';

/** Explains `Ready=False` while `spec.paused` keeps outdated pods. `reference` is such as `ob/spot`. */
export function explainPause(reference: string, namespace = '') {
  const resume = `kubectl sluice rollout resume ${reference} -n ${namespace}`;
  return { reason: 'Paused', message: `The rollout is paused, so some pods run an earlier spec. Run: ${resume}` };
}

/**
 * Returns the StatefulSet's pods of earlier template revisions, or none if it has not yet reported its latest revision.
 */
export function outdatedPods({ metadata, status }: StatefulSet, pods: readonly Pod[]): Pod[] {
  const revision = status?.updateRevision;
  if (revision === undefined || (status?.observedGeneration ?? 0) < (metadata.generation ?? 1)) return [];
  return pods.filter(
    (pod) => controllerOf(pod)?.uid === metadata.uid && pod.metadata.labels?.[REVISION_LABEL] !== revision,
  );
}

/**
 * Whether a StatefulSet has a change that has not reached all of its pods. Only `pods` reveal a rollback to
 * `status.currentRevision`, which Kubernetes may never advance if the update strategy is OnDelete.
 */
export function isUpdating(statefulSet: StatefulSet | undefined, pods: readonly Pod[] = []): boolean {
  if (statefulSet === undefined) return false;
  const { metadata, spec, status } = statefulSet;
  if ((status?.observedGeneration ?? 0) < (metadata.generation ?? 1)) return true;
  if (status?.currentRevision === status?.updateRevision) return outdatedPods(statefulSet, pods).length > 0;
  return spec?.updateStrategy?.type !== 'OnDelete' || (status?.updatedReplicas ?? 0) < (status?.replicas ?? 0);
}
