import type { SeededBug } from './seeded-bug.ts';

/**
 * One bug for each guarantee. A guarantee has a second one only if a decision record relies on it, or if it has exposed
 * a gap in a test.
 */
export const seededBugs: readonly SeededBug[] = [
  {
    name: 'an unchanged status is written',
    guarantee: 1,
    file: 'operator/runtime/controller/execute-plan.ts',
    edits: [['plan.status !== undefined && !sameJson(primary.status, plan.status)', 'plan.status !== undefined']],
    caughtBy: {
      file: 'operator/runtime/controller/execute-plan.test.ts',
      test: 'a plan writes the finalizer, applies, deletes and status in order, and nothing on a second run',
    },
  },
  {
    name: 'an expired watch retries the same resourceVersion forever',
    guarantee: 2,
    file: 'operator/runtime/watch/state.ts',
    edits: [["if (isVersionRejected(error)) return wait({ list: 'expired' }, before, messageOf(error));", '']],
    caughtBy: {
      file: 'operator/runtime/watch/reflector.test.ts',
      test: 'after any faults, the watch is running and the cache is complete',
    },
  },
  {
    name: 'a key that is being processed is given to a second worker',
    guarantee: 3,
    file: 'operator/runtime/queue/queue.ts',
    edits: [['if (slot.workingSinceMs >= 0) {', 'if (slot.workingSinceMs < -1) {']],
    caughtBy: {
      file: 'operator/runtime/queue/queue.test.ts',
      test: 'a key that is added while it is being processed is requeued once, when the worker is done',
    },
  },
  {
    name: 'a reconcile does not wait for the previous writes to appear in the cache',
    guarantee: 4,
    file: 'operator/runtime/controller/reconciliation.ts',
    edits: [['if (await unlessAborted(ownWrites.seen(this.id, caughtUp), signal)) return true;', 'return true;']],
    caughtBy: {
      file: 'operator/runtime/controller/reconciler.test.ts',
      test: 'the next reconcile of a key waits for the cache to reflect its last write, and other keys do not wait',
    },
  },
  {
    name: 'a queued request is sent after leadership has ended',
    guarantee: 5,
    file: 'operator/runtime/kube/send.ts',
    edits: [['const release = gated.hold(beforeSend);', 'const release = (): void => {};']],
    caughtBy: {
      file: 'operator/runtime/kube/transport.test.ts',
      test: 'a queued request whose beforeSend check starts to fail is never sent, however late the process resumes',
    },
  },
  {
    name: 'children are created for a deleted resource',
    guarantee: 6,
    file: 'operator/runtime/controller/execute-plan.ts',
    edits: [['if (!isPrimaryVerified) await assertNewest(ctx, resource, primary);', '']],
    caughtBy: {
      file: 'operator/runtime/controller/execute-plan.test.ts',
      test: 'nothing is created for a primary that exists only in a stale cache',
    },
  },
  {
    name: 'cached objects are frozen recursively, which overflows the stack',
    guarantee: 7,
    file: 'operator/runtime/watch/freeze.ts',
    edits: [['open.push(each[key as keyof typeof each]);', 'deepFreeze(each[key as keyof typeof each]);']],
    caughtBy: {
      file: 'operator/runtime/cache/store.test.ts',
      test: 'an extremely deeply nested object is frozen completely',
    },
  },
  {
    name: 'identical events are not aggregated',
    guarantee: 8,
    file: 'operator/runtime/events/recorder.ts',
    edits: [
      ['if (before !== undefined && now - before.lastMs <= SERIES_END_MS)', 'if (before !== undefined && now < 0)'],
    ],
    caughtBy: {
      file: 'operator/runtime/events/recorder.test.ts',
      test: 'the first occurrence of an event is written immediately, and identical ones are aggregated into it',
    },
  },
  {
    name: 'a renamed copy of a child is adopted',
    guarantee: 9,
    file: 'operator/controllers/framework/restored-children.ts',
    edits: [['kind === object.kind && pattern.test(suffix)', 'kind === object.kind']],
    caughtBy: {
      file: 'operator/controllers/testing/restored-children.test.ts',
      test: 'a renamed copy of a child, an object with only the labels, and a child of another kind are not adopted',
    },
  },
  {
    name: 'a counter that is restricted to some subjects serves every caller',
    guarantee: 'access and secrets',
    file: 'workloads/sequence-counter/gateway/access.ts',
    edits: [['counter.subjects?.has(subjectOf(request)) !== false', 'counter.subjects?.size !== 0']],
    caughtBy: {
      file: 'workloads/sequence-counter/gateway/routes.test.ts',
      test: 'a counter that lists subjects rejects all other callers',
    },
  },
  {
    name: 'pipelined requests are all processed concurrently',
    guarantee: 'connection limits',
    file: 'operator/runtime/serve/gate.ts',
    edits: [['if (this.request?.complete === true) {', 'if (this.request === undefined && bytes.length < 0) {']],
    caughtBy: {
      file: 'operator/runtime/serve/guard.test.ts',
      test: 'a thousand pipelined requests in one packet are handled one at a time, in order',
    },
  },
  {
    name: 'pods of an aborted canary are deleted while the Gateway still routes to them',
    guarantee: 'rollouts',
    file: 'operator/controllers/app-deployment/traffic/leaving-route.ts',
    edits: [['nowMs < untilMs', 'nowMs < 0']],
    caughtBy: {
      file: 'operator/controllers/app-deployment/traffic/traffic-split.test.ts',
      test: 'a Gateway routes the exact weight to the new revision, and an abort needs no new pods',
    },
  },
  {
    name: 'the first number of a new cycle is skipped',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/core/cycle.ts',
    edits: [['(number - start) / step - first', '(number - start) / step - first + 1n']],
    caughtBy: {
      file: 'workloads/sequence-counter/core/cycle.test.ts',
      test: 'number 10n of a counter from 1 to 9, then from 0, is 0 in 1',
    },
  },
  {
    name: 'a block is used although another replica has claimed its numbers',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/core/allocator.ts',
    edits: [['!isContested(claim, others)', '!isContested(claim, new Map())']],
    caughtBy: {
      file: 'workloads/sequence-counter/core/allocator.model.test.ts',
      test: 'the allocator under faults, in virtual time > Strict: a holder that cannot claim its first block does not start an epoch that a failover can lose',
    },
  },
  {
    name: 'an expired order trades because no expiry sweep preceded the command',
    guarantee: 'orders',
    file: 'workloads/order-book/log/sequencer.ts',
    edits: [['if (timeMs >= group.dueMs) this.sweep(group, timeMs);', '']],
    caughtBy: {
      file: 'workloads/order-book/exchange/expiry.test.ts',
      test: 'an expired order does not trade with the first command after a restart',
    },
  },
  {
    name: 'the client order ID of an evicted order is not released',
    guarantee: 'orders',
    file: 'workloads/order-book/exchange/storage/order-registry.ts',
    edits: [['this.closedCount--;\n      this.clientIds.remove(slot);', 'this.closedCount--;']],
    caughtBy: {
      file: 'workloads/order-book/log/record-orders.test.ts',
      test: 'a text client order ID can be reused once its order is evicted',
    },
  },
  {
    name: 'the best bid is stale after a cancellation',
    guarantee: 'matching',
    file: 'workloads/order-book/matching/queues.ts',
    edits: [['if (price === this.bid) this.bid = this.ladder.below(price);', '']],
    caughtBy: {
      file: 'workloads/order-book/matching/invariants.test.ts',
      test: 'scripted sequences, by invariant number > 9: canceling the last order of the best level updates the best price immediately',
    },
  },
  {
    name: 'a command is acknowledged without fdatasync',
    guarantee: 'durability',
    file: 'workloads/order-book/log/journal/file-journal.ts',
    edits: [['try {\n      await segment.file.datasync();\n    } catch', 'try {\n    } catch']],
    caughtBy: {
      file: 'workloads/order-book/log/durability.test.ts',
      test: 'a journal with a torn tail continues after its last complete frame',
    },
  },
  {
    name: 'the binary port acknowledges a command before it is durable',
    guarantee: 'durability',
    file: 'workloads/order-book/log/sequencer.ts',
    edits: [
      [
        '(writer) => batch.write(writeRecords(writer, count)),',
        '(writer) => {\n          const records = writeRecords(writer, count);\n          batch.write(records);\n          batch.applied(exchange.applyRecords(records, log.epoch));\n        },',
      ],
      [
        '(bytes) => batch.applied(exchange.applyRecords(bytes.subarray(RECORDS_HEAD_BYTES), log.epoch)),',
        '() => undefined,',
      ],
    ],
    caughtBy: {
      file: 'workloads/order-book/log/group-commit.test.ts',
      test: 'after any disk fault or power failure, every acknowledged command is present and no unsent command is',
    },
  },
  {
    name: 'a follower keeps waiting for an unresponsive leader after a new one is elected',
    guarantee: 'high availability',
    file: 'workloads/order-book/members/forwarding/retries.ts',
    edits: [['=> !isSent() || mayRepeat();', '=> !isSent();']],
    caughtBy: {
      file: 'workloads/order-book/members/forwarding/forwarding.test.ts',
      test: 'retryable requests go to a new leader immediately, and other requests wait for their response',
    },
  },
  {
    name: 'pruning deletes the snapshot that the recovery window starts from',
    guarantee: 'backups',
    file: 'workloads/order-book/backup/contents.ts',
    edits: [['snapshots.slice(0, Math.max(0, base))', 'snapshots.slice(0, base + 1)']],
    caughtBy: {
      file: 'workloads/order-book/backup/contents.test.ts',
      test: 'pruning keeps every time within the retention restorable',
    },
  },
  {
    name: 'a snapshot does not wait for the outbox to be synced',
    guarantee: 'published trades',
    file: 'workloads/order-book/log/store.ts',
    edits: [['await this.options.beforeSnapshot?.();', '']],
    caughtBy: {
      file: 'workloads/order-book/publishing/outbox.test.ts',
      test: 'no snapshot is written if the trades before it cannot be synced',
    },
  },
  {
    name: 'the first update ID (U) of a depth update is off by one',
    guarantee: 'market data',
    file: 'workloads/order-book/api/streams/depth-feed.ts',
    edits: [['firstId: this.lastId + 1,', 'firstId: this.lastId + 2,']],
    caughtBy: {
      file: 'workloads/order-book/api/streams/feeds.test.ts',
      test: 'every conforming client rebuilds the order book, for any commands, join time, slow readers and restarts',
    },
  },
];
