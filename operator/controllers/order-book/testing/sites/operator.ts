import { OrderBook } from '@sluice/api';
import {
  type CacheReader,
  ConfigMap,
  type Controller,
  controllerOf,
  createRepairLog,
  KubeApiError,
  type KubeObject,
  keyText,
  Lease,
  type ObjectKey,
  PersistentVolumeClaim,
  type ReconcileContext,
  type Resource,
  StatefulSet,
  setConditions,
} from '@sluice/runtime';
import type { Clock } from '@sluice/runtime/clock';
import { createModelCluster } from '@sluice/runtime/testing';
import { backupController } from '../../../backup/controller.ts';
import { reconcileKind } from '../../../framework/reconcile-kind.ts';
import { createHighWaterThrottle } from '../../../framework/status-throttle.ts';
import { catalog } from '../../../testing/scenarios/catalog.ts';
import { orderBookController } from '../../controller.ts';
import { type BookPlan, perform } from '../../effects.ts';
import { observe } from '../../observe.ts';
import { plan } from '../../plan.ts';
import type { Host } from './host.ts';
import { silentLog } from './process.ts';

// Runs the real reconcilers and watch predicates directly on the in-memory API server. The manager and its caches would
// cost more than the rest of a run, and the controller fault campaign covers them.

export const OPERATOR = 'operator';

const RETRY_MS = 1_000;
const HIGH_WATER_MS = 10_000;
/** The children that the simulated cluster acts on. It has no Services, RBAC or network policies. */
const simulatedKinds = new Set([Lease, ConfigMap, StatefulSet, PersistentVolumeClaim].map(({ kind }) => kind));

/** Starts an operator process. Returns the function that kills it. */
export function startOperator(site: Host): () => void {
  const { model, world } = site;
  const killed = new AbortController();
  const clock: Clock = {
    now: () => site.clock.now(),
    monotonic: () => site.clock.monotonic(),
    setTimer: (ms, fn) => site.clock.setTimer(ms, () => killed.signal.aborted || fn()),
  };
  const { client } = createModelCluster(model, { userAgent: OPERATOR, clock });
  const shared = { client, repairs: createRepairLog(), log: silentLog, signal: killed.signal, epoch: 0, reason: '' };

  function run(controller: Controller, delayMs: number): () => void {
    const cache = cacheOf(site, controller);
    const queued = new Map<string, { readonly dueMs: number; readonly cancel: () => void }>();
    let last = Promise.resolve();

    function enqueue(key: ObjectKey, afterMs: number): void {
      const dueMs = clock.monotonic() + afterMs;
      const earlier = queued.get(keyText(key));
      if (earlier !== undefined && earlier.dueMs <= dueMs) return;
      earlier?.cancel();
      const cancel = clock.setTimer(afterMs, () => {
        queued.delete(keyText(key));
        last = last.then(() => reconcile(key));
      });
      queued.set(keyText(key), { dueMs, cancel });
    }

    async function reconcile(key: ObjectKey): Promise<void> {
      const nowMs = clock.now();
      const conditions: ReconcileContext['conditions'] = ({ status, metadata }, inputs) =>
        setConditions(status?.conditions, inputs, metadata.generation ?? 1, nowMs);
      try {
        const result = await controller.reconcile(key, { ...shared, cache, nowMs, conditions, event: () => undefined });
        if (result.kind === 'requeueAfter') enqueue(key, Math.max(result.ms, delayMs));
      } catch (error) {
        if (!(error instanceof KubeApiError)) world.record.fail(`the operator at ${site.name} threw ${error}`);
        enqueue(key, RETRY_MS);
      }
    }

    for (const { metadata } of model.objects(controller.primary)) enqueue({ ...site.key, name: metadata.name }, 0);
    return model.onWrite(({ resource, before, after, user }) => {
      const object = after ?? before;
      if (before === after || object === undefined) return;
      for (const source of controller.sources) {
        if (source.resource.plural !== resource.plural) continue;
        const isForeign = source.foreignPasses && user !== OPERATOR;
        if (after === undefined || isForeign || source.predicate(object, before))
          for (const key of source.mapTo(object)) enqueue(key, delayMs);
      }
    });
  }

  const unsubscribes = [run(bookController(clock), world.operatorDelayMs), run(backupController(), 0)];
  return () => {
    killed.abort();
    for (const unsubscribe of unsubscribes) unsubscribe();
  };
}

function bookController(clock: Clock): Controller {
  const throttle = createHighWaterThrottle(HIGH_WATER_MS);
  const simulated = (all: BookPlan): BookPlan => ({
    ...all,
    apply: all.apply.filter(({ resource }) => simulatedKinds.has(resource.kind)),
  });
  const reconcile = reconcileKind(
    {
      resource: OrderBook,
      observe: (ctx, book) => observe(ctx, book, catalog.orderBook, throttle.dueInMs(book, ctx.nowMs)),
      plan: (observed, nowMs, rejection) => simulated(plan(observed, nowMs, rejection)),
      perform: (ctx, book, effect) => perform(ctx, book, effect, { throttle, clock }),
    },
    new Set(),
  );
  return { ...orderBookController({ catalog }), reconcile };
}

function cacheOf({ model }: Host, { sources }: Controller): CacheReader {
  const all = <T extends KubeObject>(resource: Resource<T>): T[] =>
    model.objects(resource).toSorted((a, b) => (a.metadata.name < b.metadata.name ? -1 : 1));
  const indexOf = (name: string) => sources.map(({ indexes }) => indexes[name]).find((index) => index !== undefined);
  return {
    isServed: () => true,
    isUnfiltered: () => true,
    get: (resource, key) => model.peek(resource, key),
    list: (resource, _, labels = {}) =>
      all(resource).filter(({ metadata }) =>
        Object.entries(labels).every(([key, value]) => metadata.labels?.[key] === value),
      ),
    ownedBy: (resource, uid) => all(resource).filter((object) => controllerOf(object)?.uid === uid),
    byIndex: (resource, name, value) => all(resource).filter((object) => indexOf(name)?.(object).includes(value)),
  };
}
