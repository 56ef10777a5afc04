import type { SeededBug } from '../seeded-bug.ts';

const core = 'workloads/sequence-counter/core';
const ledger = 'workloads/sequence-counter/ledger';
const testing = 'workloads/sequence-counter/testing';

export const uniqueNumbersBugs: readonly SeededBug[] = [
  {
    name: 'the first number of a new cycle is left out',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/core/cycle.ts',
    edits: [['(number - start) / step - first', '(number - start) / step - first + 1n']],
    caughtBy: {
      file: 'workloads/sequence-counter/core/cycle.test.ts',
      test: 'number 10n of a counter from 1 to 9, then from 0, is 0 in 1',
    },
  },
  {
    name: 'leadership is a flag, not a clock read in the handler',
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
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'the deadline counts from the reply',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [['heldLease(sentAt, this.options.leaseMs)', 'heldLease(now, this.options.leaseMs)']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a store call confirms what was taken after it began',
    guarantee: 'unique numbers',
    file: `${core}/confirmations.ts`,
    edits: [['return this.batch - 1;', 'return this.batch;']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Confirmed keeps the order whatever clocks say; Strict would not',
    },
  },
  {
    name: 'numbers of a lost lease are answered',
    guarantee: 'unique numbers',
    file: `${core}/confirmations.ts`,
    edits: [['last: this.batch, confirmed: this.confirmed', 'last: this.batch, confirmed: this.batch']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Confirmed keeps the order whatever clocks say; Strict would not',
    },
  },
  {
    name: 'a short suspension prolongs the lease',
    guarantee: 'unique numbers',
    file: `${core}/lease-clock.ts`,
    edits: [[' + Math.max(drift, 0)', '']],
    caughtBy: {
      file: `${core}/lease-clock.test.ts`,
      test: 'is over before a challenger with a faster clock takes it, however long the machine was suspended',
    },
  },
  {
    name: 'a frozen monotonic clock is believed',
    guarantee: 'unique numbers',
    file: `${core}/lease-clock.ts`,
    edits: [['now.wall - sentAt.wall - (now.monotonic - sentAt.monotonic)', '0']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a challenger does not wait for the lease to end',
    guarantee: 'unique numbers',
    file: `${core}/lease-clock.ts`,
    edits: [['return observedAt + leaseMs;', 'return observedAt + leaseMs / 2;']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'numbers of a write that timed out are used',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [['this.doubt = this.finishWrite();', 'this.won(this.finishWrite(), { monotonic: 0, wall: 0 });']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Unique: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'the nonce of a write is not compared',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [['doubt !== undefined && snapshot.record.nonce === doubt.record.nonce', 'doubt !== undefined']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Unique: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'the same pod takes over without a new epoch',
    guarantee: 'unique numbers',
    file: `${core}/record.ts`,
    edits: [
      [
        'const epoch = record.epoch + 1n;',
        "const epoch = record.holder.split('/')[1] === author.identity.split('/')[1] ? record.epoch : record.epoch + 1n;",
      ],
    ],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a pod is known by its name',
    guarantee: 'unique numbers',
    file: `${core}/identity.ts`,
    edits: [
      [
        'return uid === podUid && nonce !== undefined && nonce !== processNonce;',
        'return uid !== undefined && nonce !== processNonce;',
      ],
    ],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'values are doubles',
    guarantee: 'unique numbers',
    file: `${core}/pool.ts`,
    edits: [
      ['first: head.first + BigInt(used) * this.step', 'first: BigInt(Number(head.first) + used * Number(this.step))'],
    ],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > is exact where doubles are not, and stops at 2^63 − 1',
    },
  },
  {
    name: 'numbers are still handed out after they were given back',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [['if (this.stopping) return false;', '']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a rest stays in the ledger after it was taken over',
    guarantee: 'unique numbers',
    file: `${core}/record.ts`,
    edits: [['marks.set(name, { high });', 'marks.set(name, { ...mark, high });']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Strict: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a ledger that fell back or was made again from nothing is believed',
    guarantee: 'unique numbers',
    file: `${core}/sighting.ts`,
    edits: [
      [
        'const { record, id } = snapshot;',
        'const { record, id } = snapshot;\n  if (record.epoch >= 0n) return undefined;',
      ],
    ],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Unique: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a replica that was away does not compare the ledger with the status',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [["this.read(this.options.ordering === 'Unique')", 'this.read(false)']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Unique: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a holder believes any ledger that names it',
    guarantee: 'unique numbers',
    file: `${core}/allocator.ts`,
    edits: [['(this.holds(now) && (cameThrough || this.wasChecked(snapshot)))', 'this.holds(now)']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > a holder does not go on from an old copy that hides a take-over',
    },
  },
  {
    name: 'writes do not name the version they replace',
    guarantee: 'unique numbers',
    file: `${testing}/simulation.ts`,
    edits: [['if (!current) return undefined;', '']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Unique: no schedule gives a number twice or breaks the promised order',
    },
  },
  {
    name: 'a reservation that takes a rest over leaves the mark where it was',
    guarantee: 'unique numbers',
    file: `${core}/record.ts`,
    edits: [['const least = mark.high + step;', 'const least = mark.high;']],
    caughtBy: {
      file: `${core}/allocator.model.test.ts`,
      test: 'the allocator under faults, in virtual time > Unique: what clean stops left over is given once, also when the ledger is restored from a backup',
    },
  },
  {
    name: 'a copy of the ledger that was closed is used when its successor is gone',
    guarantee: 'unique numbers',
    file: `${core}/sighting.ts`,
    edits: [
      ['record.successor !== undefined', 'record.successor === null'],
      ['record.formatVersion > FORMAT_VERSION', 'record.formatVersion > FORMAT_VERSION + 1'],
    ],
    caughtBy: {
      file: `${ledger}/movable-ledger.test.ts`,
      test: 'a ledger that went away, and a backup > of the store outside stops the numbers until somebody raises them: it is gone',
    },
  },
  {
    name: 'a ledger that moves leaves its holder behind',
    guarantee: 'unique numbers',
    file: `${core}/whereabouts.ts`,
    edits: [['moves: movesOf(newest) + 1', "moves: movesOf(newest) + 1, holder: ''"]],
    caughtBy: {
      file: `${ledger}/movable-ledger.test.ts`,
      test: 'a ledger that moves while numbers are handed out > Strict: goes away and comes home, and no request notices',
    },
  },
  {
    name: 'the next copy is opened while the one before is open',
    guarantee: 'unique numbers',
    file: `${ledger}/movable-ledger.ts`,
    edits: [
      [
        'await this.replace(from, closedFor(isGivenUp ? raisedBy(record, found.record) : record, to), signal);',
        'await this.replace(to, { ...record, formatVersion: 1, moves: (record.moves ?? 0) + 1 }, signal);',
      ],
    ],
    caughtBy: {
      file: `${ledger}/movable-ledger.test.ts`,
      test: 'a ledger that moves while numbers are handed out > gives no number twice and breaks no order, whatever fails and however often it is sent elsewhere',
    },
  },
  {
    name: 'a move that was begun is not ended by others',
    guarantee: 'unique numbers',
    file: `${core}/whereabouts.ts`,
    edits: [["return { kind: 'between', copy: other, record: opened };", "return { kind: 'lost', copy: newest };"]],
    caughtBy: {
      file: `${ledger}/movable-ledger.test.ts`,
      test: 'a ledger that moves while numbers are handed out > Strict: is ended by others whichever write its mover dies at',
    },
  },
  {
    name: 'a request that comes again gets another number',
    guarantee: 'unique numbers',
    file: `${core}/assignment.ts`,
    edits: [['new Map(given.map((one) => [identityOf(one), one]))', 'new Map<string, Assignment>()']],
    caughtBy: {
      file: `${ledger}/gapless.test.ts`,
      test: 'numbers without gaps > leave none, whichever process dies and whatever answer of the database is lost',
    },
  },
  {
    name: 'a process that wrote last goes on over what another one wrote since',
    guarantee: 'unique numbers',
    file: `${ledger}/postgres-register.ts`,
    edits: [["'id = $2 AND version = $3'", "'id = $2 AND version >= $3'"]],
    caughtBy: {
      file: `${ledger}/postgres-register.integration.test.ts`,
      test: 'gives each request its numbers once and leaves no gap, whoever wrote last and however often a request comes',
    },
  },
  {
    name: 'a request that has its numbers is told that there are none left',
    guarantee: 'unique numbers',
    file: `${ledger}/postgres-register.ts`,
    edits: [['write === undefined || write.made.length < count', 'write === undefined']],
    caughtBy: {
      file: `${ledger}/postgres-register.integration.test.ts`,
      test: 'gives a request what it got when the counter has no numbers left for another like it',
    },
  },
  {
    name: 'a database that took over is believed at once',
    guarantee: 'unique numbers',
    file: `${ledger}/gapless.ts`,
    edits: [
      [
        "if (this.known?.origin !== origin) return { result: { kind: 'strange', origin } };",
        "if (this.known === undefined) return { result: { kind: 'strange', origin } };",
      ],
    ],
    caughtBy: {
      file: `${ledger}/gapless.test.ts`,
      test: 'numbers without gaps > stop when the database has forgotten some, and go on above them when somebody says so',
    },
  },
  {
    name: 'the memory of the replicas is read before all have written into it',
    guarantee: 'unique numbers',
    file: `${ledger}/gapless.ts`,
    edits: [['if (now - this.strange.since < ALL_WITNESSED_MS) return;', '']],
    caughtBy: {
      file: `${ledger}/gapless.test.ts`,
      test: 'numbers without gaps > stop when the database has forgotten some, and go on above them when somebody says so',
    },
  },
  {
    name: 'a ledger moves while its new store is only tried',
    guarantee: 'unique numbers',
    file: 'operator/controllers/sequence-counter/placement.ts',
    edits: [['  if (isRehearsal) return now;\n', '']],
    caughtBy: {
      file: 'operator/controllers/sequence-counter/plan.test.ts',
      test: 'the ledger of a counter whose spec names another store > stays while the store is only tried, and says how that goes',
    },
  },
  {
    name: 'a caller takes as many numbers as it likes',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/gateway/admission.ts',
    edits: [['if (waitMs === 0) return;', 'if (waitMs >= 0) return;']],
    caughtBy: {
      file: 'workloads/sequence-counter/gateway/admission.test.ts',
      test: 'holds up a subject that takes too many, and nobody else',
    },
  },
  {
    name: 'a commit counts whose wait for the standby was cancelled',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/ledger/postgres-ledger.ts',
    edits: [["routine === 'SyncRepWaitForLSN'", 'routine === null']],
    caughtBy: {
      file: 'workloads/sequence-counter/ledger/store-failures.integration.test.ts',
      test: 'an old primary that still answers gives no block, however its wait for the standby ends',
    },
  },
  {
    name: 'a write in doubt counts because an old primary shows it',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/ledger/postgres-ledger.ts',
    edits: [['await confirm(found, client);', 'void confirm;']],
    caughtBy: {
      file: 'workloads/sequence-counter/ledger/store-failures.integration.test.ts',
      test: 'an old primary that still answers gives no block, however its wait for the standby ends',
    },
  },
  {
    name: 'a block that is too small for an outage is kept until half of it is used',
    guarantee: 'unique numbers',
    file: 'workloads/sequence-counter/core/allocator.ts',
    edits: [['pool.isShort(now.monotonic)', 'false']],
    caughtBy: {
      file: 'workloads/sequence-counter/core/outage-budget.test.ts',
      test: 'at 1000 numbers a second, those in hand last for the outage budget after one minute',
    },
  },
  {
    name: 'all reads before a take-over have the time of one',
    guarantee: 'unique numbers',
    file: `${ledger}/driver.ts`,
    edits: [['FLOOR_CALLS = 5', 'FLOOR_CALLS = 1']],
    caughtBy: { file: `${ledger}/driver.test.ts`, test: 'the driver > takes over while the store is slow' },
  },
];
