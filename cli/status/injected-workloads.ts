/** The status of the Deployments and other workloads whose pods have an injected drain agent. */
import { drainAgent } from '@sluice/contract';
import {
  AGENT_LABEL,
  DRAIN_COMPLETE,
  type DrainReport,
  drainDeadlineMs,
  isInjected,
  parseDrainReport,
  SKIPPED_ANNOTATION,
  type Workload,
  workloadOf,
} from '@sluice/drain';
import { type KubeClient, Pod, rfc3339 } from '@sluice/runtime';
import { CoreEvent, newestFirst } from '../inventory/events.ts';
import { OptionalReads } from '../inventory/optional-reads.ts';
import { type Assessment, latestWarnings } from './assess.ts';
import { summarizePod } from './details.ts';
import { advice, type Finding, isProblem, notice, problem } from './finding.ts';
import type { Assessments } from './read-assessments.ts';

const kindNames = {
  Deployment: /^deploy(ments?)?$/i,
  StatefulSet: /^(sts|statefulsets?)$/i,
  DaemonSet: /^(ds|daemonsets?)$/i,
  Rollout: /^(ro|rollouts?)$/i,
};
/** The maximum number of draining pods whose agents are queried. */
const MAX_QUERIES = 50;
const QUERY_MS = 2_000;

/** Returns the kind that an argument such as `deploy` or `sts` names, if it is one that can be injected. */
export function injectedKind(argument: string): string | undefined {
  return Object.entries(kindNames).find(([, names]) => names.test(argument))?.[0];
}

/** Assesses the injected workloads in `namespace` that match `kind` and `name`, if those are given. */
export async function readInjectedWorkloads(
  client: KubeClient,
  { namespace, kind, name }: Pick<Workload, 'namespace'> & { kind?: string | undefined; name?: string | undefined },
): Promise<Assessments> {
  const reads = new OptionalReads();
  const listed = await reads.attempt('pods', client.list(Pod, { namespace, labelSelector: AGENT_LABEL }));
  const pods = (listed?.items ?? []).filter((pod) => {
    const workload = workloadOf(pod);
    return workload.kind === (kind ?? workload.kind) && workload.name === (name ?? workload.name);
  });
  if (pods.length === 0) return { items: [], notChecked: reads.failures };
  const queries = pods
    .filter(isDraining)
    .slice(0, MAX_QUERIES)
    .map(async (pod) => [pod, await queryAgent(client, pod)] as const);
  const reports = new Map(await Promise.all(queries));
  const events = await reads.attempt(
    'events',
    client.list(CoreEvent, { namespace, fieldSelector: `reason=${DRAIN_COMPLETE}` }),
  );
  const groups = [...Map.groupBy(pods, (pod) => JSON.stringify(workloadOf(pod)))];
  const sorted = newestFirst(events?.items ?? []);
  const items = groups.map(([key, own]) => assessInjected(JSON.parse(key), own, reports, sorted));
  return { items, notChecked: reads.failures };
}

function isDraining(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp !== undefined && isInjected(pod);
}

/** Reads the live counts through the API server's proxy. Undefined if the user may not use it or the agent does not respond. */
async function queryAgent(
  client: KubeClient,
  { metadata: { namespace, name } }: Pod,
): Promise<DrainReport | undefined> {
  const path = `/api/v1/namespaces/${namespace}/pods/${name}:${drainAgent.livePort}/proxy/`;
  const body = await client.raw('GET', path, undefined, { timeoutMs: QUERY_MS }).catch(() => undefined);
  return parseDrainReport(JSON.stringify(body ?? null));
}

/** `events` must be sorted with the newest first. */
export function assessInjected(
  workload: Workload,
  pods: readonly Pod[],
  reports: ReadonlyMap<Pod, DrainReport | undefined>,
  events: readonly CoreEvent[],
): Assessment {
  const drains = events.filter(({ metadata, involvedObject: { kind, name } }) => {
    return metadata.namespace === workload.namespace && kind === workload.kind && name === workload.name;
  });
  const findings = [
    ...skippedFindings(pods),
    ...pods.filter(isDraining).map((pod) => drainFinding(pod, reports.get(pod))),
  ];
  const summaries = pods.map((pod) => summarizePod(pod));
  const isSettled = summaries.every(({ status }) => status === 'Ready');
  return {
    ...workload,
    version: '',
    state: findings.some(isProblem) ? 'Degraded' : isSettled ? 'Ready' : 'Progressing',
    findings,
    details: { lastDrain: drains[0]?.message },
    pods: summaries,
    warnings: latestWarnings(drains.filter(({ type }) => type === 'Warning')),
  };
}

function skippedFindings(pods: readonly Pod[]): Finding[] {
  const live = pods.filter(({ metadata }) => metadata.deletionTimestamp === undefined);
  const reasons = new Set(live.flatMap(({ metadata }) => metadata.annotations?.[SKIPPED_ANNOTATION] ?? []));
  return [...reasons].map((why) =>
    problem('DrainSkipped', `Pods were created without the drain agent. ${why}`, advice('Correct the pod template.')),
  );
}

function drainFinding(pod: Pod, report: DrainReport | undefined): Finding {
  const deadlineMs = drainDeadlineMs(pod);
  const connections =
    report === undefined ? 'its connections' : `${report.open} open connections (${report.idle} idle)`;
  const until = deadlineMs === undefined ? '' : `, until ${rfc3339(deadlineMs)} at the latest`;
  return notice('Draining', `Pod ${pod.metadata.name} is waiting for ${connections}${until}.`);
}
