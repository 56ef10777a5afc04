import type { SeededBug } from '../seeded-bug.ts';

const operator = 'operator';
const appDeployment = 'operator/controllers/app-deployment';
const children = 'operator/controllers/children';
const sequenceCounter = 'operator/controllers/sequence-counter';
const testing = 'operator/controllers/testing';
const cache = 'operator/runtime/cache';
const controller = 'operator/runtime/controller';
const events = 'operator/runtime/events';
const kube = 'operator/runtime/kube';
const queue = 'operator/runtime/queue';
const telemetry = 'operator/runtime/telemetry';
const watch = 'operator/runtime/watch';

export const limitsAndMetricsBugs: readonly SeededBug[] = [
  {
    name: 'cached objects are frozen recursively, which overflows the stack',
    guarantee: 7,
    file: `${watch}/freeze.ts`,
    edits: [['open.push(each[key as keyof typeof each]);', 'deepFreeze(each[key as keyof typeof each]);']],
    caughtBy: { file: `${cache}/store.test.ts`, test: 'an extremely deeply nested object is frozen completely' },
  },
  {
    name: 'an object that exceeds the size limits is cached in full',
    guarantee: 7,
    file: `${watch}/quarantine.ts`,
    edits: [['if (excess === undefined) return object;', 'if (excess !== null) return object;']],
    caughtBy: {
      file: `${watch}/decode.test.ts`,
      test: 'an object that exceeds a limit is cached as its metadata and a small status, with the reason',
    },
  },
  {
    name: 'a quarantined object is passed to the controller',
    guarantee: 7,
    file: `${controller}/quarantine.ts`,
    edits: [
      [
        'if (object === undefined || quarantine === undefined) return reconcile(key, ctx);',
        'if (object === undefined || quarantine !== null) return reconcile(key, ctx);',
      ],
    ],
    caughtBy: {
      file: `${controller}/quarantine.test.ts`,
      test: 'a primary that is nested too deeply gets one condition and one event, and is never passed to its controller',
    },
  },
  {
    name: 'a pod template is used without validating its structure',
    guarantee: 7,
    file: `${appDeployment}/template/pod-template.ts`,
    edits: [['const wrong = wrongTypeMessage(template); if (wrong !== undefined) return wrong;', '']],
    caughtBy: {
      file: `${appDeployment}/template/hostile-template.property.test.ts`,
      test: 'any JSON template yields a plan that touches only children of the app and has a bounded status',
    },
  },
  {
    name: 'a manually edited status value is parsed as a number without validation',
    guarantee: 7,
    file: `${sequenceCounter}/ledger.ts`,
    edits: [['return /^\\d{1,20}$/.test(text) ? BigInt(text) : undefined;', 'return BigInt(text);']],
    caughtBy: {
      file: `${testing}/hostile-plans.property.test.ts`,
      test: 'a counter has a plan for arbitrary status, annotation, ledger and member content',
    },
  },
  {
    name: 'the sum of the reported drain counts overflows the status field',
    guarantee: 7,
    file: 'operator/drain/report.ts',
    edits: [['return Math.min(a + b, Number.MAX_SAFE_INTEGER);', 'return a + b;']],
    caughtBy: {
      file: 'operator/drain/report.test.ts',
      test: 'out-of-range counts invalidate a report, and sums are capped at the maximum of the status',
    },
  },
  {
    name: 'the label selector is dropped, so foreign objects are cached',
    guarantee: 7,
    file: `${watch}/reflector.ts`,
    edits: [
      [
        'collectionPath(resource, namespace, { labelSelector, limit: PAGE_SIZE',
        'collectionPath(resource, namespace, { limit: PAGE_SIZE',
      ],
      ['const query = { labelSelector, watch: true', 'const query = { watch: true'],
    ],
    caughtBy: {
      file: `${cache}/selection.test.ts`,
      test: 'a label-selected cache stores none of 1,000 foreign ConfigMaps with 250 kB of annotations each',
    },
  },
  {
    name: 'a controller caches objects that it does not manage',
    guarantee: 7,
    file: `${children}/labels.ts`,
    edits: [['export const ourChildren = { labels: managedByLabel,', 'export const ourChildren = { labels: {},']],
    caughtBy: {
      file: `${operator}/controllers.test.ts`,
      test: 'resources that any user can create are cached only if they match a label selector',
    },
  },
  {
    name: 'the backlog of unwritten events is unbounded',
    guarantee: 7,
    file: `${events}/recorder.ts`,
    edits: [['|| this.known.size >= CAPACITY) {', ') {']],
    caughtBy: {
      file: `${events}/recorder.test.ts`,
      test: 'memory is bounded for any number of objects, and only written events are evicted',
    },
  },
  {
    name: 'a completed wait leaks its timer',
    guarantee: 7,
    file: `${controller}/own-writes.ts`,
    edits: [['waiting.delete(entry);\n        cancel();', 'waiting.delete(entry);']],
    caughtBy: { file: `${controller}/own-writes.test.ts`, test: 'a delete is seen when the object is gone' },
  },
  {
    name: 'the number of concurrent API requests is unbounded',
    guarantee: 7,
    file: `${kube}/slots.ts`,
    edits: [['if (inFlight < limit() && ahead === 0) {', 'if (inFlight < limit() || ahead === 0) {']],
    caughtBy: {
      file: `${kube}/slots.test.ts`,
      test: 'for any release order, in-flight requests stay within the limit and every request gets a slot',
    },
  },
  {
    name: 'identical events are not aggregated',
    guarantee: 8,
    file: `${events}/recorder.ts`,
    edits: [
      ['if (before !== undefined && now - before.lastMs <= SERIES_END_MS)', 'if (before !== undefined && now < 0)'],
    ],
    caughtBy: {
      file: `${events}/recorder.test.ts`,
      test: 'the first occurrence of an event is written immediately, and identical ones are aggregated into it',
    },
  },
  {
    name: 'an unhandled rejection in a reconcile is not reported',
    guarantee: 8,
    file: `${controller}/stray-rejections.ts`,
    edits: [['if (report !== undefined) report(reason);', 'if (report !== undefined) void reason;']],
    caughtBy: {
      file: `${controller}/reconciler.test.ts`,
      test: 'a rejected promise that a reconcile did not await is counted as a panic and requeues its key',
    },
  },
  {
    name: 'a metric name differs from the one in controller-runtime',
    guarantee: 8,
    file: `${queue}/metrics.ts`,
    edits: [["name: 'workqueue_depth'", "name: 'workqueue_length'"]],
    caughtBy: {
      file: `${telemetry}/go-names.test.ts`,
      test: 'workqueue_depth has the same name, labels and buckets as in Go',
    },
  },
  {
    name: 'the log of a reconcile omits its trigger',
    guarantee: 8,
    file: `${controller}/reconciliation.ts`,
    edits: [['reconcileID: randomUUID(), reason }', 'reconcileID: randomUUID() }']],
    caughtBy: {
      file: `${controller}/reconcile-log.test.ts`,
      test: 'every reconcile logs its ID, trigger, duration and result',
    },
  },
];
