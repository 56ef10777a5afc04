import type { SeededBug } from '../seeded-bug.ts';

const appDeployment = 'operator/controllers/app-deployment';
const orderBook = 'operator/controllers/order-book';
const sequenceCounter = 'operator/controllers/sequence-counter';
const testing = 'operator/controllers/testing';
const controller = 'operator/runtime/controller';
const kube = 'operator/runtime/kube';
const ledger = 'workloads/sequence-counter/ledger';

export const keptPromisesBugs: readonly SeededBug[] = [
  {
    name: 'children are created for a deleted resource',
    guarantee: 6,
    file: `${controller}/execute-plan.ts`,
    edits: [['if (!isPrimaryVerified) await assertNewest(ctx, resource, primary);', '']],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'nothing is created for a primary that exists only in a stale cache',
    },
  },
  {
    name: 'a delete request has no resourceVersion precondition',
    guarantee: 6,
    file: `${controller}/execute-plan.ts`,
    edits: [
      [
        'ctx.client.delete(resource, keyOf(object), { preconditions,',
        'ctx.client.delete(resource, keyOf(object), { preconditions: { uid: preconditions.uid },',
      ],
    ],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'a delete is rejected if the object has changed since it was observed',
    },
  },
  {
    name: 'the reconciler runs before the finalizer is added',
    guarantee: 6,
    file: `${controller}/finalizer.ts`,
    edits: [
      [
        'return reconcile(await addFinalizer(ctx, resource, object, finalizer), ctx);',
        'return reconcile(object, ctx).then((result) => addFinalizer(ctx, resource, object, finalizer).then(() => result));',
      ],
    ],
    caughtBy: {
      file: `${controller}/finalizer.test.ts`,
      test: 'the finalizer is added before the first reconcile, kept during cleanup, and then removed',
    },
  },
  {
    name: 'the finalizer is removed before the final status is written',
    guarantee: 6,
    file: `${controller}/execute-plan.ts`,
    edits: [
      [
        'for (const { planned, basis } of steps)',
        'if (plan.finalizer === false && held) current = await removeFinalizer(ctx, resource, primary, finalizer);\n  for (const { planned, basis } of steps)',
      ],
      ['await removeFinalizer(ctx, resource, current, finalizer);', ''],
    ],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'one pass writes the status and removes the finalizer, and keeps other finalizers',
    },
  },
  {
    name: 'events are recorded before the status that they describe is written',
    guarantee: 6,
    file: `${controller}/execute-plan.ts`,
    edits: [
      [
        'for (const { planned, basis } of steps)',
        'for (const event of plan.events) ctx.event(primary, event);\n  for (const { planned, basis } of steps)',
      ],
    ],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'events are recorded once per pass, after the status is written',
    },
  },
  {
    name: 'a write is retried after its response was lost',
    guarantee: 6,
    file: `${kube}/retry.ts`,
    edits: [['} else if (!isRead && !(failure instanceof UnsentError)) {', '} else if (!isRead && tries > 3) {']],
    caughtBy: { file: `${kube}/retry.test.ts`, test: 'a write after a lost connection: it may have happened' },
  },
  {
    name: 'children are written for an outdated generation of the resource',
    guarantee: 6,
    file: `${controller}/newest.ts`,
    edits: [['&& now?.generation === generation;', ';']],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'nothing is created, changed or deleted for an outdated spec of the primary',
    },
  },
  {
    name: 'a plan is applied to newer cached objects than it was computed from',
    guarantee: 6,
    file: `${controller}/names.ts`,
    edits: [["'observed' in planned ? planned.observed : ctx.cache.get(", 'ctx.cache.get(']],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'a plan is rejected if the cache has changed since it was computed',
    },
  },
  {
    name: 'the ledger of a deleted counter is never released',
    guarantee: 6,
    file: 'operator/controllers/framework/reconcile-kind.ts',
    edits: [['await kind.releaseLeftovers?.(ctx, key);', '']],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'a ledger that was created for an already deleted counter is released',
    },
  },
  {
    name: 'a restored counter is treated as a new one',
    guarantee: 6,
    file: `${sequenceCounter}/origin.ts`,
    edits: [['recordedUid === undefined ? hasExportedFinalizer : recordedUid !== uid', 'false']],
    caughtBy: {
      file: `${testing}/counter-lifecycle.test.ts`,
      test: 'a counter that is restored from a backup > is recognized by its finalizer alone if an earlier release exported it',
    },
  },
  {
    name: 'a ledger is released because its counter is missing from a stale cache',
    guarantee: 6,
    file: `${sequenceCounter}/ledger-writes.ts`,
    edits: [['if (counter === undefined || !isBound(counter, live))', 'if (counter !== null)']],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'a deleted ledger is kept for a counter that the cache does not show yet',
    },
  },
  {
    name: 'pods are released because their AppDeployment is missing from a stale cache',
    guarantee: 6,
    file: `${appDeployment}/controller.ts`,
    edits: [['if ((await ctx.client.get(AppDeployment, key, { signal: ctx.signal })) !== undefined) return;', '']],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'pods of an app that the cache does not show yet are not released',
    },
  },
  {
    name: 'terminated pods are released before the status records them',
    guarantee: 6,
    file: `${appDeployment}/drain/terminating-pods.ts`,
    edits: [['holdsReport(pod) && inStatus.has(pod.metadata.name)', 'holdsReport(pod)']],
    caughtBy: {
      file: `${appDeployment}/drain/terminating-pods.test.ts`,
      test: 'the status lists at most 100 pods, and only listed pods are released',
    },
  },
  {
    name: 'pods are released based on a status that has since been replaced',
    guarantee: 6,
    file: `${appDeployment}/controller.ts`,
    edits: [['if (!counted.has(pod.metadata.name)) throw notCounted(pod);', '']],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'no pod is released based on a status that has since been replaced',
    },
  },
  {
    name: 'the drain count of a pod is finalized because the pod is missing from a stale cache',
    guarantee: 6,
    file: `${appDeployment}/observe.ts`,
    edits: [['if (unconfirmed.length === 0) return pods;', 'if (unconfirmed.length >= 0) return pods;']],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'a pod that the cache does not show yet is not counted twice',
    },
  },
  {
    name: 'an AppDeployment is released because its children are missing from a stale cache',
    guarantee: 6,
    file: `${appDeployment}/observe.ts`,
    edits: [['return pods.length === 0 && replicaSets.length === 0;', 'return false;']],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'an app whose pods the cache does not show yet is not released',
    },
  },
  {
    name: 'the Service of a deleted revision is recreated',
    guarantee: 6,
    file: `${appDeployment}/resources/desired.ts`,
    edits: [
      [
        '{ ...planned, observed: services.find(({ metadata }) => metadata.name === planned.object.metadata.name) }',
        'planned',
      ],
    ],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'a Service that was deleted after the plan was computed is not recreated',
    },
  },
  {
    name: 'Services are updated from a stale cache',
    guarantee: 6,
    file: `${appDeployment}/observe.ts`,
    edits: [['different.some((revision) => revision !== wanted)', 'different.length < 0']],
    caughtBy: { file: `${testing}/late-caches.test.ts`, test: 'the Service of a revision in use is not deleted' },
  },
  {
    name: 'an OrderBook is released before the deletion policy is applied to its volumes',
    guarantee: 6,
    file: `${orderBook}/lifecycle/deletion.ts`,
    edits: [['retentionSettled(book, statefulSet, claims))', 'claims.length >= 0)']],
    caughtBy: {
      file: `${orderBook}/plan.property.test.ts`,
      test: 'deletion applies the latest deletionPolicy to the volume, regardless of when it was changed',
    },
  },
  {
    name: 'an OrderBook is released because its StatefulSet is missing from a stale cache',
    guarantee: 6,
    file: `${orderBook}/observe.ts`,
    edits: [['statefulSet = isDeleting ? await ctx.client.get(', 'statefulSet = false ? await ctx.client.get(']],
    caughtBy: {
      file: `${testing}/late-caches.test.ts`,
      test: 'a book whose StatefulSet is not cached yet keeps its finalizer until the deletion policy reaches its volume',
    },
  },
  {
    name: 'a reconcile that is interrupted by a loss of leadership is not requeued',
    guarantee: 6,
    file: `${controller}/reconciliation.ts`,
    edits: [["queue.add(key, 'owner', 'interrupted');", '']],
    caughtBy: {
      file: `${controller}/reconciler.test.ts`,
      test: 'a reconcile interrupted by loss of leadership is requeued for the next term and is not counted as a failure',
    },
  },
  {
    name: 'a ledger is trusted although it is behind the reservation of a replica',
    guarantee: 6,
    file: `${sequenceCounter}/regression.ts`,
    edits: [['if (high < reserved) {', 'if (high < reserved && high < 0n) {']],
    caughtBy: {
      file: `${sequenceCounter}/plan.test.ts`,
      test: 'the plan of a running counter > detects a ledger that is behind the mark of a replica, even if the status is behind both',
    },
  },
  {
    name: 'a replica issues numbers before it records its reservation',
    guarantee: 6,
    file: `${ledger}/lease-ledger.ts`,
    edits: [['await witness.write(record, signal);', '']],
    caughtBy: {
      file: `${ledger}/ledgers.test.ts`,
      test: 'a ledger in a Lease > records reserved numbers in the Lease of the replica before any of them is issued',
    },
  },
  {
    name: 'an environment variable that the previous release reads is renamed',
    guarantee: 6,
    file: 'operator/contract/order-book.ts',
    edits: [["symbols: 'SLUICE_SYMBOLS'", "symbols: 'SLUICE_BOOK'"]],
    caughtBy: {
      file: `${testing}/versions.test.ts`,
      test: 'programs of 1.0.0 > a book gets only settings that it knows',
    },
  },
];
