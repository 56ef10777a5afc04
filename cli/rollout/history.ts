import type { AppDeployment } from '@sluice/api';
import { formatTable } from '@sluice/kit/terminal-text';
import type { ReplicaSet } from '@sluice/runtime';
import { formatAge } from '../plugin/duration.ts';
import { APP_CONTAINER, hashOf, type RecordedSpec, recordedSpec } from './revisions.ts';

export interface HistoryEntry {
  readonly revision: string;
  readonly version: string | undefined;
  readonly image: string | undefined;
  /** `Completed` revisions were stable earlier. `Incomplete` ones were aborted or replaced during their rollout. */
  readonly state: 'Stable' | 'RollingOut' | 'Aborted' | 'Completed' | 'Incomplete';
  readonly replicas: number;
  readonly readyReplicas: number;
  readonly created: string | undefined;
  /** The fields that `rollout undo` would restore. */
  readonly spec: RecordedSpec | undefined;
}

/** Returns an app's revisions, oldest first. A rollback reuses a revision, which keeps its creation time. */
export function historyOf(app: AppDeployment, replicaSets: readonly ReplicaSet[]): HistoryEntry[] {
  const entries = replicaSets.map((replicaSet): HistoryEntry => {
    const spec = recordedSpec(replicaSet);
    const template = replicaSet.spec?.template;
    return {
      revision: hashOf(replicaSet),
      version: spec?.version ?? template?.metadata?.labels?.['app.kubernetes.io/version'],
      image: template?.spec?.containers.find(({ name }) => name === APP_CONTAINER)?.image,
      state: stateOf(app, hashOf(replicaSet)),
      replicas: replicaSet.spec?.replicas ?? 0,
      readyReplicas: replicaSet.status?.readyReplicas ?? 0,
      created: replicaSet.metadata.creationTimestamp,
      spec,
    };
  });
  return entries.sort((a, b) => Date.parse(a.created ?? '') - Date.parse(b.created ?? ''));
}

function stateOf({ status }: AppDeployment, revision: string): HistoryEntry['state'] {
  if (revision === status?.stableRevision) return 'Stable';
  if (revision === status?.currentRevision) return status.lastRollout?.aborted === undefined ? 'RollingOut' : 'Aborted';
  return status?.completedRevisions?.includes(revision) ? 'Completed' : 'Incomplete';
}

export function historyTable(entries: readonly HistoryEntry[], nowMs: number): string {
  if (entries.length === 0) return 'No revisions found.';
  const rows = entries.map(({ revision, version, state, replicas, readyReplicas, created, image }) => {
    return [revision, version, state, `${readyReplicas}/${replicas}`, formatAge(created, nowMs), image];
  });
  return formatTable(['REVISION', 'VERSION', 'STATE', 'READY', 'AGE', 'IMAGE'], rows);
}

/** Formats `status.history`, oldest first. */
export function rolloutsTable({ status }: AppDeployment): string {
  const rows = (status?.history ?? [])
    .toReversed()
    .map(({ startTime, version, cause, outcome, severedConnections, message }) => {
      return [startTime, version, cause, outcome, String(severedConnections), message?.split('\n')[0]];
    });
  return formatTable(['STARTED', 'VERSION', 'CAUSE', 'OUTCOME', 'SEVERED', 'MESSAGE'], rows);
}
