import { controllerOf, type Pod, type ReplicaSet } from '@sluice/runtime';
import { isReady } from '../../children/pod-ready.ts';
import { standInsOf } from '../drain/stand-ins.ts';
import { APP_CONTAINER, VERSION_ANNOTATION } from '../names.ts';
import type { Observed } from '../observe.ts';
import { isAvailable, isLive, isPrepared, podState, revisionOfPod } from '../pods.ts';
import { appPorts, type Shared, sharedBy } from '../resources/shared-settings.ts';
import { podProblemOf } from '../rollout/pod-problems.ts';
import type { RevisionSize } from '../rollout/replica-counts.ts';
import type { AppPort } from '../traffic/service-ports.ts';
import { codeHash, recordedCodeHash } from './code-hash.ts';
import { revisionOfSet } from './revision-hash.ts';

/** The observed state of one revision of an AppDeployment: its ReplicaSet, settings and pod counts. */
export interface Revision extends RevisionSize {
  /** The revision's ReplicaSet. Undefined if it has not been created yet, or was deleted while its pods drain. */
  readonly replicaSet: ReplicaSet | undefined;
  readonly version: string;
  readonly image: string;
  /** Whether the revision differs from the spec at most in its configuration. See `codeHash`. */
  readonly hasSpecCode: boolean;
  /**
   * This revision's settings for the Service, PodDisruptionBudget and autoscaler that all revisions share, if known.
   */
  readonly shared: Shared | undefined;
  /** The ports of the revision's pods. Empty if they are unknown. */
  readonly ports: readonly AppPort[];
  /** The pods that are not being deleted. */
  readonly livePods: readonly Pod[];
  /** The draining pods that keep serving until their replacement is ready. */
  readonly standIns: readonly Pod[];
  /** The number of pods that can take requests: the ready ones, or else the stand-ins. */
  readonly serving: number;
  /** The number of pods in any state. */
  readonly pods: number;
  /** The number of live pods whose containers are ready, regardless of readiness gates. */
  readonly prepared: number;
  /** The number of pods whose containers may still be running, including draining pods. */
  readonly running: number;
  /** A persistent problem that keeps one of the revision's pods from serving, if any. */
  readonly podProblem: string | undefined;
  /** Why its missing pods cannot be created, such as a quota, a LimitRange or an admission webhook. */
  readonly replicaFailure: string | undefined;
}

/** Returns the current revision, which may have no ReplicaSet yet, and the other revisions in order of creation. */
export function revisionsOf(
  observed: Observed,
  hash: string,
  nowMs: number,
): { current: Revision; others: Revision[] } {
  const sets = new Map(observed.replicaSets.map((replicaSet) => [revisionOfSet(replicaSet), replicaSet]));
  const known = new Set([...sets.keys(), ...observed.pods.map(revisionOfPod)]);
  const current = { ...revisionFrom(observed, hash, sets.get(hash), nowMs), hasSpecCode: true };
  const others = [...known]
    .filter((revision) => revision !== hash)
    .map((revision) => revisionFrom(observed, revision, sets.get(revision), nowMs))
    .map((state) => ({ ...state, hasSpecCode: hasCodeOf(observed.app.spec, state) }));
  return { current, others: others.sort((a, b) => a.createdMs - b.createdMs) };
}

type RevisionState = Omit<Revision, 'hasSpecCode'>;

/** A very large template is not recorded, in which case the version and the image decide. */
function hasCodeOf(spec: Observed['app']['spec'], { version, image, replicaSet }: RevisionState): boolean {
  if (replicaSet === undefined || version !== spec.version || image !== spec.image) return false;
  const recorded = recordedCodeHash(replicaSet);
  return recorded === undefined || recorded === codeHash(spec);
}

function revisionFrom(
  observed: Observed,
  revision: string,
  replicaSet: ReplicaSet | undefined,
  nowMs: number,
): RevisionState {
  const { app, pods, lostNodes } = observed;
  const own = pods.filter((pod) => revisionOfPod(pod) === revision);
  const live = own.filter(isLive);
  const created = replicaSet?.metadata.creationTimestamp;
  const spec = replicaSet?.spec?.template?.spec ?? own[0]?.spec;
  const versionLabel = own[0]?.metadata.labels?.['app.kubernetes.io/version'];
  const shared = sharedBy(replicaSet);
  const requested = replicaSet?.spec?.replicas ?? 0;
  const ready = live.filter(isReady).length;
  const failure = replicaSet?.status?.conditions?.find((one) => one.type === 'ReplicaFailure' && one.status === 'True');
  const standIns = requested === 0 ? [] : standInsOf(observed, revision, nowMs);
  return {
    revision,
    replicaSet,
    shared,
    ports: appPorts(shared?.ports ?? []),
    version: replicaSet?.metadata.annotations?.[VERSION_ANNOTATION] ?? versionLabel ?? app.spec.version,
    image: spec?.containers.find((container) => container.name === APP_CONTAINER)?.image ?? app.spec.image,
    requested,
    livePods: live,
    live: live.length,
    ready,
    standIns,
    serving: ready + standIns.length,
    available: live.filter((pod) => isAvailable(pod, app.spec, nowMs)).length,
    prepared: live.filter(isPrepared).length,
    pods: own.length,
    running: own.filter((pod) => podState(pod, nowMs, lostNodes) !== 'ended').length,
    podProblem: live.map((pod) => (isReady(pod) ? undefined : podProblemOf(pod))).find((text) => text !== undefined),
    replicaFailure: live.length < requested ? failure?.message : undefined,
    createdMs: created === undefined ? nowMs : Date.parse(created),
  };
}

/** Returns the last accepted revision: the one named `hash`, or else the revision with the most ready pods. */
export function acceptedRevision(revisions: readonly Revision[], hash: string | undefined): Revision | undefined {
  const existing = revisions.filter(({ replicaSet }) => replicaSet !== undefined);
  const used = existing.filter(isServed);
  return existing.find(({ revision }) => revision === hash) ?? used.toSorted(byService).at(0);
}

/** Returns the version of the revision with the most ready pods. Undefined if no pod is ready. */
export function servedVersion(revisions: readonly Revision[]): string | undefined {
  const [most] = revisions.filter(({ ready }) => ready > 0).toSorted(byService);
  return most?.version;
}

function byService(a: Revision, b: Revision): number {
  return b.ready - a.ready || b.requested - a.requested || a.createdMs - b.createdMs;
}

/** Returns the number of pods that count toward a step. Hidden pods cannot become ready, so their containers decide. */
export function podsUp({ prepared, available }: Revision, isHidden: boolean): number {
  return isHidden ? prepared : available;
}

/** Whether the revision has pods or its ReplicaSet requests any. */
export function isServed({ requested, pods }: Revision): boolean {
  return requested > 0 || pods > 0;
}

/** Whether a revision with ports has pods or requests any. An app that became a worker keeps its Service until then. */
export function hasPodsWithPorts(revisions: readonly Revision[]): boolean {
  return revisions.some(({ ports, running, requested }) => ports.length > 0 && (running > 0 || requested > 0));
}

/** Whether the ReplicaSet was orphaned by an earlier app with the same name. It is adopted regardless of its size. */
export function isOrphan({ replicaSet }: Revision): boolean {
  return replicaSet !== undefined && controllerOf(replicaSet) === undefined;
}
