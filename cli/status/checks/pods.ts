/** Explains why pods do not serve. */
import type { KubeObject, Pod } from '@sluice/runtime';
import { containersOf, isServing, podCondition } from '../../inventory/pods.ts';
import { advice, type Finding, isProblem, notice, problem } from '../finding.ts';
import type { Surroundings } from '../observed.ts';
import { containerFinding, type PodEvidence, startFailure } from './containers.ts';
import { isNew, STARTUP_MS } from './startup.ts';

const MAX_NAMED_PODS = 3;

type Evidence = PodEvidence & Surroundings;

/** The first check that returns a finding explains a pod. */
const checks: readonly ((evidence: Evidence) => Finding | undefined)[] = [
  evicted,
  nodeUnreachable,
  claimMissing,
  volumePending,
  awaitsVolume,
  unschedulable,
  containerFails,
  setupFails,
  probeFails,
];

/** Returns one finding for each distinct cause, which names the pods that share it. */
export function podFindings(pods: readonly Pod[], surroundings: Surroundings): Finding[] {
  const explained = pods.flatMap((pod) => {
    const finding = explainPod(pod, surroundings);
    return finding === undefined ? [] : [{ name: pod.metadata.name, finding }];
  });
  const groups = Map.groupBy(explained, ({ name, finding }) => {
    return `${finding.severity} ${finding.message.replaceAll(name, '').replace(/restarts: \d+|\d+(\.\d+){3}/g, '')}`;
  });
  return [...groups.values()].flatMap(([first, ...others]) => {
    if (first === undefined || others.length === 0) return first?.finding ?? [];
    const names = others.slice(0, MAX_NAMED_PODS).map(({ name }) => name);
    const more = others.length > names.length ? ` and ${others.length - names.length} more` : '';
    return { ...first.finding, message: `${first.finding.message}\nAlso affected: ${names.join(', ')}${more}.` };
  });
}

function explainPod(pod: Pod, surroundings: Surroundings): Finding | undefined {
  const evidence = { ...surroundings, pod, warning: (pattern: RegExp) => warningOf(surroundings, pod, pattern) };
  // The containers of a terminating pod are expected to exit and to fail their probes.
  const applicable = pod.metadata.deletionTimestamp === undefined ? checks : [nodeUnreachable];
  return applicable.map((check) => check(evidence)).find((finding) => finding !== undefined);
}

/** Matches by UID, because the pods of a StatefulSet reuse the names of their predecessors. */
function warningOf({ events }: Surroundings, { metadata }: KubeObject, pattern: RegExp): string | undefined {
  return events.find(({ involvedObject, reason, message }) => {
    return involvedObject.uid === metadata.uid && pattern.test(`${reason}: ${message}`);
  })?.message;
}

/** A failed pod is kept after it has been replaced, so it is not a problem by itself. */
function evicted({ pod: { metadata, status } }: Evidence): Finding | undefined {
  if (status?.phase !== 'Failed') return undefined;
  return notice(status.reason ?? 'PodFailed', `Pod ${metadata.name} was terminated. ${status.message ?? ''}`.trim());
}

function nodeUnreachable({ pod, nodes }: Evidence): Finding | undefined {
  const name = pod.spec?.nodeName;
  if (name === undefined || isServing(pod)) return undefined;
  const node = nodes.find(({ metadata }) => metadata.name === name);
  const condition = node?.status?.conditions?.find(({ type }) => type === 'Ready');
  if (condition === undefined ? !isMarkedByNodeController(pod) : condition.status === 'True') return undefined;
  const [reason, state] =
    condition?.status === 'False' ? ['NodeNotReady', 'not ready'] : ['NodeUnreachable', 'unreachable'];
  const verdict = condition === undefined ? `appears to be ${state}.` : `is ${state}: ${condition.message}`;
  return problem(
    reason,
    `Node ${name} of pod ${pod.metadata.name} ${verdict}`,
    advice(
      'Restore the node. If it is permanently lost, delete the Node object so that its pods are replaced.',
      `kubectl describe node ${name}`,
    ),
  );
}

/**
 * Detects a lost node without permission to read nodes. The node controller then sets only the pod's Ready condition,
 * whereas a kubelet would also report an unready container or readiness gate.
 */
function isMarkedByNodeController(pod: Pod): boolean {
  const ready = podCondition(pod, 'Ready');
  const areContainersReady = podCondition(pod, 'ContainersReady')?.status === 'True';
  return areContainersReady && ready?.status === 'False' && ready.reason !== 'ReadinessGatesNotReady';
}

function claimMissing({ pod, claims }: Evidence): Finding | undefined {
  const scheduling = podCondition(pod, 'PodScheduled')?.message ?? '';
  const claim = /persistentvolumeclaim "([^"]+)" not found/.exec(scheduling)?.[1];
  // The scheduler can see a pod before it sees the claim that was created with it.
  if (claim === undefined || claims.some(({ metadata }) => metadata.name === claim)) return undefined;
  return problem(
    'ClaimMissing',
    `Pod ${pod.metadata.name} needs PersistentVolumeClaim ${claim}, which does not exist.`,
    advice('Create the claim, or correct its name in the spec.', 'kubectl get pvc'),
  );
}

function volumePending(evidence: Evidence): Finding | undefined {
  const { pod, claims, nowMs } = evidence;
  const names = pod.spec?.volumes?.map((volume) => volume.persistentVolumeClaim?.claimName) ?? [];
  const claim = claims.find(({ metadata, status }) => names.includes(metadata.name) && status?.phase === 'Pending');
  if (claim === undefined) return undefined;
  const { name, creationTimestamp = '' } = claim.metadata;
  const scheduling = podCondition(pod, 'PodScheduled')?.message;
  const failure = warningOf(evidence, claim, /^Provisioning/);
  // A claim that waits for its first consumer is also pending if the pod is unschedulable for another reason.
  const isCause =
    scheduling === undefined ? nowMs - Date.parse(creationTimestamp) > STARTUP_MS : /volume/i.test(scheduling);
  if (failure === undefined && (!isCause || isNew(claim, nowMs))) return undefined;
  const cause = failure ?? scheduling ?? 'no volume has been provisioned.';
  return problem(
    'VolumePending',
    `PersistentVolumeClaim ${name} (StorageClass: ${claim.spec?.storageClassName || 'none'}) of pod ${pod.metadata.name} is not bound: ${cause}`,
    advice('Check that the StorageClass exists and that its provisioner is running.', `kubectl describe pvc ${name}`),
  );
}

/** The scheduler rejects a new pod until it has seen that its claims are bound. */
function awaitsVolume({ pod, nowMs }: Evidence): Finding | undefined {
  const scheduling = podCondition(pod, 'PodScheduled')?.message ?? '';
  if (!isNew(pod, nowMs) || !/PersistentVolumeClaim|VolumeBinding/i.test(scheduling)) return undefined;
  return notice('WaitingForVolume', `Pod ${pod.metadata.name} is waiting for its volume.`);
}

function unschedulable({ pod }: Evidence): Finding | undefined {
  const scheduled = podCondition(pod, 'PodScheduled');
  if (scheduled?.status !== 'False') return undefined;
  return problem(
    'Unschedulable',
    `Pod ${pod.metadata.name} cannot be scheduled: ${scheduled.message ?? scheduled.reason}`,
    advice('Add or uncordon nodes, or relax the resource requests and placement rules in the spec.'),
  );
}

function containerFails(evidence: Evidence): Finding | undefined {
  const findings = containersOf(evidence.pod).flatMap((container) => containerFinding(evidence, container) ?? []);
  return findings.find(isProblem) ?? (isServing(evidence.pod) ? findings[0] : undefined);
}

function setupFails({ pod, warning }: Evidence): Finding | undefined {
  // Once a container has started, events about volumes and the sandbox are out of date.
  if (pod.status?.phase !== 'Pending' || containersOf(pod).some(({ state }) => state?.waiting === undefined))
    return undefined;
  for (const reason of ['FailedAttachVolume', 'FailedMount', 'FailedCreatePodSandBox']) {
    const message = warning(new RegExp(`^${reason}:`));
    if (message !== undefined) return startFailure(pod, reason, `Pod ${pod.metadata.name} cannot start: ${message}`);
  }
  return undefined;
}

function probeFails({ pod, warning, nowMs }: Evidence): Finding | undefined {
  const container = containersOf(pod).find(({ ready, state }) => {
    return !ready && nowMs - Date.parse(state?.running?.startedAt ?? '') > STARTUP_MS;
  });
  const failure = container && warning(/^Unhealthy:/);
  // An init container, such as the one that restores a backup, is not ready for as long as it runs.
  if (container === undefined || (failure === undefined && pod.status?.phase !== 'Running')) return undefined;
  const { namespace = '', name } = pod.metadata;
  const finding = problem(
    'ProbeFailing',
    `Container ${container.name} of pod ${name} is running but not ready${failure ? `: ${failure}` : '.'}`,
    advice('Check in its log what the container is waiting for.', `kubectl logs ${name} -c ${container.name}`),
  );
  return { ...finding, log: { namespace, pod: name, container: container.name, previous: false } };
}
