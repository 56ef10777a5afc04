import type { SeededBug } from '../seeded-bug.ts';

const orderBook = 'operator/controllers/order-book';
const cache = 'operator/runtime/cache';
const controller = 'operator/runtime/controller';
const watch = 'operator/runtime/watch';

export const watchesAndWritesBugs: readonly SeededBug[] = [
  {
    name: 'an unchanged status is written',
    guarantee: 1,
    file: `${controller}/execute-plan.ts`,
    edits: [['plan.status !== undefined && !sameJson(primary.status, plan.status)', 'plan.status !== undefined']],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'a plan writes the finalizer, applies, deletes and status in order, and nothing on a second run',
    },
  },
  {
    name: 'a status change by another client does not trigger a reconcile',
    guarantee: 1,
    file: `${controller}/manager.ts`,
    edits: [['if (foreignPasses && isForeign', 'if (!foreignPasses && isForeign']],
    caughtBy: {
      file: `${controller}/manager.test.ts`,
      test: 'a status written by another client triggers a reconcile, and an own status write does not',
    },
  },
  {
    name: 'publishing status updates are not throttled',
    guarantee: 1,
    file: `${orderBook}/members/throttled-status.ts`,
    edits: [['published: held && reworded', 'published: !held && reworded']],
    caughtBy: {
      file: `${orderBook}/plan.property.test.ts`,
      test: 'during a broker outage, the backlog and message are updated at most every ten seconds, and recovery is reported immediately',
    },
  },
  {
    name: 'a field that is no longer declared is not removed',
    guarantee: 1,
    file: `${controller}/applied.ts`,
    edits: [["hash('sha256', canonicalJson(desired)", "hash('sha256', desired.metadata.name"]],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'an object is reapplied if another writer changed a field or a field is no longer declared',
    },
  },
  {
    name: 'an expired watch retries the same resourceVersion forever',
    guarantee: 2,
    file: `${watch}/state.ts`,
    edits: [["if (isVersionRejected(error)) return wait({ list: 'expired' }, before, messageOf(error));", '']],
    caughtBy: {
      file: `${watch}/reflector.test.ts`,
      test: 'after any faults, the watch is running and the cache is complete',
    },
  },
  {
    name: 'the watch backoff has no upper limit',
    guarantee: 2,
    file: `${watch}/state.ts`,
    edits: [['Math.min(MAX_WAIT_MS, FIRST_WAIT_MS *', 'Math.min(2 ** 31, FIRST_WAIT_MS *']],
    caughtBy: {
      file: `${watch}/state.test.ts`,
      test: 'consecutive failures back off from 200 ms to 30 s, and an event resets the backoff',
    },
  },
  {
    name: 'a list response without items empties the cache',
    guarantee: 2,
    file: `${watch}/decode.ts`,
    edits: [
      [
        "if (items !== null && !Array.isArray(items)) throw new MalformedResponse('the list response has no items array');",
        '',
      ],
    ],
    caughtBy: {
      file: `${watch}/reflector.test.ts`,
      test: 'after any faults, the watch is running and the cache is complete',
    },
  },
  {
    name: 'controllers are not notified when an API resource becomes available',
    guarantee: 2,
    file: `${cache}/informers.ts`,
    edits: [['if (isServed !== wasServed) for (const handler of servedHandlers) handler();', '']],
    caughtBy: {
      file: `${controller}/manager.test.ts`,
      test: 'primaries are reconciled again when an optional resource becomes available',
    },
  },
  {
    name: 'an unresponsive watch never times out',
    guarantee: 2,
    file: `${watch}/reflector.ts`,
    edits: [['timeoutMs: seconds * 1000 + WATCH_GRACE_MS', 'timeoutMs: 2 ** 31 - 1']],
    caughtBy: {
      file: `${watch}/reflector.test.ts`,
      test: 'an unresponsive watch is abandoned shortly after its requested timeout',
    },
  },
  {
    name: 'a list of one namespace removes the other namespaces from the cache',
    guarantee: 2,
    file: `${cache}/store.ts`,
    edits: [
      ["const isListed = namespace === '' || object.metadata.namespace === namespace;", 'const isListed = true;'],
    ],
    caughtBy: {
      file: `${cache}/store.test.ts`,
      test: 'a list of one namespace does not affect the others, and is the initial list only for that namespace',
    },
  },
];
