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
    name: 'a write is retried after its response was lost',
    guarantee: 6,
    file: `${kube}/retry.ts`,
    edits: [['} else if (!isRead && !(failure instanceof UnsentError)) {', '} else if (!isRead && tries > 3) {']],
    caughtBy: { file: `${kube}/retry.test.ts`, test: 'a write after a lost connection: it may have happened' },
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
    file: `${ledger}/witness.ts`,
    edits: [['await writeMarks(marks, signal);', '']],
    caughtBy: {
      file: `${ledger}/ledgers.test.ts`,
      test: 'a ledger in a Lease > is checked against the marks that any replica has claimed in its Lease',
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
