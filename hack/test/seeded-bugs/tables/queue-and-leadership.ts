import type { SeededBug } from '../seeded-bug.ts';

const controller = 'operator/runtime/controller';
const election = 'operator/runtime/election';
const kube = 'operator/runtime/kube';
const queue = 'operator/runtime/queue';

export const queueAndLeadershipBugs: readonly SeededBug[] = [
  {
    name: 'a key that is being processed is given to a second worker',
    guarantee: 3,
    file: `${queue}/queue.ts`,
    edits: [['if (slot.workingSinceMs >= 0) {', 'if (slot.workingSinceMs < -1) {']],
    caughtBy: {
      file: `${queue}/queue.test.ts`,
      test: 'a key that is added while it is being processed is requeued once, when the worker is done',
    },
  },
  {
    name: 'waiting keys never gain priority',
    guarantee: 3,
    file: `${queue}/lanes.ts`,
    edits: [['if (this.turns % VERY_AGED_TURNS !== 0) return undefined;', 'if (this.turns > 0) return undefined;']],
    caughtBy: { file: `${queue}/queue.test.ts`, test: 'a flood of urgent keys does not starve the others' },
  },
  {
    name: 'the backoff is not reset after a success',
    guarantee: 3,
    file: `${controller}/reconciliation.ts`,
    edits: [['queue.forget(key);\n    if (waits)', 'if (waits)']],
    caughtBy: { file: `${controller}/reconciler.test.ts`, test: 'a success resets the backoff' },
  },
  {
    name: 'a reconcile does not wait for the previous writes to appear in the cache',
    guarantee: 4,
    file: `${controller}/reconciliation.ts`,
    edits: [['if (await unlessAborted(ownWrites.seen(this.id, caughtUp), signal)) return true;', 'return true;']],
    caughtBy: {
      file: `${controller}/reconciler.test.ts`,
      test: 'the next reconcile of a key waits for the cache to reflect its last write, and other keys do not wait',
    },
  },
  {
    name: 'a reconcile does not wait for a previous delete to appear in the cache',
    guarantee: 4,
    file: `${controller}/own-writes.ts`,
    edits: [['remember(id, { resource, key, deletedUid: options.preconditions.uid });', '']],
    caughtBy: {
      file: `${controller}/own-writes.test.ts`,
      test: 'a delete that does not reach the cache in time keeps the key waiting',
    },
  },
  {
    name: 'a queued request is sent after leadership has ended',
    guarantee: 5,
    file: `${kube}/send.ts`,
    edits: [['const release = gated.hold(beforeSend);', 'const release = (): void => {};']],
    caughtBy: {
      file: `${kube}/transport.test.ts`,
      test: 'a queued request whose beforeSend check starts to fail is never sent, however late the process resumes',
    },
  },
  {
    name: 'a Lease renewal is timed from its response instead of its request',
    guarantee: 5,
    file: `${election}/lease-store.ts`,
    edits: [['held.renewedAt = started;', 'held.renewedAt = clock.monotonic();']],
    caughtBy: {
      file: `${election}/leader.test.ts`,
      test: 'a renewal counts from when it was sent, so a slow response does not extend leadership',
    },
  },
  {
    name: 'a Lease is taken over before it expires',
    guarantee: 5,
    file: `${election}/leader.ts`,
    edits: [['now - seen.at >= durationMs', 'now - seen.at >= durationMs / 3']],
    caughtBy: {
      file: `${election}/leader.test.ts`,
      test: 'a crashed leader is replaced only after its lease has expired',
    },
  },
  {
    name: 'leadership is checked with a flag instead of the clock',
    guarantee: 5,
    file: `${election}/term.ts`,
    edits: [['if (this.leftMs() <= 0) this.loseLate();', '']],
    caughtBy: {
      file: `${election}/leader.test.ts`,
      test: 'a process suspended past its lease sends nothing after resuming and detects that it lost leadership',
    },
  },
  {
    name: 'leadership is checked when a write is queued instead of when it is sent',
    guarantee: 5,
    file: `${election}/fence.ts`,
    edits: [
      ['return { ...options, beforeSend };', 'return beforeSend === undefined ? { ...options, beforeSend } : options;'],
    ],
    caughtBy: {
      file: `${election}/fence.test.ts`,
      test: 'apply: is not sent if leadership ends while it is queued',
    },
  },
  {
    name: 'a stopping leader writes events after it releases the Lease',
    guarantee: 5,
    file: `${controller}/manager.ts`,
    edits: [['if (signal.aborted) await flush(events, clock);', '']],
    caughtBy: {
      file: `${controller}/manager.test.ts`,
      test: 'graceful shutdown stops new work, finishes running work, flushes events and releases the Lease, in that order',
    },
  },
  {
    name: 'a stopping leader does not wait for running reconciles',
    guarantee: 5,
    file: `${controller}/reconciliation.ts`,
    edits: [['if (signal.aborted) await endWithin(clock, WIND_DOWN_MS, this.running);', '']],
    caughtBy: {
      file: `${controller}/manager.test.ts`,
      test: 'graceful shutdown stops new work, finishes running work, flushes events and releases the Lease, in that order',
    },
  },
  {
    name: 'an apply overwrites an object that was created or changed after planning',
    guarantee: 5,
    file: `${controller}/execute-plan.ts`,
    edits: [['live === undefined ? { resourceVersion: CREATE_ONLY_VERSION } : asObserved(live)', '{}']],
    caughtBy: {
      file: `${controller}/execute-plan.test.ts`,
      test: 'a plan writes the finalizer, applies, deletes and status in order, and nothing on a second run',
    },
  },
];
