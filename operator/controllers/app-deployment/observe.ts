import type { AppDeployment } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import type { DrainReport, PollDrain } from '@sluice/drain';
import {
  ConfigMap,
  controllerOf,
  Deployment,
  HorizontalPodAutoscaler,
  isHandedTo,
  type KubeObject,
  Node,
  type ObjectKey,
  Pod,
  PodDisruptionBudget,
  type ReconcileContext,
  ReplicaSet,
  Service,
  ServiceAccount,
} from '@sluice/runtime';
import { type ObservedRoutes, observeRoutes } from '../children/routes.ts';
import { planSettings } from '../framework/failure-reporting.ts';
import { listLive } from '../framework/live-list.ts';
import { type PinnedConfig, pinConfig } from './config/pin-config.ts';
import type { Proxies } from './drain/proxies.ts';
import { observeRelease } from './fleet/observe-fleet.ts';
import type { AppFleetView, Release } from './fleet/select-release.ts';
import type { ObservedGates } from './gates/gate-pods.ts';
import { observeGates } from './gates/observe-gates.ts';
import { appLabels, appOfPod, podSelector } from './names.ts';
import { isLive, podState } from './pods.ts';
import { digestsOf, revisionFor, type SpecDigests } from './revisions/revision-hash.ts';
import type { Measurement, Result } from './rollout/analysis.ts';
import { type Measure, measureAll } from './rollout/prometheus.ts';
import type { PlatformSettings } from './template/pod-template.ts';

/** The observed state that a plan is computed from. */
export interface Observed extends ObservedRoutes, ObservedGates {
  /** The AppDeployment, with the spec that is in effect. It is an earlier one while `release` holds a version. */
  readonly app: AppDeployment;
  readonly release?: Release;
  readonly config: PinnedConfig;
  /** The existing snapshots of ConfigMaps. */
  readonly snapshots: readonly ConfigMap[];
  /** The Deployment that stands in for the app toward Reloader. */
  readonly reloadTarget?: Deployment | undefined;
  /** The digests of the spec fields that define a revision, which are used to find the spec's ReplicaSet. */
  readonly digests: SpecDigests;
  /** ReplicaSets of the app, in name order. */
  readonly replicaSets: readonly ReplicaSet[];
  /** Pods of the app in any state, in name order. */
  readonly pods: readonly Pod[];
  readonly services: readonly Service[];
  /** The Service with the app's name, if it is annotated for adoption and has not been adopted yet. */
  readonly serviceToAdopt?: Service | undefined;
  readonly autoscalers: readonly HorizontalPodAutoscaler[];
  readonly disruptionBudgets: readonly PodDisruptionBudget[];
  /** Live connection counts by pod name, for the draining pods that could be polled. */
  readonly live: ReadonlyMap<string, DrainReport>;
  /** The gateways that may be among the clients in `live`. */
  readonly proxies: Proxies;
  /** The unreachable nodes that run these pods. Empty if the operator may not read Nodes. */
  readonly lostNodes: ReadonlySet<string>;
  /** The drain agent's image for new revisions. */
  readonly drainImage: string;
  readonly platform?: PlatformSettings;
  /** Results of the analysis metrics during a canary or blue-green rollout. */
  readonly measured: ReadonlyMap<string, Measurement>;
  /** The result of `spec.activityQuery`, if it was due. */
  readonly activityResult?: Result | undefined;
}

/** Reads the cluster state from the caches, and the live connection counts from draining pods. */
export async function observe(
  ctx: ReconcileContext,
  written: AppDeployment,
  poll: PollDrain,
  measure: Measure,
  { drainImage, ...platform }: PlatformSettings & { readonly drainImage: string },
  nodes: boolean,
  fleet: AppFleetView | undefined,
): Promise<Omit<Observed, 'proxies'>> {
  const { name, namespace = '', uid = '' } = written.metadata;
  const labelled = ctx.cache.list(ReplicaSet, namespace, appLabels(name));
  const cached = partOf(written, {
    pods: cachedPods(ctx, { namespace, name }),
    // Include owned ReplicaSets even if their labels have been changed.
    replicaSets: [
      ...ctx.cache.ownedBy(ReplicaSet, uid),
      ...labelled.filter((replicaSet) => controllerOf(replicaSet)?.uid !== uid),
    ],
  });
  const { release, spec, configMaps } = await observeRelease(ctx, written, cached.replicaSets, fleet);
  const app = { ...written, spec };
  const services = ctx.cache.ownedBy(Service, uid);
  const config = pinConfig(app, configMaps);
  const digests = digestsOf(config.spec);
  // The cache may be stale, so read from the API server before finalizing the app or creating or deleting a Service.
  const mayBeStale = needsLiveRead(app, digests, cached, services);
  const { pods: listed, replicaSets } = mayBeStale ? await listRevisions(ctx, app) : cached;
  const pods = await withCounted(ctx, app, listed);
  const lostNodes = nodes ? unreachableNodes(ctx, pods) : new Set<string>();
  const draining = pods.filter((pod) => podState(pod, ctx.nowMs, lostNodes) === 'draining');
  const reports = await Promise.all(draining.map(async (pod) => [pod.metadata.name, await poll(pod)] as const));
  const revision = revisionFor(digests, replicaSets);
  return {
    app,
    release,
    config,
    snapshots: ctx.cache.ownedBy(ConfigMap, uid),
    reloadTarget: ctx.cache.ownedBy(Deployment, uid)[0],
    ...(await observeGates(ctx, app)),
    digests,
    pods,
    replicaSets,
    services,
    serviceToAdopt: await findServiceToAdopt(ctx, app, services),
    autoscalers: ctx.cache.ownedBy(HorizontalPodAutoscaler, uid),
    disruptionBudgets: ctx.cache.ownedBy(PodDisruptionBudget, uid),
    ...observeRoutes(ctx, app),
    live: new Map(reports.flatMap(([name, report]) => (report === undefined ? [] : [[name, report] as const]))),
    lostNodes,
    drainImage,
    platform: await withAccountSecrets(ctx, app, platform),
    measured: await measureAll(app, revision, app.status?.stableRevision, measure),
  };
}

/** Lists an app's pods from the cache, in name order. */
export function cachedPods({ cache }: ReconcileContext, { namespace, name }: ObjectKey): Pod[] {
  return podsOf(name, cache.list(Pod, namespace, podSelector(name)));
}

/** Returns the pods whose labels name the app, in name order. */
function podsOf(appName: string, pods: readonly Pod[]): Pod[] {
  const ours = pods.filter((pod) => appOfPod(pod)[0]?.name === appName);
  return ours.sort((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
}

/**
 * Adds the pull secrets of the pods' ServiceAccount to those of the catalog. Kubernetes copies them only to pods that
 * list no secrets, so the catalog's secrets would otherwise replace them.
 */
async function withAccountSecrets(
  { client, signal }: ReconcileContext,
  { metadata: { namespace = '' }, spec }: AppDeployment,
  platform: PlatformSettings,
): Promise<PlatformSettings> {
  const { imagePullSecrets: ofCatalog = [] } = platform;
  const pod = spec.template?.spec;
  if (ofCatalog.length === 0 || (pod?.imagePullSecrets?.length ?? 0) > 0) return platform;
  const name: unknown = pod?.serviceAccountName || pod?.serviceAccount || 'default';
  // The template is unvalidated. The API server rejects an invalid name when the ReplicaSet is applied.
  if (typeof name !== 'string' || !/^[a-z0-9][-a-z0-9.]{0,252}$/.test(name)) return platform;
  const account = await client.get(ServiceAccount, { namespace, name }, { signal });
  const names = [...(account?.imagePullSecrets ?? []), ...ofCatalog].flatMap((secret) => secret.name ?? []);
  return { ...platform, imagePullSecrets: [...new Set(names)].map((one) => ({ name: one })) };
}

/**
 * Fetches a Service that is annotated for adoption. It lacks the operator's labels, so it is not cached. No request is
 * made if the app already owns its Service or needs none.
 */
async function findServiceToAdopt(
  { client, signal }: ReconcileContext,
  app: AppDeployment,
  services: readonly Service[],
): Promise<Service | undefined> {
  const { name, namespace = '' } = app.metadata;
  if (app.spec.ports.length === 0 || services.some(({ metadata }) => metadata.name === name)) return undefined;
  const service = await client.get(Service, { namespace, name }, { signal });
  return service !== undefined && isHandedTo(app, service, planSettings.adoptAnnotation) ? service : undefined;
}

type Revisions = Pick<Observed, 'pods' | 'replicaSets'>;

/**
 * Selects the app's objects from all that carry its labels. Ownerless ReplicaSets, left by an app of the same name that
 * was deleted with `--cascade=orphan`, are included unless this app is being deleted. Adopting them requires an
 * annotation from a user who may write to them. Terminating and terminated pods are included regardless of their owner,
 * because nothing else would count and release them.
 */
function partOf({ metadata }: AppDeployment, { pods, replicaSets }: Revisions): Revisions {
  const isOurs = (replicaSet: ReplicaSet): boolean => {
    const owner = controllerOf(replicaSet);
    return owner === undefined ? metadata.deletionTimestamp === undefined : owner.uid === metadata.uid;
  };
  const foreign = new Set(replicaSets.filter((one) => !isOurs(one)).map((one) => one.metadata.uid));
  const isForeign = (pod: Pod): boolean => isLive(pod) && foreign.has(controllerOf(pod)?.uid);
  return { pods: pods.filter((pod) => !isForeign(pod)), replicaSets: replicaSets.filter(isOurs) };
}

/**
 * Whether the cached state must be confirmed by the API server. That is the case if a deleted app appears to have no
 * pods or ReplicaSets left, or if an old revision has a Service but no actual or requested pods, or such pods but no
 * Service.
 */
function needsLiveRead(
  { metadata }: AppDeployment,
  digests: SpecDigests,
  { pods, replicaSets }: Revisions,
  services: readonly Service[],
): boolean {
  if (metadata.deletionTimestamp !== undefined) return pods.length === 0 && replicaSets.length === 0;
  const revisionsIn = (objects: readonly KubeObject[]): Set<string> =>
    new Set(objects.flatMap(({ metadata: { labels } }) => labels?.[REVISION_LABEL] ?? []));
  const served = revisionsIn(services);
  const used = revisionsIn([...replicaSets.filter((replicaSet) => replicaSet.spec?.replicas !== 0), ...pods]);
  const different = [...served, ...used].filter((revision) => !(served.has(revision) && used.has(revision)));
  const wanted = revisionFor(digests, replicaSets);
  return different.some((revision) => revision !== wanted);
}

/** Lists the app's pods and ReplicaSets from the API server, bypassing the cache. */
export async function listRevisions(ctx: ReconcileContext, app: AppDeployment): Promise<Revisions> {
  const { namespace = '', name } = app.metadata;
  const [pods, replicaSets] = await Promise.all([
    listLive(ctx, Pod, namespace, podSelector(name)),
    listLive(ctx, ReplicaSet, namespace, appLabels(name)),
  ]);
  return partOf(app, { pods: podsOf(name, pods), replicaSets });
}

/**
 * Returns `pods`, refetching each pod that the status lists as draining but that is missing or still live in `pods`.
 * With a stale cache, such a pod's count would be finalized and the pod would later be counted again.
 */
async function withCounted(ctx: ReconcileContext, app: AppDeployment, pods: readonly Pod[]): Promise<readonly Pod[]> {
  const { client, signal } = ctx;
  const { namespace = '', name: appName } = app.metadata;
  const leaving = pods.filter((pod) => !isLive(pod));
  const leavingNames = new Set(leaving.map(({ metadata }) => metadata.name));
  const counted = app.status?.revisions?.flatMap(({ draining = [] }) => draining.map(({ pod }) => pod)) ?? [];
  const unconfirmed = counted.filter((name) => !leavingNames.has(name));
  if (unconfirmed.length === 0) return pods;
  const fetched = await Promise.all(unconfirmed.map((name) => client.get(Pod, { namespace, name }, { signal })));
  const others = pods.filter(({ metadata }) => !unconfirmed.includes(metadata.name));
  // Check the labels, because a user with write access to the status could have listed another app's pod.
  return podsOf(appName, [...others, ...fetched.filter((pod) => pod !== undefined)]);
}

/**
 * Returns the pods' nodes that are deleted or whose Ready condition is missing or Unknown. The node controller sets
 * Unknown when the kubelet has not reported for about 40 s.
 */
function unreachableNodes({ cache }: ReconcileContext, pods: readonly Pod[]): Set<string> {
  const names = new Set(pods.map(({ spec }) => spec?.nodeName).filter((name) => name !== undefined));
  const isReachable = (name: string): boolean => {
    const conditions = cache.get(Node, { namespace: '', name })?.status?.conditions;
    return conditions?.some(({ type, status }) => type === 'Ready' && status !== 'Unknown') ?? false;
  };
  return new Set([...names].filter((name) => !isReachable(name)));
}
