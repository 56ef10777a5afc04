import { claimRecords, leaderDirectives, memberName } from '@sluice/contract';
import { PersistentVolumeClaim, type PlannedApply, StatefulSet } from '@sluice/runtime';
import { ISOLATION_ANNOTATION, isolationOf } from '../../children/network-policy.ts';
import { IMAGE_ANNOTATION } from '../../children/workload-container.ts';
import type { Effective } from '../observed.ts';
import { bookChild, bookLabels, claimName } from '../spec/names.ts';
import { lifecycleRecord } from '../transition/transition.ts';
import { TEMPLATE_ANNOTATION } from '../volumes/claim-template.ts';
import { emptyClaim } from '../volumes/claims.ts';
import { LEAST_SIZE_ANNOTATION } from '../volumes/growth.ts';
import { memberSettings } from './leases.ts';
import { memberPodTemplate } from './member-pod.ts';
import type { Workload } from './workload.ts';

/** The members' update strategy; see rolling-update.ts. The null makes server-side apply remove `rollingUpdate`. */
const onDeleteStrategy = { type: 'OnDelete', rollingUpdate: null } as unknown as { type: string };

export function memberStatefulSet(observed: Effective, workload: Workload): PlannedApply {
  const { book } = observed;
  const { name, namespace = '' } = book.metadata;
  const { image, size, storage, awaitedHistory } = workload;
  const labels = bookLabels(name);
  const annotations: Record<string, string> = {
    [ISOLATION_ANNOTATION]: isolationOf(book),
    [IMAGE_ANNOTATION]: image,
    ...lifecycleRecord(book, book.transition),
    // `lostLeases` restores the leader Lease from this copy.
    ...(book.spec.backup && leaderDirectives.write(memberSettings(book, size))),
    ...claimRecords.write({ awaitedHistory }),
  };
  if (storage.requested !== undefined) annotations[TEMPLATE_ANNOTATION] = storage.requested;
  if (storage.least !== undefined) annotations[LEAST_SIZE_ANNOTATION] = storage.least;
  const object: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { ...bookChild(book, name), annotations },
    spec: {
      replicas: size.pods,
      serviceName: `${name}-members`,
      // With OrderedReady, a member that cannot start would block the corrected template.
      podManagementPolicy: 'Parallel',
      updateStrategy: onDeleteStrategy,
      persistentVolumeClaimRetentionPolicy: { whenDeleted: book.spec.deletionPolicy, whenScaled: 'Retain' },
      selector: { matchLabels: labels },
      template: workload.keptTemplate ?? memberPodTemplate(observed, workload),
      volumeClaimTemplates: [emptyClaim({ name: 'data', labels }, storage.size, storage.storageClassName)],
    },
  };
  // The StatefulSet uses claims by name, so only this OrderBook or an earlier one of its name may have created them.
  const implies = Array.from({ length: size.pods }, (_, ordinal) => {
    const key = { namespace, name: claimName(memberName(name, ordinal)) };
    return { resource: PersistentVolumeClaim, key, labels };
  });
  return { resource: StatefulSet, object, implies };
}
