import type { SeededBug } from '../seeded-bug.ts';

const core = 'workloads/sequence-counter/core';
const gapless = 'workloads/sequence-counter/gapless';
const ledger = 'workloads/sequence-counter/ledger';

export const uniqueNumbersBugs: readonly SeededBug[] = [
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
    name: 'the request handler checks the lease with a flag instead of the clock',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [
      [
        "this.options.ordering === 'Unique' || this.holds(now)",
        "this.options.ordering === 'Unique' || this.lease !== undefined",
      ],
    ],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule issues a number twice or violates the ordering guarantee',
    },
  },
  {
    name: 'a block is used although another replica has claimed its numbers',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [['!isContested(claim, others)', '!isContested(claim, new Map())']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Unique: a replica does not reserve the numbers of a write that a failover lost',
    },
  },
  {
    name: 'a short suspension of the machine extends the lease',
    guarantee: 'unique numbers',
    file: `${core}/lease-clock.ts`,
    edits: [[' + Math.max(drift, 0)', '']],
    caughtBy: {
      file: `${core}/lease-clock.test.ts`,
      test: 'a lease expires before a replica with a faster clock takes it over, however long the machine was suspended',
    },
  },
  {
    name: 'a closed copy of the ledger is used when its successor is missing',
    guarantee: 'unique numbers',
    file: `${core}/regression-check.ts`,
    edits: [
      ['record.successor !== undefined', 'record.successor === null'],
      ['record.formatVersion > FORMAT_VERSION', 'record.formatVersion > FORMAT_VERSION + 1'],
    ],
    caughtBy: {
      file: `${ledger}/movable-ledger.test.ts`,
      test: 'a ledger in an external store > stops issuing numbers until it is advanced if the external copy is deleted',
    },
  },
  {
    name: 'a retried request gets a different number',
    guarantee: 'unique numbers',
    file: `${gapless}/transaction.ts`,
    edits: [
      ['if (earlier.length > 0)', 'if (earlier.length < 0)'],
      ['draft.entriesOf(ANONYMOUS, key)', 'earlier.slice(0, 0)'],
    ],
    caughtBy: {
      file: `${gapless}/gapless-numbers.test.ts`,
      test: 'gapless numbers > have no gaps when processes crash and database responses are lost',
    },
  },
  {
    name: 'a process overwrites a newer write by another process',
    guarantee: 'unique numbers',
    file: `${gapless}/register-sql.ts`,
    edits: [["'id = $2 AND version = $3'", "'id = $2 AND version >= $3'"]],
    caughtBy: {
      file: `${gapless}/postgres-register.integration.test.ts`,
      test: 'assigns numbers to each request once and without gaps, across writers and retries',
    },
  },
  {
    name: 'a dry run of a new store migrates the ledger',
    guarantee: 'unique numbers',
    file: 'operator/controllers/sequence-counter/placement.ts',
    edits: [['  if (isRehearsal) return now;\n', '']],
    caughtBy: {
      file: 'operator/controllers/sequence-counter/plan.test.ts',
      test: 'the ledger of a counter whose spec specifies another store > stays in place during a dry run, whose progress is reported',
    },
  },
  {
    name: 'the rate limit per subject is not enforced',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/gateway/admission.ts',
    edits: [['if (waitMs === 0) return;', 'if (waitMs >= 0) return;']],
    caughtBy: {
      file: 'workloads/sequence-counter/gateway/admission.test.ts',
      test: 'rate-limits only the subject that exceeds its limit',
    },
  },
  {
    name: 'a commit counts although its wait for the synchronous standby was canceled',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/ledger/postgres-transaction.ts',
    edits: [["routine === 'SyncRepWaitForLSN'", 'routine === null']],
    caughtBy: {
      file: 'workloads/sequence-counter/ledger/store-failures.integration.test.ts',
      test: 'a former primary that still responds grants no block, however its wait for the standby ends',
    },
  },
  {
    name: 'a PostgreSQL commit is acknowledged before it is flushed',
    guarantee: 'unique numbers',
    file: `${ledger}/postgres-transaction.ts`,
    edits: [
      [
        "\"SELECT set_config('synchronous_commit', 'on', true) WHERE current_setting('synchronous_commit') <> 'remote_apply'\"",
        "'SELECT 1'",
      ],
      ['[...beginStatements, durabilityCheck(tables)]', 'beginStatements'],
    ],
    caughtBy: {
      file: `${ledger}/postgres-durability.integration.test.ts`,
      test: 'every write of a session with synchronous_commit=off commits with on',
    },
  },
  {
    name: 'a write that an unresponsive etcd member applied is reported as a conflict',
    guarantee: 'unique numbers',
    file: `${ledger}/etcd-client.ts`,
    edits: [['maybeReceived > 1', 'false']],
    caughtBy: {
      file: `${ledger}/etcd-store.integration.test.ts`,
      test: 'an unresponsive first endpoint > that applied a write makes its outcome unknown, and not a conflict',
    },
  },
  {
    name: 'the safety stop of a standalone counter is not written to the ledger',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/standalone/guarded-ledger.ts',
    edits: [['await store.write(stopped, snapshot, signal)', 'snapshot.version']],
    caughtBy: {
      file: 'workloads/sequence-counter/standalone/safety-stop.test.ts',
      test: 'a process stops even if it cannot record the stop, and records it when it can',
    },
  },
  {
    name: 'a block that is too small for an outage is kept until half of it is used',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/core/allocator.ts',
    edits: [['pool.isShort(now.monotonic)', 'false']],
    caughtBy: {
      file: 'workloads/sequence-counter/core/outage-budget.test.ts',
      test: 'at 1000 numbers per second, the reserved numbers cover the outage budget after one minute',
    },
  },
  {
    name: 'all reads before a takeover share the timeout of a single read',
    guarantee: 'unique numbers',
    file: `${ledger}/driver.ts`,
    edits: [['FLOOR_CALLS = 5', 'FLOOR_CALLS = 1']],
    caughtBy: { file: `${ledger}/driver.test.ts`, test: 'the driver > takes over while the store is slow' },
  },
];
