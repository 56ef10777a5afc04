/** The status of the Deployments and other workloads whose pods have an injected drain agent. */
import { drainAgent } from '@sluice/contract';
import {
  AGENT_LABEL,
  DRAIN_COMPLETE,
  DRAIN_NAME,
  type DrainReport,
  drainDeadlineMs,
  drainSettings,
  isInjected,
  parseDrainReport,
  SKIPPED_ANNOTATION,
  unhookedText,
  type Workload,
  workloadOf,
} from '@sluice/drain';
import { type KubeClient, Pod, rfc3339 } from '@sluice/runtime';
import { type ClientNames, clientsText, lookUpClients } from '../inventory/drain-clients.ts';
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
  const names = await lookUpClients(
    client,
    namespace,
    [...reports.values()].filter((one) => one !== undefined),
  );
  const groups = [...Map.groupBy(pods, (pod) => JSON.stringify(workloadOf(pod)))];
  const sorted = newestFirst(events?.items ?? []);
  const items = groups.map(([key, own]) => assessInjected(JSON.parse(key), own, reports, sorted, names));
  return { items, notChecked: reads.failures };
}

function isDraining(pod: Pod): boolean {
  return pod.metadata.deletionTimestamp !== undefined && isInjected(pod);
}

/** Reads the live counts through the API server's proxy. Undefined if the user may not use it or the agent does not respond. */
async function queryAgent(
  client: KubeClient,
  { metadata: { namespace, name, uid } }: Pod,
): Promise<DrainReport | undefined> {
  const path = `/api/v1/namespaces/${namespace}/pods/${name}:${drainAgent.livePort}/proxy/${uid}`;
  const body = await client.raw('GET', path, undefined, { timeoutMs: QUERY_MS }).catch(() => undefined);
  return parseDrainReport(JSON.stringify(body ?? null));
}

/** `events` must be sorted with the newest first. */
export function assessInjected(
  workload: Workload,
  pods: readonly Pod[],
  reports: ReadonlyMap<Pod, DrainReport | undefined>,
  events: readonly CoreEvent[],
  names?: ClientNames,
): Assessment {
  const drains = events.filter(({ metadata, involvedObject: { kind, name } }) => {
    return metadata.namespace === workload.namespace && kind === workload.kind && name === workload.name;
  });
  const findings = [
    ...skippedFindings(pods),
    ...agentFindings(pods),
    ...pods.filter(isDraining).map((pod) => drainFinding(pod, reports.get(pod), names)),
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

function agentFindings(pods: readonly Pod[]): Finding[] {
  const unhooked = pods.map(unhookedText).find((text) => text !== undefined);
  const installer = pods
    .flatMap(({ status }) => status?.initContainerStatuses ?? [])
    .find(({ name, state }) => name === DRAIN_NAME && /Image/.test(state?.waiting?.reason ?? ''));
  const remedy = advice('Correct the image, or add its pull secret to the pods or to their ServiceAccount.');
  return [
    ...(installer
      ? [problem('DrainImage', `The drain agent's image ${installer.image} cannot be pulled.`, remedy)]
      : []),
    ...(unhooked ? [notice('DrainLimited', unhooked)] : []),
  ];
}

function drainFinding(pod: Pod, report: DrainReport | undefined, names: ClientNames | undefined): Finding {
  const deadlineMs = drainDeadlineMs(pod);
  const connections =
    report === undefined ? 'its connections' : `${report.open} open connections (${report.idle} idle)`;
  const until = deadlineMs === undefined ? '' : `, until ${rfc3339(deadlineMs)} at the latest`;
  const message = `Pod ${pod.metadata.name} is waiting for ${connections}${until}.`;
  const [first] = report?.clients ?? [];
  if (report?.clients === undefined || first === undefined) return notice('Draining', message);
  const remedy = `If such a client never disconnects, annotate the pod template with ${drainSettings.portModes.key}: "${first.port}=Request", or with "${first.port}=Ignore" for a scraper or peer.`;
  return notice('Draining', `${message} It is held by ${clientsText(report.clients, names)}.`, advice(remedy));
}
