import type { KubeObject, Resource } from '@sluice/runtime';
import {
  ageColumn,
  authenticatedCondition,
  commonConditions,
  conditionColumn,
  exposedCondition,
  GROUP,
  isolatedCondition,
  type KindDefinition,
  nameRules,
  VERSION,
} from './kind.ts';
import {
  choice,
  decimal64,
  flag,
  integer,
  listBy,
  listOf,
  object,
  optional,
  type Static,
  text,
  textLike,
} from './schema.ts';
import { schemaNode } from './schema-node.ts';
import {
  auth,
  authRequired,
  commonStatus,
  expose,
  exposed,
  label,
  networkPolicy,
  objectName,
  tls,
  workloadVersion,
} from './shared-fields.ts';

const format = object('How a number is written for people: answers then have it as text too.', {
  prefix: text('Text before the digits.', { min: 0, max: 32, default: '' }),
  padding: integer('Shortest number of digits, filled with zeros, 0 to 20.', { min: 0, max: 20, default: 0 }),
  encoding: choice('Digits of the number; Crockford32 ends in a check digit.', ['Decimal', 'Crockford32'], {
    default: 'Decimal',
  }),
});

const MAX = Number.MAX_SAFE_INTEGER;

const cycles = (one: string): string => `(has(${one}.cycle) && ${one}.cycle)`;

const counter = object(
  'One named counter.',
  {
    name: label('Name of the counter, unique in the list; clients ask for it by this name.'),
    start: integer('First number, 0 to 2^53 − 1; it may not change later.', {
      min: 0,
      max: MAX,
      default: 1,
      rules: [{ rule: 'self == oldSelf', message: 'may not change: numbers from the old start may be in use' }],
    }),
    step: integer('Distance between two numbers, 1 to 1000000; it may not change later.', {
      min: 1,
      max: 1_000_000,
      default: 1,
      rules: [{ rule: 'self == oldSelf', message: 'may not change: numbers of the old step may be in use' }],
    }),
    min: optional(
      integer('Where a counter with cycle begins again, 0 to 2^53 − 1. Absent: at start.', { min: 0, max: MAX }),
    ),
    max: optional(
      integer('Largest number, 0 to 2^53 − 1; requests beyond it are rejected, or begin again. Absent: 2^63 − 1.', {
        min: 0,
        max: MAX,
      }),
    ),
    cycle: optional(flag('Begin again after max; each number is then unique within its cycle only.')),
    format: optional(format),
    subjects: optional(
      listOf(
        text('The sub claim of a token.', { max: 256 }),
        'Callers who may use this counter, 1 to 32; others get 403. Absent: everybody who may call.',
        { min: 1, max: 32 },
      ),
    ),
    readers: optional(
      listOf(
        text('The sub claim of a token.', { max: 256 }),
        'Further callers, 1 to 32, who may see how far it is and what became of its numbers, and take none.',
        { min: 1, max: 32 },
      ),
    ),
  },
  {
    rules: [
      {
        rule: '!has(self.readers) || has(self.subjects)',
        message: 'readers need subjects: without them every caller may take numbers',
      },
      {
        rule: '!has(self.min) || !has(self.max) || self.min < self.max',
        message: 'min must be less than max',
      },
      {
        rule: '!has(self.max) || self.start <= self.max',
        message: 'start must be at most max',
      },
      {
        rule: `${cycles('self')} ? has(self.max) : !has(self.min)`,
        message: 'cycle needs max, and min needs cycle',
      },
      {
        rule: `!${cycles('oldSelf')} || (${cycles('self')} && self.max == oldSelf.max && has(self.min) == has(oldSelf.min) && (!has(self.min) || self.min == oldSelf.min))`,
        message: 'min, max and cycle of a counter that cycles may not change: numbers of this cycle would come again',
      },
    ],
  },
);

/** Whoever writes this key into a Secret allows that the SequenceCounters of its namespace use the store. */
export const STORE_KEY = 'sluice.dev_ledger-url';

const store = object(
  'Where the ledger lives: the record of which numbers are taken. It may change at any time: the replicas move the ledger while they hand out numbers.',
  {
    type: choice('Lease is an object of this cluster and needs nothing else.', ['Lease', 'Postgres', 'Redis', 'Etcd'], {
      default: 'Lease',
    }),
    rehearse: optional(
      flag(
        'Let the replicas try this store, and leave the ledger where it is. The condition LedgerPlaced says whether it may move.',
      ),
    ),
    postgres: optional(
      object('Ledger in a table of a PostgreSQL database.', {
        secretName: objectName(
          `Secret in the same namespace with postgres://user:password@host/database under the key ${STORE_KEY}.`,
        ),
        table: textLike('Name of the table; with ordering Gapless a second one ends in _numbers.', {
          max: 55,
          default: 'sluice_ledger',
          expression: '^[a-z_][a-z0-9_]*$',
          message: 'must be lower-case letters, digits and "_", starting with a letter or "_"',
        }),
      }),
    ),
    redis: optional(
      object(
        'Ledger in Redis. With the usual persistence a crash loses up to a second of it: no numbers are handed out then until somebody raises the ledger.',
        {
          secretName: objectName(
            `Secret in the same namespace with redis://user:password@host:6379 under the key ${STORE_KEY}.`,
          ),
        },
      ),
    ),
    etcd: optional(
      object('Ledger in an etcd cluster.', {
        secretName: objectName(
          `Secret in the same namespace with https://host:2379, or several with commas between them, under the key ${STORE_KEY}; ca.crt, tls.crt and tls.key beside it.`,
        ),
      }),
    ),
  },
  {
    default: {},
    rules: [
      {
        rule: "!has(self.rehearse) || !self.rehearse || self.type != 'Lease'",
        message: 'rehearse needs a store outside of the cluster: there is nothing to try about a Lease',
      },
      {
        rule: "has(self.postgres) == (self.type == 'Postgres')",
        message: 'postgres must be given with type Postgres and only with it',
      },
      {
        rule: "has(self.redis) == (self.type == 'Redis')",
        message: 'redis must be given with type Redis and only with it',
      },
      {
        rule: "has(self.etcd) == (self.type == 'Etcd')",
        message: 'etcd must be given with type Etcd and only with it',
      },
    ],
  },
);

const spec = object(
  'What numbers are handed out, in which order, and from where.',
  {
    replicas: integer('Number of pods, 0 to 10.', { min: 0, max: 10, default: 3 }),
    ordering: choice(
      'Strict: each number is greater than all handed out before. Unique: no order between pods, survives a store outage. Confirmed: as Strict, whatever clocks do; each answer waits for the store. Gapless: as Confirmed and without gaps, for requests with an Idempotency-Key; needs Postgres.',
      ['Unique', 'Strict', 'Confirmed', 'Gapless'],
      { default: 'Strict' },
    ),
    version: workloadVersion(),
    store,
    counters: listBy('name', counter, 'The counters, 1 to 32; one named default where the list is absent.', {
      min: 1,
      max: 32,
      default: [{ name: 'default' }],
      rules: [
        {
          rule: 'oldSelf.all(o, self.exists(n, n.name == o.name))',
          message: 'a counter may not be removed: made again later, it would repeat its numbers',
        },
      ],
    }),
    leaseDurationSeconds: integer(
      'A holder that is silent for so long is replaced (Strict), 2 to 60 seconds; shorter is faster and more nervous.',
      { min: 2, max: 60, default: 3 },
    ),
    outageBudgetSeconds: integer(
      'Numbers kept in hand for so long without the store (Unique), 0 to 86400 seconds at the present rate.',
      { min: 0, max: 86_400, default: 600 },
    ),
    auth: optional(auth()),
    limits: optional(
      object('What one caller may take. Absent: as much as it asks for.', {
        numbersPerSecondPerSubject: optional(
          integer('Numbers per second for each sub of a token, of each replica, 1 to 1000000. Beyond it: 429.', {
            min: 1,
            max: 1_000_000,
          }),
        ),
      }),
    ),
    tls: optional(tls()),
    networkPolicy: optional(networkPolicy()),
    expose: optional(expose()),
  },
  {
    rules: [
      authRequired,
      {
        rule: '!self.counters.exists(c, has(c.subjects)) || (has(self.auth) && has(self.auth.jwt))',
        message: 'subjects of a counter need auth.jwt: without tokens nobody knows who calls',
      },
      {
        rule: '!has(self.limits) || (has(self.auth) && has(self.auth.jwt))',
        message: 'limits need auth.jwt: without tokens nobody knows who calls',
      },
      {
        rule: "self.ordering != 'Gapless' || !has(self.store.rehearse) || !self.store.rehearse",
        message: 'with ordering Gapless there is no rehearsal: the numbers are in the store itself',
      },
      {
        rule: "self.ordering != 'Gapless' || self.store.type == 'Postgres'",
        message: 'ordering Gapless needs store type Postgres, which keeps a row for each number',
      },
      {
        rule: `self.ordering != 'Gapless' || !self.counters.exists(c, ${cycles('c')})`,
        message: 'with ordering Gapless no counter may cycle: each number is written down once',
      },
      {
        rule: "self.ordering != 'Gapless' || oldSelf.ordering != 'Gapless' || self.store == oldSelf.store",
        message: 'store may not change while ordering is Gapless: what was given to each request would stay behind',
      },
    ],
  },
);

const status = object('What the operator last observed.', {
  ...commonStatus(),
  exposed: optional(exposed()),
  store: optional(text('Where the ledger is: Lease, or type, Secret and table of a store outside.', { max: 400 })),
  holder: optional(text('Pod that hands out numbers now, as pod/incarnation (Strict).', { max: 320 })),
  epoch: optional(decimal64('How many times the ledger was taken over, a 64-bit decimal string.')),
  highWater: optional(
    decimal64(
      'No number above this has been handed out, a 64-bit decimal string; of the first counter. One that cycles counts on.',
    ),
  ),
  remaining: optional(
    decimal64('Numbers left before the counter is used up, a 64-bit decimal string; of the first counter.'),
  ),
  counters: optional(
    listBy(
      'name',
      object('One counter as its ledger has it.', {
        name: text('Name of the counter.', { max: 63 }),
        holder: optional(text('Pod that hands out its numbers (Strict).', { max: 320 })),
        epoch: optional(decimal64('How many times its ledger was taken over.')),
        highWater: decimal64('No number above this has been handed out.'),
        remaining: decimal64('Numbers left.'),
        ledgerUID: optional(text('The uid of its ledger; another one means the ledger was made again.', { max: 64 })),
      }),
      'All counters, in name order.',
      { max: 32 },
    ),
  ),
});

export type SequenceCounterSpec = Static<typeof spec>;
export type SequenceCounterStatus = Static<typeof status>;
export type SequenceCounterEntry = SequenceCounterSpec['counters'][number];

export type SequenceCounter = KubeObject & { spec: SequenceCounterSpec; status?: SequenceCounterStatus };
export const SequenceCounter: Resource<SequenceCounter> = {
  group: GROUP,
  version: VERSION,
  kind: 'SequenceCounter',
  plural: 'sequencecounters',
  namespaced: true,
};

export const sequenceCounterKind: KindDefinition<SequenceCounter> = {
  resource: SequenceCounter,
  singular: 'sequencecounter',
  shortName: 'seqc',
  description: 'A service that gives every request a number that no other request ever gets.',
  spec: schemaNode(spec),
  status: schemaNode(status),
  rules: nameRules,
  conditions: {
    ...commonConditions,
    ...authenticatedCondition,
    ...isolatedCondition,
    ...exposedCondition,
    LedgerPlaced: 'The ledger is in the store that spec.store names.',
    LedgerRegressed:
      'The ledger is missing, replaced or behind this status. No numbers are handed out until somebody acts.',
  },
  columns: [
    { name: 'Ordering', type: 'string', jsonPath: '.spec.ordering', description: 'Order that is promised.' },
    conditionColumn('Ready', 'Ready', 'status'),
    { name: 'Holder', type: 'string', jsonPath: '.status.holder', description: 'Pod that hands out numbers.' },
    {
      name: 'High-Water',
      type: 'string',
      jsonPath: '.status.highWater',
      description: 'No number above this was handed out.',
    },
    ageColumn,
    { name: 'Version', type: 'string', jsonPath: '.status.version', description: 'Version that runs.', wide: true },
    { name: 'Epoch', type: 'string', jsonPath: '.status.epoch', description: 'Take-overs of the ledger.', wide: true },
    conditionColumn('Reason', 'Ready', 'reason', true),
  ],
};
