/**
 * Keeps a gateway's requests from failing when the last ready pod of a Service is evicted.
 * docs/development/decisions/0055-last-pod.md explains the design.
 */
import { type PlannedApply, type Pod, PodDisruptionBudget, Service, selectsLabels } from '@sluice/runtime';
import { isReady, readySinceMs } from '../../children/pod-ready.ts';
import type { Model } from '../assess.ts';
import type { ProlongDrains } from '../drain/stand-ins.ts';
import { CLUSTER_IP_ANNOTATIONS, LAST_POD_LABEL, revisionName } from '../names.ts';
import type { Observed } from '../observe.ts';
import { hasLostReadiness, type PatchPod, podState, revisionOfPod } from '../pods.ts';
import { isSplit } from '../rollout/steps.ts';
import { exposedServices } from './observed-route.ts';

export interface Protection {
  /** The planned children, with the settings that protect the last pods. */
  readonly apply: PlannedApply[];
  readonly effects: readonly (PatchPod | ProlongDrains)[];
  /** The time until the PodDisruptionBudget stops waiting for a blue-green delay. */
  readonly recheckMs: number | undefined;
}

/** A Service to which a gateway may send requests. */
interface Backend {
  readonly planned: PlannedApply;
  /** The running pods that it selects. */
  readonly selected: readonly Pod[];
  /** The selected pods that are ready and not being deleted. */
  readonly ready: readonly Pod[];
  /** The other pods to which a gateway may still have connections through the Service's cluster IP. */
  readonly former: readonly Pod[];
  readonly standIns: readonly Pod[];
}

const lastPodLabel = { [LAST_POD_LABEL]: 'true' };
const isLabeled = ({ metadata }: Pod): boolean => selectsLabels(lastPodLabel, metadata.labels);

/** Adds the protection of last pods to the planned Services and PodDisruptionBudget, without side effects. */
export function protectLastPods(
  observed: Observed,
  { all, limits }: Pick<Model, 'all' | 'limits'>,
  children: readonly PlannedApply[],
  nowMs: number,
): Protection {
  const { app } = observed;
  const standIns = all.flatMap((one) => one.standIns);
  // A route that the operator does not manage may also lead to the only pod of an app.
  const isWanted = app.spec.expose === undefined ? limits.desired === 1 : limits.desired > 0;
  const backends = isWanted ? children.flatMap((one) => backendOf(observed, one, standIns, nowMs) ?? []) : [];
  const exposed = backends.filter(({ planned }) => exposedServices(observed).includes(planned.object.metadata.name));

  const isDraining = (pod: Pod): boolean => podState(pod, nowMs, observed.lostNodes) === 'draining';
  const readyPods = backends.find(({ planned }) => planned.object.metadata.name === app.metadata.name)?.ready ?? [];
  // Without a gateway, the last pod's requests would go to the pods of the revision that it has replaced.
  const guarded = backends.filter((one) => exposed.includes(one) || hasReplacedRevision(one));
  const floors = guarded.map((one) => {
    // An only pod can be evicted once a gateway reaches it through the cluster IP, which the former pods postpone.
    const mustWait = one.ready.length === 1 && (one.former.some(isDraining) || nowMs < delayEndMs(observed, one));
    return one.ready.length > 1 || mustWait ? readyPods.length - one.ready.length + 1 : 0;
  });

  const floor = Math.max(0, ...floors);
  const isBudgetBehind = observed.disruptionBudgets.some(({ spec }) => Number(spec?.minAvailable) < floor);

  const unlabeled = exposed
    .flatMap((one) => (one.ready.length === 1 ? one.ready : one.standIns))
    .filter((pod) => !isLabeled(pod));
  const patch = { metadata: { labels: lastPodLabel } };
  return {
    apply: children.map((child) => {
      if (child.resource === PodDisruptionBudget) return budgetWithFloor(child, floor);
      const backend = backends.find(({ planned }) => planned === child);
      return backend === undefined ? child : protectedService(backend, isBudgetBehind);
    }),
    effects: [
      ...unlabeled.map((pod): PatchPod => ({ kind: 'PatchPod', pod, patch })),
      ...(standIns.length === 0 ? [] : [{ kind: 'ProlongDrains', pods: standIns } as const]),
    ],
    recheckMs: guarded.map((one) => delayEndMs(observed, one) - nowMs).find((ms) => ms > 0),
  };
}

function backendOf(
  observed: Observed,
  planned: PlannedApply,
  standIns: readonly Pod[],
  nowMs: number,
): Backend | undefined {
  const { app, pods, lostNodes } = observed;
  const { metadata, spec } = planned.object as Service;
  const isAppService = metadata.name === app.metadata.name;
  const mayBeRouted = isAppService || isSplit(app.spec) || exposedServices(observed).includes(metadata.name);
  if (planned.resource !== Service || !mayBeRouted) return undefined;

  const running = pods.filter((pod) => {
    const isOwn = isAppService || revisionName(app.metadata.name, revisionOfPod(pod)) === metadata.name;
    return isOwn && ['live', 'draining'].includes(podState(pod, nowMs, lostNodes));
  });
  const selected = running.filter((pod) => selectsLabels(spec?.selector ?? {}, pod.metadata.labels));
  const ready = selected.filter((pod) => isReady(pod) && podState(pod, nowMs) === 'live');
  return {
    planned,
    selected,
    ready,
    former: running.filter((pod) => !ready.includes(pod) && (isReady(pod) || hasLostReadiness(pod))),
    standIns: ready.length > 0 ? [] : selected.filter((pod) => standIns.includes(pod)),
  };
}

function hasReplacedRevision({ ready: [pod], former }: Backend): boolean {
  return pod !== undefined && former.some((one) => revisionOfPod(one) !== revisionOfPod(pod));
}

/** Returns the latest time at which the pods that a blue-green promotion took out of the Service have drained. */
function delayEndMs({ app }: Observed, { selected, ready: [pod], former }: Backend): number {
  if (pod === undefined || former.every((one) => selected.includes(one))) return 0;
  const { strategy, drain } = app.spec;
  return (readySinceMs(pod) ?? 0) + ((strategy.blueGreen?.scaleDownDelaySeconds ?? 0) + drain.deadlineSeconds) * 1000;
}

/**
 * Sends Traefik to the cluster IP while at most one pod serves, because kube-proxy falls back to a terminating pod
 * without the operator's help. For other gateways, publishes the stand-ins as the only endpoints.
 */
function protectedService(
  { planned, selected, ready, former, standIns }: Backend,
  isBudgetBehind: boolean,
): PlannedApply {
  const { metadata, spec, ...type } = planned.object as Service;
  const existing = planned.observed as Service | undefined;
  // A gateway reuses its connections to the cluster IP, so they must not lead to a pod that should get no requests.
  const isFallback = (pod: Pod): boolean => ready.length === 0 && isReady(pod) && selected.includes(pod);
  const isAlone = ready.length <= 1 && former.every(isFallback);
  const keys = CLUSTER_IP_ANNOTATIONS.filter((key) => {
    const value = existing?.metadata.annotations?.[key];
    if (value === undefined) return isAlone && existing?.spec?.clusterIP !== 'None';
    // Traefik stays with the cluster IP until the PodDisruptionBudget protects the pods instead.
    return value === 'true' && (isAlone || isBudgetBehind);
  });
  const annotations = { ...Object.fromEntries(keys.map((key) => [key, 'true'])), ...metadata.annotations };
  const isPinned = standIns.length > 0 && selected.every((pod) => isLabeled(pod) === standIns.includes(pod));
  const pin = { selector: { ...spec?.selector, ...lastPodLabel }, publishNotReadyAddresses: true };
  const object: Service = {
    ...type,
    metadata: { ...metadata, ...(keys.length > 0 && { annotations }) },
    spec: { ...spec, ...(isPinned && pin) },
  };
  return { ...planned, object };
}

function budgetWithFloor(planned: PlannedApply, floor: number): PlannedApply {
  const budget = planned.object as PodDisruptionBudget;
  const minAvailable = Math.max(Number(budget.spec?.minAvailable), floor);
  const object: PodDisruptionBudget = { ...budget, spec: { ...budget.spec, minAvailable } };
  return { ...planned, object };
}
