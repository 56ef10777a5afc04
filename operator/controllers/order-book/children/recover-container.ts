import { isDeepStrictEqual } from 'node:util';
import { type BackupPlace, isSameLocation } from '@sluice/api';
import { backupVariables, bookVariables, variables } from '@sluice/contract';
import type { Container, PodSpec } from '../../children/pod-settings.ts';
import { ignoredHistoryOf } from '../backup/earlier-history.ts';
import { recoveryId } from '../backup/restore-source.ts';
import { targetParts } from '../backup/target.ts';
import { RECOVER_CONTAINER } from '../members/pods.ts';
import { HOSTNAME_LABEL } from '../members/spread.ts';
import type { Effective, EffectiveBook } from '../observed.ts';
import { backupPodLabels, leaseName } from '../spec/names.ts';
import { runsPreviousRelease } from '../spec/previous-release.ts';
import { bookResources } from '../spec/resources.ts';
import { variablesOf } from '../spec/settings.ts';
import { BOOK_FOLDER, containerSecurity, dataMount, podNameVariable } from './workload.ts';

/** Returns the init container that restores the first member's data directory, and what it needs from the pod. */
export function recoverParts({ book, claimHolder }: Effective, place: BackupPlace, image: string) {
  const { name, namespace: ownNamespace = '' } = book.metadata;
  const { orderBookName = '', namespace = ownNamespace, uid, toSequence, toTime, standby } = book.restoreFrom ?? {};
  const { env, volumes, volumeMounts } = targetParts(place, { name: orderBookName, namespace, uid });
  // The backup pod looks for a later history only in its own target. In any other, the restore has to.
  const isOwnName = orderBookName === name && namespace === ownNamespace;
  const checksHistory = isOwnName && !standby && !isDeepStrictEqual(place.target, book.spec.backup?.target);
  // In its own target, the backup pod then fences the original, unless the user has chosen a new history.
  const isBootstrap = book.transition === undefined && !standby && ignoredHistoryOf(book) === undefined;
  const replacesOriginal = isBootstrap && isOwnName && isSameLocation(place.target, book.spec.backup?.target);
  const settings = variablesOf({
    [variables.data]: BOOK_FOLDER,
    [backupVariables.recoveryId]: recoveryId(book),
    [backupVariables.recoveryResult]: '/dev/termination-log',
    [backupVariables.toSequence]: toSequence,
    [backupVariables.toTime]: toTime,
    [backupVariables.replaces]: replacedHistory(book),
    [backupVariables.ignoredHistory]: checksHistory && (ignoredHistoryOf(book) ?? 'none'),
    [backupVariables.requiresStop]: replacesOriginal && !runsPreviousRelease(book) && 'true',
    [bookVariables.lease]: standby && leaseName(name),
    [variables.podNamespace]: standby && ownNamespace,
  });
  const container: Container = {
    name: RECOVER_CONTAINER,
    image,
    imagePullPolicy: 'IfNotPresent',
    // A standby has a separate command, so that an image without that feature fails instead of starting unfenced.
    command: ['node', '/app/backup-program.js', standby ? 'standby' : 'recover'],
    env: [podNameVariable, ...settings, ...env],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: bookResources(book),
    securityContext: containerSecurity,
    volumeMounts: [dataMount, ...volumeMounts.map((mount) => ({ ...mount, readOnly: true }))],
  };
  return { container, volumes, affinity: claimHolder === undefined ? undefined : onNodeOf(claimHolder) };
}

/** A restore without a recovery target replaces its source, because the order book has never written a history. */
function replacedHistory({ transition }: EffectiveBook): string | undefined {
  if (transition?.type !== 'Restore') return undefined;
  const { folder, toSequence, toTime } = transition.source;
  return toSequence === undefined && toTime === undefined ? folder.split('/').at(-1) : transition.replaces;
}

function onNodeOf(book: string): PodSpec['affinity'] {
  const term = { topologyKey: HOSTNAME_LABEL, labelSelector: { matchLabels: backupPodLabels(book) } };
  return { podAffinity: { requiredDuringSchedulingIgnoredDuringExecution: [term] } };
}
