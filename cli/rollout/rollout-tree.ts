import { type AppDeployment, type AppDeploymentStatus, type GateStatus, selectedVersionOf } from '@sluice/api';
import {
  type ClientNames,
  clientsText,
  heldDrainRemedy,
  heldDrains,
  splitAtHeldDrain,
} from '../inventory/drain-clients.ts';
import { formatDuration } from '../plugin/duration.ts';
import { rolloutState } from './rollout-line.ts';

type Revision = NonNullable<AppDeploymentStatus['revisions']>[number];
type Draining = NonNullable<Revision['draining']>[number];

/** Renders an app's revisions and their draining pods as a human-readable tree. */
export function rolloutTree({ metadata, spec, status }: AppDeployment, nowMs: number, names?: ClientNames): string[] {
  const held = heldDrains(status).map(({ pod, clients = [] }) => `${pod} is held by ${clientsText(clients, names)}.`);
  const progress = splitAtHeldDrain(status).before || 'not yet reconciled by the operator';
  const revisions = status?.revisions ?? [];
  return [
    `${metadata.name} ${selectedVersionOf({ spec, status })} (${spec.strategy.type}): ${progress}`,
    ...(status?.lastRollout?.gates ?? []).flatMap(gateLines),
    ...revisions.flatMap((revision, index) => {
      const isLast = index === revisions.length - 1;
      const pods = (revision.draining ?? []).filter(({ connections }) => connections === undefined);
      const own = `${isLast ? '└─' : '├─'} ${revisionText(revision, status)}`;
      const below = pods.map((pod, at) => {
        return `${isLast ? '  ' : '│ '} ${at === pods.length - 1 ? '└─' : '├─'} ${drainText(pod, nowMs)}`;
      });
      return [own, ...below];
    }),
    ...(held.length === 0 ? [] : [...held, heldDrainRemedy(status)]),
  ];
}

const HEARTBEAT_MS = 30_000;

/**
 * Returns a function that renders a rollout for a pipe: first the whole tree, and then only the lines that are new.
 * Connection counts and deadlines change constantly, so they appear only in one summary line every 30 seconds.
 */
export function rolloutLog(names?: ClientNames): (app: AppDeployment, nowMs: number) => string[] {
  const keyOf = (line: string): string => line.replace(/^[├└│─ ]+/, '').replace(/( {2}draining): .*/, '$1');
  let shown: ReadonlySet<string> = new Set();
  let printedMs = 0;
  return (app, nowMs) => {
    const tree = rolloutTree(app, nowMs, names);
    const lines = tree.filter((line) => !shown.has(keyOf(line)));
    if (lines.length === 0 && nowMs - printedMs >= HEARTBEAT_MS) lines.push(rolloutState(app, undefined, nowMs).line);
    if (lines.length > 0) printedMs = nowMs;
    shown = new Set(tree.map(keyOf));
    return lines;
  };
}

function gateLines({ name, job, phase, log }: GateStatus): string[] {
  return [`├─ gate ${name}: ${phase} (Job ${job})`, ...(log?.split('\n') ?? []).map((line) => `│    ${line}`)];
}

function revisionText(
  { hash, version, replicas, readyReplicas, weight, serviceWeight }: Revision,
  status: AppDeployment['status'],
): string {
  const role = hash === status?.stableRevision ? 'stable' : hash === status?.currentRevision ? 'new' : 'old';
  const service = serviceWeight === undefined ? '' : ` (${serviceWeight}% through the Service)`;
  return `${version.padEnd(10)} ${hash}  ${role.padEnd(6)}  ${readyReplicas} of ${replicas} pods ready, ${weight}% of the traffic${service}`;
}

function drainText(draining: Draining, nowMs: number): string {
  const { pod, openConnections, idleConnections = 0, deadlineTime, shutdownTime } = draining;
  if (shutdownTime !== undefined)
    return `${pod}  shutting down: SIGTERM ${formatDuration(nowMs - Date.parse(shutdownTime))} ago, ${openConnections ?? 0} open connections`;
  const open = openConnections === undefined ? 'connections not counted yet' : `${openConnections} open connections`;
  const idle = idleConnections === 0 ? '' : ` (${idleConnections} idle)`;
  const left = deadlineTime === undefined ? '' : `, deadline in ${formatDuration(Date.parse(deadlineTime) - nowMs)}`;
  return `${pod}  draining: ${open}${idle}${left}`;
}
