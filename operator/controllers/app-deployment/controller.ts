import { AppDeployment, type AppDeploymentStatus, type ImageCatalog } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import { type PollDrain, pollDrain, prolongDrain, releasePort, shortenDrain } from '@sluice/drain';
import {
  ConfigMap,
  type Controller,
  controller,
  Deployment,
  executePlan,
  HorizontalPodAutoscaler,
  Job,
  KubeApiError,
  keyOf,
  Node,
  type ObjectKey,
  type PlannedDelete,
  Pod,
  PodDisruptionBudget,
  type ReconcileContext,
  ReplicaSet,
  type Result,
  requeueAfter,
  rfc3339,
  Service,
} from '@sluice/runtime';
import { ourChildren } from '../children/labels.ts';
import type { WorkloadOptions } from '../children/platform.ts';
import { watchingRoutes } from '../children/routes.ts';
import { planSettings } from '../framework/failure-reporting.ts';
import { isOrphaning } from '../framework/orphaning.ts';
import { emptyPlan, type Kind, reconcileKind } from '../framework/reconcile-kind.ts';
import { releaseOversized } from '../framework/release-oversized.ts';
import { proxyObserver } from './drain/observe-proxies.ts';
import { createAppFleet } from './fleet/observe-fleet.ts';
import { withReleaseStatus } from './fleet/release-status.ts';
import { appOfPod, POD_FINALIZER, SERVING_CONDITION } from './names.ts';
import { cachedPods, listRevisions, type Observed, observe } from './observe.ts';
import { activityObserver } from './observe-activity.ts';
import { type AdmitClients, type AppEffect, POLL_MS, plan, type ReleasePods } from './plan.ts';
import { holdsReport, podState } from './pods.ts';
import { type Measure, noPrometheus } from './rollout/prometheus.ts';

export interface AppDeploymentOptions extends Pick<WorkloadOptions, 'podSecurityIds' | 'excluded' | 'fleetUpgrades'> {
  readonly catalog: Pick<ImageCatalog, 'drain' | 'imagePullSecrets'>;
  /** Reads a draining pod's connection counts. Default: an HTTP request to the pod's IP address. */
  readonly poll?: PollDrain;
  /** Evaluates the queries in spec.analysis and spec.activityQuery. Default: reports that no Prometheus is configured. */
  readonly measure?: Measure;
  /**
   * Whether the operator may read Nodes and the pods of all namespaces, which requires a ClusterRole. If not, no node
   * counts as lost, and gateways in other namespaces are not recognized. Default: true.
   */
  readonly nodes?: boolean;
}

/** Creates the controller that reconciles AppDeployments. Start one per operator. */
export function appDeploymentController({
  catalog: { drain: drainImage, imagePullSecrets = [] },
  podSecurityIds = 'fixed',
  poll = pollDrain,
  measure = noPrometheus,
  nodes = true,
  excluded = new Set(),
  fleetUpgrades = false,
}: AppDeploymentOptions): Controller {
  const children = controller(AppDeployment, { release: releaseWithPods })
    .owns(ReplicaSet, ourChildren)
    .owns(Service, ourChildren)
    .owns(PodDisruptionBudget, ourChildren)
    .owns(HorizontalPodAutoscaler, ourChildren)
    .owns(Job, ourChildren)
    .owns(ConfigMap, ourChildren)
    .owns(Deployment, ourChildren)
    .watches(Pod, appOfPod, { labels: { [REVISION_LABEL]: true } });
  // Nodes are cached only to check whether a draining pod's node is reachable. Their changes trigger no reconcile,
  // because the plan requeues while pods drain.
  const sources = watchingRoutes(nodes ? children.watches(Node, () => []) : children);
  const fleet = fleetUpgrades ? createAppFleet() : undefined;
  const platform = { drainImage, imagePullSecrets, podSecurityIds };
  const observeActivity = activityObserver(measure);
  const observeProxies = proxyObserver(nodes);
  const kind: Kind<AppDeployment, Observed, AppDeploymentStatus, AppEffect> = {
    resource: AppDeployment,
    releaseLeftovers: releaseOrphans,
    observe: async (ctx, app) => {
      const observed = await observe(ctx, app, poll, measure, platform, nodes, await fleet?.observe(ctx, app));
      return {
        ...observed,
        proxies: await observeProxies(ctx, observed),
        activityResult: await observeActivity(app, ctx.nowMs),
      };
    },
    plan: (observed, nowMs, rejection) => withReleaseStatus(plan(observed, nowMs, rejection), observed, nowMs),
    perform,
  };
  return (fleet?.watch(sources) ?? sources).concurrency(8).reconcile(reconcileKind(kind, excluded));
}

function perform(ctx: ReconcileContext, app: AppDeployment, effect: AppEffect): Promise<unknown> {
  switch (effect.kind) {
    case 'ShortenDrains':
      return Promise.all(effect.pods.map((pod) => shortenDrain(pod, effect.seconds)));
    case 'ProlongDrains':
      return Promise.all(effect.pods.map(prolongDrain));
    case 'ReleasePort':
      return Promise.all(effect.pods.map((pod) => releasePort(pod, effect.port)));
    case 'PatchPod':
      return patchPod(ctx, effect.pod, effect.patch);
    case 'ReleasePods':
      return releaseCounted(ctx, app, effect);
    case 'AdmitClients':
      return admitClients(ctx, effect);
  }
}

/**
 * Removes the finalizer from terminated pods after verifying that the stored status includes their connection counts.
 */
async function releaseCounted(ctx: ReconcileContext, app: AppDeployment, { pods }: ReleasePods): Promise<void> {
  // Read from the API server: an unchanged status is not written, and a stale cache may show an outdated one.
  const now = await ctx.client.get(AppDeployment, keyOf(app), { signal: ctx.signal });
  const entries = now?.status?.revisions?.flatMap(({ draining = [] }) => draining) ?? [];
  const counted = new Set(entries.filter(({ connections }) => connections !== undefined).map(({ pod }) => pod));
  for (const pod of pods) {
    const { name } = pod.metadata;
    if (!counted.has(name))
      throw new KubeApiError(409, 'Conflict', `the status no longer has the connection counts of pod ${name}`);
    await release(ctx, pod);
  }
}

/** Sets the readiness gate condition, so that the kubelet marks the pods ready and Services route traffic to them. */
async function admitClients({ client, signal, nowMs }: ReconcileContext, { pods }: AdmitClients): Promise<void> {
  const condition = { type: SERVING_CONDITION, status: 'True', lastTransitionTime: rfc3339(nowMs) };
  for (const { apiVersion, kind, metadata } of pods) {
    // Include the UID so that a newer pod with the same name is not affected.
    const { name, namespace = '', uid = '' } = metadata;
    const object = { apiVersion, kind, metadata: { name, namespace, uid }, status: { conditions: [condition] } };
    await client.apply(Pod, object, { fieldManager: planSettings.fieldManager, subresource: 'status', signal });
  }
}

/** Patches the observed pod, if it still exists. The UID keeps the patch from applying to a newer pod with its name. */
async function patchPod(
  { client, signal }: ReconcileContext,
  pod: Pod,
  patch: { readonly metadata?: object },
): Promise<void> {
  try {
    const metadata = { ...patch.metadata, uid: pod.metadata.uid };
    await client.mergePatch(Pod, keyOf(pod), { ...patch, metadata }, { signal });
  } catch (error) {
    if (!(error instanceof KubeApiError && error.status === 404)) throw error;
  }
}

/**
 * Finalizes an app whose spec is not read because the object exceeds the size limits. Its pods drain as usual, and its
 * Services remain until they are gone. Connections are not counted, because the counts would be stored in that same
 * object's status.
 */
async function releaseWithPods(key: ObjectKey, ctx: ReconcileContext): Promise<Result> {
  const app = ctx.cache.get(AppDeployment, key);
  if (app === undefined || isOrphaning(app)) return releaseOversized(ctx, AppDeployment, key);
  const { pods, replicaSets } = await listRevisions(ctx, app);
  if (pods.length === 0 && replicaSets.length === 0) return releaseOversized(ctx, AppDeployment, key);
  const scalers = ctx.cache.ownedBy(HorizontalPodAutoscaler, app.metadata.uid ?? '');
  const unwanted: PlannedDelete[] = [
    ...scalers.map((object) => ({ resource: HorizontalPodAutoscaler, object })),
    ...replicaSets.map((object) => ({ resource: ReplicaSet, object, propagationPolicy: 'Background' as const })),
  ];
  await executePlan(ctx, AppDeployment, app, { ...emptyPlan, delete: unwanted }, planSettings);
  for (const pod of pods.filter((one) => holdsReport(one) && podState(one, ctx.nowMs) === 'ended'))
    await release(ctx, pod);
  return requeueAfter(POLL_MS);
}

/** Removes the operator's finalizer, and no other, from the observed version of the pod. */
async function release(ctx: ReconcileContext, pod: Pod): Promise<void> {
  const { resourceVersion, finalizers = [] } = pod.metadata;
  const others = finalizers.filter((name) => name !== POD_FINALIZER);
  await patchPod(ctx, pod, { metadata: { resourceVersion, finalizers: others } });
}

/**
 * Removes the finalizer from the terminated pods of a force-deleted AppDeployment, which has no status left to record
 * their connection counts.
 */
async function releaseOrphans(ctx: ReconcileContext, key: ObjectKey): Promise<void> {
  if (ctx.cache.get(AppDeployment, key) !== undefined) return;
  const pods = cachedPods(ctx, key);
  const ended = pods.filter((pod) => holdsReport(pod) && podState(pod, ctx.nowMs) === 'ended');
  if (ended.length === 0) return;
  // A stale cache may not show the AppDeployment yet. If it exists, its pods' connections still have to be counted.
  if ((await ctx.client.get(AppDeployment, key, { signal: ctx.signal })) !== undefined) return;
  for (const pod of ended) await release(ctx, pod);
}
