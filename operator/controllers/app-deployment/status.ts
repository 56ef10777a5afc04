import type { AppDeployment, AppDeploymentStatus, RevisionStatus } from '@sluice/api';
import { GATE_OF_LABEL } from '@sluice/contract';
import { addCounts, addOutcomes, analyzeApp, noConnections } from '@sluice/drain';
import { type ConditionInput, setConditions } from '@sluice/runtime';
import { blocksReady, keptConditions } from '../children/exposure.ts';
import { selectorText } from '../children/labels.ts';
import { accepted } from '../framework/acceptance.ts';
import type { IdleState } from '../framework/idle.ts';
import { truncateMessage } from '../sanitize-text.ts';
import type { Model } from './assess.ts';
import type { Retirement } from './drain/terminating-pods.ts';
import { EXTRA_POD_LABEL, podSelector } from './names.ts';
import { isHidden } from './pods.ts';
import { completedRevisions } from './revisions/history.ts';
import type { Revision } from './revisions/revisions.ts';
import { requestOf } from './rollout/actions.ts';
import type { Allocation } from './rollout/allocation.ts';
import type { Progress } from './rollout/progress.ts';
import { hasStepsLeft, undoTargetOf } from './rollout/state.ts';

export interface StatusInput extends Model, Allocation {
  readonly app: AppDeployment;
  readonly nowMs: number;
  /**
   * The value of `status.currentRevision`. It differs from the revision that the spec describes while the rollout to
   * that revision is suspended.
   */
  readonly currentRevision: string | undefined;
  readonly progress: Progress;
  readonly drainLimited?: ConditionInput | undefined;
  /** Explains a drain that clients prolong. */
  readonly heldDrain?: string | undefined;
  readonly configFields?: Pick<AppDeploymentStatus, 'configMaps' | 'lastReload'>;
  /** Absent while the app is being deleted. */
  readonly idle?: IdleState;
}

export function statusOf(input: StatusInput): AppDeploymentStatus {
  const { app, all, current, retirement, rollout, currentRevision, exposure, nowMs } = input;
  const generation = app.metadata.generation ?? 0;
  const readyReplicas = sum(all, ({ ready }) => ready);
  const revisions = all.map((revision) => revisionStatus(input, revision)).filter((revision) => revision !== undefined);
  const known = revisions.flatMap(({ draining = [] }) => draining.map(({ openConnections = 0 }) => openConnections));
  const isComplete = rollout?.completionTime !== undefined && rollout.aborted === undefined && !rollout.withoutPods;
  const stable = isComplete || undoTargetOf(input) !== undefined ? currentRevision : input.stableHash;
  const aborted = rollout?.aborted === undefined ? undefined : currentRevision;
  const completed = completedRevisions(app.status, { stable, aborted });
  const handledRequest = requestOf(app);
  const ports =
    input.rejection === undefined && app.metadata.deletionTimestamp === undefined ? portModes(app) : app.status?.ports;
  const version = servingVersion(input);
  const next = conditions(input);
  const isObsolete = (type: string): boolean => transientTypes.includes(type) && !next.some((one) => one.type === type);
  const kept = keptConditions(app, exposure)?.filter(({ type }) => !isObsolete(type));
  return {
    observedGeneration: generation,
    conditions: setConditions(kept, next, generation, nowMs),
    replicas: sum(all, (revision) => revision.live),
    servingReplicas: input.measured.pods.filter((pod) => !isHidden(pod)).length,
    readyReplicas,
    updatedReplicas: current.live,
    availableReplicas: sum(all, ({ available }) => available),
    selector: scaleSelector(app),
    ...(version === undefined ? {} : { version }),
    ...(currentRevision === undefined ? {} : { currentRevision }),
    ...(stable === undefined ? {} : { stableRevision: stable }),
    ...(completed.length === 0 ? {} : { completedRevisions: completed }),
    ...(handledRequest === undefined ? {} : { handledRequest }),
    ...(ports?.length ? { ports } : {}),
    ...input.configFields,
    ...(exposure.claim === undefined ? {} : { exposed: exposure.claim }),
    ...(input.idle?.activity === undefined ? {} : { activity: input.idle.activity }),
    drainingPods: retirement.draining,
    openConnections: known.reduce(addCounts, 0),
    revisions,
    ...(rollout === undefined ? {} : { lastRollout: rollout }),
  };
}

function portModes({ spec }: AppDeployment): NonNullable<AppDeploymentStatus['ports']> {
  const { ports: decisions } = analyzeApp(spec);
  return spec.ports.flatMap(({ name, containerPort }) => {
    const decision = decisions.find(({ port }) => port === containerPort);
    return decision === undefined ? [] : [{ name, drainMode: decision.mode }];
  });
}

/** Returns the selector that autoscalers read. The pods of gates have the application's labels too. */
function scaleSelector({ metadata }: AppDeployment): string {
  return `${selectorText(podSelector(metadata.name))},!${EXTRA_POD_LABEL},!${GATE_OF_LABEL}`;
}

/**
 * Returns `status.version`, which pipelines wait for. It is set when a version serves alone with all its pods and has
 * passed its steps. After the rollout, it stays set while single pods are replaced. At zero replicas, it is the version that a
 * scale-up would roll out.
 */
function servingVersion(input: StatusInput): string | undefined {
  const { app, all, rollout, limits, awaitsAdoption, currentRevision } = input;
  const [only, ...more] = all.filter(({ live }) => live > 0);
  if (only === undefined && limits.desired === 0 && !awaitsAdoption) {
    const next = rollout?.aborted === undefined ? currentRevision : app.status?.stableRevision;
    return all.find(({ revision }) => revision === next)?.version;
  }
  if (only === undefined || more.length > 0 || awaitsAdoption) return undefined;
  const { completionTime, aborted } = rollout ?? {};
  if (completionTime !== undefined && app.status?.version === only.version) return only.version;
  const isUnapproved =
    only.revision !== app.status?.stableRevision && (aborted !== undefined || hasStepsLeft(rollout ?? {}));
  return !isUnapproved && only.available >= Math.max(1, limits.desired) ? only.version : undefined;
}

function sum<T>(items: readonly T[], count: (item: T) => number): number {
  return items.reduce((total, item) => total + count(item), 0);
}

/** Returns a revision's status entry. Undefined for an old revision with no pods and nothing left to count. */
function revisionStatus(input: StatusInput, revision: Revision): RevisionStatus | undefined {
  const { app, retirement, currentRevision } = input;
  const draining = retirement.entries.get(revision.revision) ?? [];
  const before = app.status?.revisions?.find(({ hash }) => hash === revision.revision)?.connections;
  const counted = retirement.counted.get(revision.revision);
  const isEmpty = revision.live === 0 && revision.requested === 0 && draining.length === 0;
  if (isEmpty && revision.revision !== currentRevision) return undefined;
  const connections = addOutcomes(before ?? noConnections, counted ?? noConnections);
  const { route = 0, service = 0 } = input.traffic.shares.get(revision.revision) ?? {};
  return {
    hash: revision.revision,
    version: revision.version,
    image: revision.image,
    weight: Math.round(route),
    ...(Math.round(service) === Math.round(route) ? {} : { serviceWeight: Math.round(service) }),
    replicas: revision.live,
    readyReplicas: revision.ready,
    ...(draining.length === 0 ? {} : { draining: [...draining] }),
    ...(before === undefined && counted === undefined ? {} : { connections }),
  };
}

function conditions(input: StatusInput): ConditionInput[] {
  const { rejection, exposure } = input;
  const state = progressing(input);
  const kstatusType = kstatusTypeOf(input, state);
  return [
    accepted(rejection),
    { type: 'Progressing', ...state },
    { type: 'Ready', ...readiness(input) },
    ...(exposure.condition === undefined ? [] : [exposure.condition]),
    ...(input.drainLimited === undefined ? [] : [input.drainLimited]),
    ...(input.idle === undefined ? [] : [input.idle.condition]),
    ...(kstatusType === undefined ? [] : [{ ...state, type: kstatusType, status: 'True' as const }]),
  ];
}

/** The conditions from which kstatus (Flux, `helm --wait`) reads a rollout. `Ready` stays True while old pods serve. */
const kstatusTypes: readonly string[] = ['Reconciling', 'Stalled'];
/** The conditions that are present only while they are true. */
const transientTypes: readonly string[] = [...kstatusTypes, 'DrainLimited'];

/**
 * Returns which kstatus condition is true, if any. As with a Deployment, terminating pods do not keep the app in
 * `Reconciling`, because a drain may take hours.
 */
function kstatusTypeOf(
  { progress, current, currentRevision, rollout }: StatusInput,
  { status }: Pick<ConditionInput, 'status'>,
): 'Reconciling' | 'Stalled' | undefined {
  if (status === 'False') return 'Stalled';
  if (progress.kind === 'complete' || progress.kind === 'draining') return undefined;
  const isRolledOut = currentRevision === current.revision && rollout?.completionTime !== undefined;
  return progress.kind === 'paused' && isRolledOut ? undefined : 'Reconciling';
}

function progressing(input: StatusInput): Omit<ConditionInput, 'type'> {
  const { progress, app, current, retirement, limits } = input;
  const { desired } = limits;
  const { version } = app.spec;
  switch (progress.kind) {
    case 'complete': {
      const message = input.rollout?.withoutPods
        ? `Version ${version} has no replicas. It is rolled out when the application is scaled up.`
        : `All pods run version ${version}.`;
      return { status: 'True', reason: 'RolloutComplete', message };
    }
    case 'draining': {
      const text = drainingText(retirement.pending, app.metadata.deletionTimestamp !== undefined);
      const message = withHeldDrain(text + shutdownText(retirement, input.nowMs), input);
      return { status: 'True', reason: 'Draining', message };
    }
    case 'rolling': {
      const text = readyText(progress, progress.wanted, `pods of version ${version}`);
      const isBlocked = progress.blocker !== undefined && current.podProblem === undefined;
      const message = isBlocked ? truncateMessage(`${text}. ${progress.blocker}`) : withPodProblem(text, [current]);
      return { status: 'True', reason: 'RollingOut', message: withHeldDrain(message, input) };
    }
    case 'step':
      return { status: 'True', reason: 'StepInProgress', message: `${progress.text}.` };
    case 'gate': {
      const { name, job, message } = progress.run;
      const text = `Version ${version} is waiting for gate ${name} (Job ${job}).`;
      return {
        status: 'True',
        reason: 'GateRunning',
        message: message === undefined ? text : truncateMessage(`${text} ${message}`),
      };
    }
    case 'aborted':
      return { status: 'False', reason: 'RolloutAborted', message: abortedText(input, progress.serves) };
    case 'waiting':
      return {
        status: 'True',
        reason: 'WaitingForPods',
        message: withPodProblem(readyText(current, desired, `pods of version ${version}`), [current]),
      };
    case 'paused':
      return { status: 'Unknown', reason: 'Paused', message: 'The rollout is paused.' };
    case 'held':
      return {
        status: 'False',
        reason: 'NotAccepted',
        message: `Version ${version} is not being rolled out because the spec was not accepted. See the Accepted condition.`,
      };
    case 'rejected':
      return { status: 'False', reason: 'ReplicaFailure', message: progress.why };
    case 'stalled':
      return { status: 'False', reason: 'ProgressDeadlineExceeded', message: progress.why };
  }
}

function abortedText({ rollout }: StatusInput, version: string | undefined): string {
  const { reason = '', message = '' } = rollout?.aborted ?? {};
  const serves = version === undefined ? '' : ` The stable version is ${version}.`;
  const remedy = version === rollout?.to ? 'Correct the configuration or the template' : 'Roll out another version';
  return truncateMessage(
    `The rollout of version ${rollout?.to} was aborted (${reason}): ${message}${serves} ${remedy}, or run "kubectl sluice rollout retry".`,
  );
}

/** Formats `2 of 3 pods are ready`, adding how many of those are not available yet, if any. */
function readyText({ ready, available }: Pick<Revision, 'ready' | 'available'>, desired: number, pods: string): string {
  const notYetAvailable = ready - available;
  return `${ready} of ${desired} ${pods} are ready${notYetAvailable === 0 ? '' : ` (${notYetAvailable} not yet available)`}`;
}

function drainingText(pending: number, isDeleted: boolean): string {
  const pods = `${pending} ${pending === 1 ? 'pod is' : 'pods are'} draining.`;
  return isDeleted ? pods : `All replicas are ready; ${pods}`;
}

function withHeldDrain(message: string, { heldDrain }: StatusInput): string {
  return heldDrain === undefined ? message : truncateMessage(`${message} ${heldDrain}`);
}

/** An application that handles SIGTERM usually exits within this time. */
const SHUTDOWN_MS = 3_000;

/** Returns the sentences that explain a pod which has drained and keeps running, or '' if there is none. */
function shutdownText({ entries }: Retirement, nowMs: number): string {
  const slow = [...entries.values()]
    .flat()
    .find(({ shutdownTime = '' }) => nowMs - Date.parse(shutdownTime) >= SHUTDOWN_MS);
  if (slow === undefined) return '';
  return ` Pod ${slow.pod} has drained, and its application has not exited on SIGTERM yet. It is killed after terminationGracePeriodSeconds. A process with PID 1 ignores SIGTERM unless it has a handler.`;
}

/** Adds a period to `text` and appends the first known problem that keeps a pod from serving, if any. */
function withPodProblem(text: string, revisions: readonly Revision[]): string {
  const podProblem = revisions.map((one) => one.podProblem).find((text) => text !== undefined);
  return podProblem === undefined ? `${text}.` : truncateMessage(`${text}. ${podProblem}`);
}

function readiness(input: StatusInput): Omit<ConditionInput, 'type'> {
  const { app, all, rejection, limits } = input;
  const { desired, maxUnavailable } = limits;
  const ready = sum(all, (one) => one.ready);
  const available = sum(all, (one) => one.available);
  const count = readyText({ ready, available }, desired, 'pods');
  if (app.metadata.deletionTimestamp !== undefined) {
    return {
      status: 'False',
      reason: 'Deleting',
      message: 'Waiting for the remaining pods to drain their connections.',
    };
  }
  if (rejection !== undefined) return { status: 'False', reason: 'NotAccepted', message: keptText(all, count) };
  if (available < desired - maxUnavailable || (available === 0 && desired > 0)) {
    return { status: 'False', reason: 'TooFewReady', message: withPodProblem(count, all) };
  }
  if (input.awaitsAdoption) {
    const message = `${count}. Service ${app.metadata.name} keeps routing to its previous pods until all new pods are available`;
    return { status: 'False', reason: 'ServiceNotAdopted', message: withPodProblem(message, all) };
  }
  const { condition } = input.exposure;
  if (condition !== undefined && blocksReady(condition, app.spec.expose)) {
    return { status: 'False', reason: 'NotExposed', message: `${count}. ${condition.message}` };
  }
  return { status: 'True', reason: 'AllRevisionsServed', message: `${count}.` };
}

/** Builds the message for a rejected spec, which lists the previously accepted versions that keep running. */
function keptText(all: readonly Revision[], count: string): string {
  const kept = all.filter(({ requested, live }) => requested > 0 || live > 0);
  if (kept.length === 0) return 'The spec was not accepted, and no pods are running.';
  const versions = [...new Set(kept.map(({ version }) => version))];
  const subject = versions.length === 1 ? `Version ${versions[0]} keeps` : `Versions ${versions.join(' and ')} keep`;
  return `The spec was not accepted. ${subject} running: ${count}.`;
}
