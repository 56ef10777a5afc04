/** The verdict on a resource that `status`, `fleet` and `report` share. It has no side effects. */
import { type CoreEvent, lastSeen } from '../inventory/events.ts';
import { imageTag } from '../inventory/image-tag.ts';
import { type Installation, operatorImage } from '../inventory/operator.ts';
import {
  desiredPods,
  isHibernated,
  isUnavailable,
  quorumFinding,
  readyPods,
  rejectedPodFinding,
} from './checks/availability.ts';
import { conditionFindings, conditionOf } from './checks/conditions.ts';
import { adviceFor } from './checks/next-steps.ts';
import { podFindings } from './checks/pods.ts';
import { riskFindings } from './checks/risks.ts';
import { operatorOutage, stalenessFinding } from './checks/staleness.ts';
import { isNew, startupReasons } from './checks/startup.ts';
import { type Details, detailsOf, type PodSummary, releaseStateOf, summarizePod, versionOf } from './details.ts';
import { advice, type Finding, isProblem, notice, problem, withFlags } from './finding.ts';
import type { Observed, Surroundings } from './observed.ts';

const MAX_WARNINGS = 5;
const schedulingReasons = ['Unschedulable', 'SchedulerError'];

export type State =
  | 'Ready'
  | 'Starting'
  | 'Progressing'
  | 'Hibernated'
  | 'Standby'
  | 'Demoted'
  | 'Expired'
  | 'Degraded'
  | 'Unavailable'
  | 'Unknown';

export interface Assessment {
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
  readonly version: string;
  readonly state: State;
  /** Problems before notices, and causes before their effects. */
  readonly findings: readonly Finding[];
  readonly details: Details;
  readonly pods: readonly PodSummary[];
  /** The resource's latest Warning events, which can explain a failure that has ended. */
  readonly warnings: readonly { readonly time: string; readonly reason: string; readonly message: string }[];
}

export function hasProblem({ findings }: Assessment): boolean {
  return findings.some(isProblem);
}

export function assess(input: Observed): Assessment {
  // Once its snapshot is stored, a Backup depends on neither the backup pod nor the operator.
  const isStored = input.resource.kind === 'Backup' && (input.resource.status?.phase ?? 'Pending') !== 'Pending';
  const observed = isStored ? { ...input, pods: [], operators: undefined } : input;
  const { resource, pods = [], events } = observed;
  const { namespace = '', name, uid } = resource.metadata;
  const explanation = explain(observed);
  const { causes, staleness, symptoms, notices } = explanation;
  const findings = arrange([...causes, staleness, ...symptoms, ...notices], namespace);
  const starting = isStarting(observed, findings);
  const ready = resource.kind === 'Backup' ? undefined : `${readyPods(observed)} of ${desiredPods(resource)}`;
  return {
    kind: resource.kind,
    namespace,
    name,
    version: versionOf(resource),
    state: starting ? 'Starting' : stateOf(observed, explanation),
    findings: starting ? [startingNotice, ...findings.filter((finding) => !isProblem(finding))] : findings,
    details: { readyPods: ready, release: releaseStateOf(resource), ...detailsOf(resource) },
    pods: pods.map((pod) => summarizePod(pod, resource)),
    warnings: latestWarnings(events.filter(({ involvedObject }) => involvedObject.uid === uid)),
  };
}

const startingNotice = notice('Starting', 'The resource was just created, and is not ready yet.');

/** Reports whether a new resource has no other problems than those of every start. */
function isStarting({ resource, nowMs }: Observed, findings: readonly Finding[]): boolean {
  const problems = findings.filter(isProblem);
  return (
    isNew(resource, nowMs) && problems.length > 0 && problems.every(({ reason }) => startupReasons.includes(reason))
  );
}

/** `events` must be sorted with the newest first. */
export function latestWarnings(events: readonly CoreEvent[]): Assessment['warnings'] {
  return events
    .slice(0, MAX_WARNINGS)
    .map((event) => ({ time: lastSeen(event), reason: event.reason ?? '', message: event.message ?? '' }));
}

interface Explanation {
  readonly causes: readonly Finding[];
  readonly staleness: Finding | undefined;
  /** Unavailability that no cause explains, such as pods that are still starting. */
  readonly symptoms: readonly Finding[];
  readonly notices: readonly Finding[];
}

function explain(observed: Observed): Explanation {
  const { resource, pods = [] } = observed;
  const conditions = conditionFindings(resource);
  const ofPods = podFindings(pods, observed);
  // Pods fail their probes when they have stopped for safety or lack a quorum, so that is the weakest explanation.
  const { probes = [], failures = [] } = Object.groupBy(ofPods, ({ reason }) =>
    reason === 'ProbeFailing' ? 'probes' : 'failures',
  );
  const hasFailedPod = failures.some(isProblem);
  // The operator reports a pod that waits for its volume as unschedulable, which is then only a symptom.
  const awaitsVolume = failures.some(({ reason }) => reason === 'WaitingForVolume');
  const { scheduling = [], podConditions = [] } = Object.groupBy(conditions.pod, ({ reason }) =>
    awaitsVolume && schedulingReasons.includes(reason) ? 'scheduling' : 'podConditions',
  );
  const unscheduled = scheduling.map(() => tooFewReady(resource, 'Not all pods have started.'));
  const outage = [
    ...conditions.root,
    ...failures.map((finding) => withRollback(observed, finding)),
    ...(hasFailedPod ? [] : podConditions),
    rejectedPodFinding(observed),
    quorumFinding(observed),
    ...probes,
  ].filter((finding) => finding !== undefined);
  const isDeleted = resource.metadata.deletionTimestamp !== undefined && resource.kind !== 'AppDeployment';
  return {
    causes: [...outage, ...conditions.feature, ...riskFindings(observed)],
    staleness: stalenessFinding(observed),
    symptoms: outage.some(isProblem) ? [] : [...conditions.symptom, ...unscheduled, ...unreportedOutage(observed)],
    notices: [
      // Do not advise waiting for a rollout whose pods fail.
      ...conditions.notice.filter(
        ({ reason }) => !hasFailedPod || !['RollingOut', 'WaitingForPods', 'StepInProgress'].includes(reason),
      ),
      ...(isDeleted ? [notice('Deleting', 'The resource is being deleted.')] : []),
    ],
  };
}

/** Offers a rollback if pods fail while an app has a stable revision to return to. */
function withRollback({ resource }: Observed, finding: Finding): Finding {
  if (resource.kind !== 'AppDeployment' || !isProblem(finding) || finding.reason.startsWith('Node')) return finding;
  const { currentRevision, stableRevision = currentRevision } = resource.status ?? {};
  if (stableRevision === currentRevision) return finding;
  const undo = `kubectl sluice rollout undo ${resource.metadata.name}`;
  return {
    ...finding,
    ...advice(`${finding.nextStep} If the new revision is at fault, roll back.`, ...finding.commands, undo),
  };
}

function unreportedOutage(observed: Observed): Finding[] {
  const { resource } = observed;
  if (conditionOf(resource, 'Ready')?.status !== 'True' || !isUnavailable(observed)) return [];
  return [tooFewReady(resource, 'No pod is ready.')];
}

function tooFewReady(resource: Observed['resource'], message: string): Finding {
  return problem('TooFewReady', message, adviceFor(resource, { type: 'Ready', reason: 'TooFewReady' }));
}

function stateOf(observed: Observed, { causes, staleness, symptoms }: Explanation): State {
  const { resource } = observed;
  if (!resource.status?.conditions?.length) return 'Unknown';
  if (isUnavailable(observed)) return 'Unavailable';
  if (causes.some(isProblem)) return 'Degraded';
  if (staleness !== undefined) return isProblem(staleness) ? 'Unknown' : 'Progressing';
  if (isHibernated(resource)) return 'Hibernated';
  const { reason } = conditionOf(resource, 'Ready') ?? {};
  if (reason === 'Standby' || reason === 'Demoted' || reason === 'Expired') return reason;
  const isChanging =
    conditionOf(resource, 'Reconciling')?.status === 'True' || resource.metadata.deletionTimestamp !== undefined;
  return isChanging || symptoms.length > 0 ? 'Progressing' : 'Ready';
}

function arrange(findings: readonly (Finding | undefined)[], namespace: string): Finding[] {
  return findings
    .filter((finding) => finding !== undefined)
    .toSorted((a, b) => Number(isProblem(b)) - Number(isProblem(a)))
    .map((finding) => withFlags(finding, ['-n', namespace]));
}

export function assessOperator(installation: Installation, surroundings: Surroundings): Assessment {
  const {
    deployment: { metadata, spec, status },
    pods,
    lease,
  } = installation;
  const { namespace = '', name } = metadata;
  const outage = operatorOutage(installation, surroundings.nowMs);
  const next =
    spec?.replicas === 0
      ? advice('Scale the operator up.', `kubectl scale deployment/${name} --replicas=2`)
      : advice(
          'Check the Deployment and its logs.',
          `kubectl describe deployment/${name}`,
          'kubectl sluice logs operator',
        );
  const causes = podFindings(pods, surroundings);
  const stateWhileUp = causes.some(isProblem) ? 'Degraded' : 'Ready';
  return {
    kind: 'Deployment',
    namespace,
    name,
    version: imageTag(operatorImage(installation)) ?? '',
    state: outage === undefined ? stateWhileUp : 'Unavailable',
    findings: arrange([...causes, outage === undefined ? undefined : problem('OperatorDown', outage, next)], namespace),
    details: {
      readyPods: `${status?.readyReplicas ?? 0} of ${spec?.replicas ?? 0}`,
      leader: outage === undefined ? lease?.spec?.holderIdentity : undefined,
    },
    pods: pods.map((pod) => summarizePod(pod)),
    warnings: [],
  };
}
