import type { AppDeployment } from '@sluice/api';
import type { PlannedApply, Service } from '@sluice/runtime';
import { planSettings } from '../children/outcome.ts';
import { wantedWays } from '../children/ways-in.ts';
import type { Model } from './assess.ts';
import { revisionName } from './names.ts';
import {
  autoscaler,
  currentReplicaSet,
  disruptionBudget,
  metadata,
  resizedReplicaSet,
  revisionService,
  stableService,
} from './objects.ts';
import type { Observed } from './observe.ts';
import { isOrphan, isServed, type Revision } from './revisions.ts';
import { handedPorts, servicePorts } from './service-ports.ts';
import { appPorts, sharedText, sharedTextOf } from './shared.ts';
import { drainImageOf, podTemplate } from './template.ts';
import { mainPort, routeRules, type Sessions } from './traffic.ts';

/** The children of an app in the order in which they are written. `sizes`: how many pods each revision is to have. */
export function wantedChildren(
  observed: Observed,
  model: Model,
  sizes: ReadonlyMap<string, number>,
  nowMs: number,
): PlannedApply[] {
  const { app } = observed;
  const { hash, current, all, inForce } = model;
  const rest = all.filter(({ revision }) => revision !== inForce.hash);
  const isWritten = sharedTextOf(current.replicaSet) === sharedText(app.spec);
  const write = (size: number): PlannedApply[] =>
    inForce.hash === undefined ? [] : [sizedCurrent(observed, model, size)];
  const planned = sizes.get(hash) ?? 0;
  return [
    // A spec is first written down, which the server may reject: then nothing else has been touched.
    ...(isWritten ? [] : write(current.asked)),
    ...sharedObjects(observed, model, nowMs),
    ...revisionServices(observed, inForce.hash, all),
    ...wayIn(observed, model),
    // Pods come and go last, in the next pass after a new spec: nothing rolls out whose Services are rejected.
    ...resized(app, rest, sizes, (from, to) => to < from),
    ...(isWritten ? write(planned) : []),
    ...resized(app, rest.filter(isOrphan), sizes, (from, to) => to === from),
    ...resized(app, rest, sizes, (from, to) => to > from),
  ];
}

function sizedCurrent(
  { app, digests, drainImage }: Observed,
  { hash, current: { replicaSet }, others, stage }: Model,
  size: number,
): PlannedApply {
  const image = drainImageOf(replicaSet?.spec?.template) ?? drainImage;
  // As long as others serve, a new version meets no client before it has shown that it lasts. Pods that are replaced later wait for nothing.
  const provingSeconds = others.some(({ live }) => live > 0) ? app.spec.minReadySeconds : 0;
  const isHidden = stage.step?.isHidden === true;
  const template = podTemplate(app.metadata.name, hash, app.spec, image, { provingSeconds, isHidden });
  return currentReplicaSet(app, { revision: hash, digests }, template, size, replicaSet);
}

/**
 * What all revisions share, as the last accepted spec has it, for the pods that there are: those of every revision that has any.
 * Nothing where no spec was accepted yet; the disruption budget and the autoscaler of an operator of before stay as they are.
 */
function sharedObjects(
  { app, services, handed }: Observed,
  { inForce: { shared, ports: wantedPorts, revision }, all, limits: { desired } }: Model,
  nowMs: number,
): PlannedApply[] {
  const list: PlannedApply[] = [];
  if (wantedPorts.length > 0) {
    const others = all.filter((one) => one.revision !== revision && (one.running > 0 || one.asked > 0));
    const own = all.find((one) => one.revision === revision);
    const there = handed ?? services.find(({ metadata }) => metadata.name === app.metadata.name);
    const before = there?.spec?.ports ?? [];
    const ports = servicePorts(
      { ports: wantedPorts, ready: own?.ready ?? 0 },
      others,
      before,
      nowMs >= portsKnownMs(app),
    );
    const isHanded = there !== undefined && wasHanded(app, there);
    // Until there are enough of the app's pods, its clients are served by those that its selector has found so far.
    const mayTake = handed === undefined || (own !== undefined && desired > 0 && own.available >= desired);
    if (mayTake) list.push({ ...stableService(app, isHanded ? handedPorts(ports, before) : ports), observed: there });
  }
  if (shared === undefined) return list;
  const { disruption, autoscaling } = shared;
  if (disruption.enabled) list.push(disruptionBudget(app, disruption, desired));
  if (autoscaling !== undefined) list.push(autoscaler(app, autoscaling));
  return list;
}

/** When every data plane knows where the ports lead since the last rollout, in milliseconds since the epoch. */
export function portsKnownMs({ status }: AppDeployment): number {
  const completed = status?.lastRollout?.completionTime;
  return completed === undefined ? Number.POSITIVE_INFINITY : Date.parse(completed) + SPREAD_MS;
}

/** An endpoint spreads to every node within so long. The drain agent counts on it too. */
const SPREAD_MS = 5000;

/** Whether a Service was made by somebody else and handed over, now or at one time. */
function wasHanded({ kind, metadata }: AppDeployment, service: Service): boolean {
  return service.metadata.annotations?.[planSettings.adoptAnnotation] === `${kind}/${metadata.name}`;
}

/**
 * The Service of each revision. `current`: the one that spec describes, when spec is in force. Which revisions there are was decided
 * beside the Services of that moment: one that has gone since is not made again for a revision that went with it.
 */
function revisionServices(
  { app, services }: Observed,
  current: string | undefined,
  revisions: readonly Revision[],
): PlannedApply[] {
  return revisions.flatMap((one) => {
    const isCurrent = one.revision === current;
    const ports = isCurrent ? appPorts(app.spec.ports) : one.ports;
    if (!(isCurrent || isServed(one)) || ports.length === 0) return [];
    const planned = revisionService(app, one.revision, ports);
    return [{ ...planned, observed: services.find(({ metadata }) => metadata.name === planned.object.metadata.name) }];
  });
}

/** ReplicaSets that get another size. What shrinks is written before what grows, so that a crash in between never surges. */
function resized(
  app: AppDeployment,
  revisions: readonly Revision[],
  sizes: ReadonlyMap<string, number>,
  isMeant: (from: number, to: number) => boolean,
): PlannedApply[] {
  return revisions.flatMap(({ revision, replicaSet, asked }) => {
    const size = sizes.get(revision) ?? asked;
    return replicaSet !== undefined && isMeant(asked, size) ? [resizedReplicaSet(app, replicaSet, size)] : [];
  });
}

/** What leads to the app from outside of the cluster. It stays as it is while nothing rolls out. */
function wayIn(observed: Observed, model: Model): PlannedApply[] {
  const { app } = observed;
  const { exposure, isHeld, current, stage } = model;
  const { way } = exposure;
  if (way === undefined || isHeld) return [];
  const { name } = app.metadata;
  const port = mainPort(app);
  const match = stage.step !== undefined && current.available > 0 ? app.spec.strategy.canary?.match : undefined;
  const preview = match && { match, to: { name: revisionName(name, current.revision), port } };
  const rules = routeRules(way, model.backends ?? [{ name, port }], preview, sessionsOf(app, current.revision));
  return wantedWays({ metadata: metadata(app, name, {}), port, rules }, way, observed);
}

function sessionsOf({ metadata: { name }, spec }: AppDeployment, revision: string): Sessions | undefined {
  const { canary } = spec.strategy;
  if (canary?.stickySessions !== true) return undefined;
  return { cookie: `sluice-${name}`, revision, weights: canary.steps.map(({ weight }) => weight) };
}
