/** The facts that `status` shows below its findings. */

import type { RevisionStatus } from '@sluice/api';
import type { Pod } from '@sluice/runtime';
import { containersOf, isBackupChild, isServing } from '../inventory/pods.ts';
import type { SluiceResource } from '../inventory/resources.ts';

/** Values by their label. A fact that does not apply is undefined. */
export type Details = Readonly<Record<string, string | undefined>>;

export interface PodSummary {
  readonly name: string;
  readonly status: string;
  /** The role of an order book's pod, or the version of an app's pod. */
  readonly role: string | undefined;
  readonly restarts: number;
  readonly node: string | undefined;
  readonly created: string | undefined;
}

/** Returns the version, as `running → desired` during a rollout. */
export function versionOf(resource: SluiceResource): string {
  if (resource.kind === 'Backup') return '';
  const running = resource.status?.version;
  const desired = desiredVersion(resource) ?? '';
  return running === undefined || running === desired ? desired : `${running} → ${desired}`;
}

function desiredVersion(resource: Exclude<SluiceResource, { kind: 'Backup' }>): string | undefined {
  if (resource.kind === 'AppDeployment') return resource.spec.version;
  const { spec, status } = resource;
  return spec.channel === undefined ? spec.version : (status?.selectedVersion ?? status?.version);
}

const releaseStates: Readonly<Record<string, string>> = {
  WaitsForFleetUpgrade: 'waiting',
  Behind: 'behind',
  ReleaseUndone: 'halted',
};

/** Returns why a resource that has opted in to FleetUpgrades does not move, if there is a reason. */
export function releaseStateOf(resource: SluiceResource): string | undefined {
  if (resource.kind === 'Backup' || resource.spec.upgrade === undefined) return undefined;
  const { spec, status } = resource;
  if (spec.upgrade === 'Never') return 'pinned';
  if (spec.replicas === 0) return 'suspended';
  return releaseStates[status?.conditions?.find(({ type }) => type === 'UpToDate')?.reason ?? ''];
}

/** Revisions that differ only in their template or configuration have the same version, so their hashes are added. */
function describeTraffic(revisions: readonly RevisionStatus[]): string {
  const shares = revisions.map(({ hash, version, weight, serviceWeight }) => {
    const isAmbiguous = revisions.some((other) => other.hash !== hash && other.version === version);
    const service = serviceWeight === undefined ? '' : ` (${serviceWeight}% through the Service)`;
    return `${weight}% to ${version}${isAmbiguous ? ` (${hash})` : ''}${service}`;
  });
  return shares.join(', ');
}

function pauseOf({ spec }: { readonly spec: { readonly paused?: boolean } }): string | undefined {
  return spec.paused ? 'paused' : undefined;
}

export function detailsOf(resource: SluiceResource): Details {
  switch (resource.kind) {
    case 'AppDeployment': {
      const { revisions = [], drainingPods, openConnections = 0 } = resource.status ?? {};
      return {
        image: revisions[0]?.image ?? resource.spec.image,
        traffic: describeTraffic(revisions),
        draining: drainingPods ? `${drainingPods} pods with ${openConnections} open connections` : undefined,
      };
    }
    case 'SequenceCounter': {
      const { store, holder, counters } = resource.status ?? {};
      const reservedUpTo = counters?.map(({ name, highWater }) => `${name}=${highWater}`).join(', ');
      return { ordering: resource.spec.ordering, store, holder, reservedUpTo, rollouts: pauseOf(resource) };
    }
    case 'OrderBook': {
      const { leader, epoch, sequence, lag, tradesWaiting, backup, lastBackupTime, recovery } = resource.status ?? {};
      return {
        leader: leader && `${leader} (epoch ${epoch})`,
        rollouts: pauseOf(resource),
        sequence,
        replicationLag: lag,
        unpublishedTrades: tradesWaiting,
        lastSnapshot: lastBackupTime,
        recoveryWindow: backup && `${backup.firstTime} to ${backup.lastTime}`,
        restore: recovery?.phase,
        restoredTo: recovery?.sequence && `sequence ${recovery.sequence} (${recovery.time})`,
      };
    }
    case 'Backup': {
      const { phase, sequence, time, verified } = resource.status ?? {};
      return { orderBook: resource.spec.orderBookName, phase, sequence, time, verified: verified?.toString() };
    }
  }
}

export function summarizePod(pod: Pod, resource?: SluiceResource): PodSummary {
  const { name, creationTimestamp: created, labels } = pod.metadata;
  const member =
    resource?.kind === 'OrderBook' ? resource.status?.members?.find((one) => one.name === name) : undefined;
  const version = resource?.kind === 'AppDeployment' ? labels?.['app.kubernetes.io/version'] : undefined;
  const role = isBackupChild(pod) ? 'Backup' : (version ?? (isServing(pod) ? member?.role : undefined));
  const restarts = containersOf(pod).reduce((sum, { restartCount }) => sum + restartCount, 0);
  return { name, status: podStatus(pod), role, restarts, node: pod.spec?.nodeName, created };
}

function podStatus(pod: Pod): string {
  if (pod.metadata.deletionTimestamp !== undefined) return 'Terminating';
  if (isServing(pod)) return 'Ready';
  const { phase = 'Pending', reason } = pod.status ?? {};
  const waiting = containersOf(pod).find(({ state }) => state?.waiting !== undefined)?.state?.waiting;
  return reason ?? waiting?.reason ?? (phase === 'Running' ? 'NotReady' : phase);
}
