import type { AppDeployment, AppDeploymentStatus, OrderBook, SequenceCounter } from '@sluice/api';
import { severedCount } from '@sluice/drain';
import type { SluiceResource } from '../inventory/resources.ts';
import { formatAge, formatDuration } from '../plugin/duration.ts';
import { badge, facts, groupDigits, percentBar, table } from './elements.ts';
import { type Content, html } from './html.ts';

/** Renders the part of a card that is specific to the kind of its resource. */
export function details(resource: SluiceResource, nowMs: number): Content {
  if (resource.kind === 'AppDeployment') return appDetails(resource, nowMs);
  if (resource.kind === 'OrderBook') return bookDetails(resource, nowMs);
  return resource.kind === 'SequenceCounter' && counterDetails(resource);
}

function appDetails({ spec, status = {} }: AppDeployment, nowMs: number): Content {
  const { lastRollout: rollout } = status;
  const isRollingOut = rollout !== undefined && rollout.completionTime === undefined && rollout.aborted === undefined;
  const ended = rollout?.connections;
  return [
    facts({
      Version: isRollingOut && rollout.from ? `${rollout.from} → ${rollout.to}` : status.version,
      'Ready pods': `${status.readyReplicas ?? 0} of ${spec.replicas}`,
      Strategy: spec.strategy.type,
      'Steps done': isRollingOut && rollout.steps ? `${rollout.stepsDone ?? 0} of ${rollout.steps}` : undefined,
      Connections: ended && connectionOutcomes(ended),
    }),
    revisionTable(status),
    drainTable(status, nowMs),
  ];
}

function connectionOutcomes(ended: NonNullable<AppDeploymentStatus['lastRollout']>['connections']): string {
  return [
    `${ended.drained} drained`,
    ended.closedByApp > 0 && `${ended.closedByApp} closed by the app`,
    `${severedCount(ended)} severed`,
    ended.unknown > 0 && `${ended.unknown} unknown`,
    ended.podsWithoutReport > 0 && `${ended.podsWithoutReport} pods without a report`,
  ]
    .filter(Boolean)
    .join(', ');
}

function revisionTable({ revisions = [], stableRevision, currentRevision }: AppDeploymentStatus): Content {
  const roleOf = (hash: string): Content => {
    if (hash === stableRevision) return badge('good', 'Stable');
    return hash === currentRevision ? badge('busy', 'New') : badge('idle', 'Old');
  };
  const rows = revisions.map(({ hash, version, readyReplicas, replicas, weight }) => {
    return [hash, roleOf(hash), version, `${readyReplicas} of ${replicas}`, percentBar(weight)];
  });
  return table('Revisions', ['Revision', 'Role', 'Version', 'Ready', 'Traffic'], rows);
}

function drainTable({ revisions = [] }: AppDeploymentStatus, nowMs: number): Content {
  // A pod has `connections` once it has terminated.
  const pods = revisions.flatMap(({ draining = [] }) => draining).filter((pod) => pod.connections === undefined);
  const rows = pods.map(({ pod, openConnections, idleConnections, deadlineTime }) => {
    const deadline = deadlineTime && `in ${formatDuration(Date.parse(deadlineTime) - nowMs)}`;
    return [pod, openConnections, idleConnections, deadline];
  });
  return table('Draining pods', ['Draining pod', 'Open connections', 'Idle', 'Deadline'], rows);
}

function bookDetails({ spec, status = {} }: OrderBook, nowMs: number): Content {
  const { members = [], backup, lastVerifiedRestoreTime: verified } = status;
  const rows = members.map(({ name, role, ready, lag, node, diskUsed }) => {
    const state = ready ? badge(role === 'Leader' ? 'good' : 'idle', role) : badge('bad', 'Not ready');
    return [name, state, groupDigits(lag), node, percentBar(diskUsed)];
  });
  const restorable = backup && {
    'Restorable range': html`<time>${backup.firstTime}</time> to <time>${backup.lastTime}</time>`,
    'Restorable sequences': `${groupDigits(backup.firstSequence)} to ${groupDigits(backup.lastSequence)}`,
    Gaps: backup.gaps ? badge('bad', `${backup.gaps} not restorable`) : undefined,
  };
  return [
    facts({
      Version: status.version,
      'Ready members': `${status.readyReplicas ?? 0} of ${spec.replicas}`,
      Sequence: groupDigits(status.sequence),
      'Unpublished trades': groupDigits(status.tradesWaiting),
      'Backup verified': verified && `${formatAge(verified, nowMs)} ago`,
    }),
    table('Members', ['Member', 'Role', 'Lag (commands)', 'Node', 'Volume used'], rows),
    facts(restorable ?? { Backups: spec.backup === undefined ? 'Not configured' : 'No snapshot yet' }),
  ];
}

function counterDetails({ spec, status = {} }: SequenceCounter): Content {
  const rows = (status.counters ?? []).map(({ name, holder, highWater, remaining }) => {
    const isUnlimited = spec.counters.some((one) => one.name === name && one.max === undefined);
    return [name, holder?.split('/')[0], groupDigits(highWater), isUnlimited ? 'Unlimited' : groupDigits(remaining)];
  });
  return [
    facts({
      Version: status.version,
      'Ready pods': `${status.readyReplicas ?? 0} of ${spec.replicas}`,
      Ordering: spec.ordering,
      Store: status.store,
    }),
    table('Counters', ['Counter', 'Lease holder', 'High-water mark', 'Remaining'], rows),
  ];
}
