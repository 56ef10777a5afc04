import { isDeepStrictEqual } from 'node:util';
import type { BackupPlace } from '@sluice/api';
import { backupVariables, bookVariables, variables } from '@sluice/contract';
import type { StatefulSet } from '@sluice/runtime';
import type { ContainerResources } from '../../children/container-resources.ts';
import { fromField, restrictedContainer } from '../../children/pod-security.ts';
import { leaseName } from '../names.ts';
import type { EffectiveBook } from '../observed.ts';
import type { BookState } from '../transition/state.ts';
import { backupPods } from './backup-pod.ts';
import { type TargetParts, targetParts } from './backup-target.ts';
import { ignoredHistoryOf } from './ownership.ts';
import { RECOVER_CONTAINER, recoveryId } from './recovery.ts';

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;
type Container = PodSpec['containers'][number];

/** Where a book is restored from. */
export interface RecoverySource {
  readonly place: BackupPlace;
  /** The OrderBook whose running backup pod has the ReadWriteOnce target volume attached. */
  readonly claimHolder: string | undefined;
}

export interface RecoverParts {
  readonly container: Container;
  readonly volumes: TargetParts['volumes'];
  readonly affinity: PodSpec['affinity'];
}

interface Member {
  readonly image: string;
  readonly dataFolder: string;
  readonly resources: ContainerResources;
  readonly mount: TargetParts['volumeMounts'][number];
}

/** The init container that restores the first member's data directory, and what it needs from the pod. */
export function recoverParts(
  book: EffectiveBook,
  { place, claimHolder }: RecoverySource,
  member: Member,
): RecoverParts {
  const {
    orderBookName = '',
    namespace,
    uid,
    toSequence,
    toTime,
    standby = false,
  } = book.spec.bootstrap?.recovery ?? {};
  const replaces = replacedHistory(book.state);
  const ignoredHistory = ignoredHistoryIn(book, place);
  const parts = targetParts(place, { name: orderBookName, namespace: namespace ?? book.metadata.namespace ?? '', uid });
  const settings = {
    [variables.data]: member.dataFolder,
    [backupVariables.recoveryId]: recoveryId(book),
    [backupVariables.recoveryResult]: '/dev/termination-log',
    ...(toSequence !== undefined && { [backupVariables.toSequence]: toSequence }),
    ...(toTime !== undefined && { [backupVariables.toTime]: toTime }),
    ...(replaces !== undefined && { [backupVariables.replaces]: replaces }),
    ...(ignoredHistory !== undefined && { [backupVariables.ignoredHistory]: ignoredHistory }),
    ...(standby && {
      [bookVariables.lease]: leaseName(book.metadata.name),
      [variables.podNamespace]: book.metadata.namespace ?? '',
    }),
  };
  const container: Container = {
    name: RECOVER_CONTAINER,
    image: member.image,
    imagePullPolicy: 'IfNotPresent',
    // A standby has a separate command, so that an image without that feature fails instead of starting unfenced.
    command: ['node', '/app/backup-program.js', standby ? 'standby' : 'recover'],
    env: [
      fromField(variables.podName, 'metadata.name'),
      ...Object.entries(settings).map(([name, value]) => ({ name, value })),
      ...parts.env,
    ],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: member.resources,
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    volumeMounts: [member.mount, ...parts.volumeMounts.map((mount) => ({ ...mount, readOnly: true }))],
  };
  return { container, volumes: parts.volumes, affinity: claimHolder === undefined ? undefined : onNodeOf(claimHolder) };
}

/** A restore without a recovery target replaces its source, because the order book has never written a history. */
function replacedHistory(state: BookState): string | undefined {
  if (state.step === 'Steady' || state.type !== 'Restore') return undefined;
  const { folder, toSequence, toTime } = state.source;
  return toSequence === undefined && toTime === undefined ? folder.split('/').at(-1) : state.replaces;
}

/** The backup pod looks for a later history only in its own target. In any other, the restore has to. */
function ignoredHistoryIn(book: EffectiveBook, { target }: BackupPlace): string | undefined {
  const { metadata, spec } = book;
  const { orderBookName, namespace = metadata.namespace, standby } = spec.bootstrap?.recovery ?? {};
  const isOwnName = orderBookName === metadata.name && namespace === metadata.namespace;
  if (!isOwnName || standby === true || isDeepStrictEqual(target, spec.backup?.target)) return undefined;
  return ignoredHistoryOf(book) ?? 'none';
}

function onNodeOf(book: string): PodSpec['affinity'] {
  const term = { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: backupPods(book) } };
  return { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
}
