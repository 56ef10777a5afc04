import type { KubeObject, Resource } from '@sluice/runtime';
import { activityStatus, idleCondition } from './activity.ts';
import {
  ageColumn,
  authenticatedCondition,
  commonConditions,
  conditionColumn,
  exposedCondition,
  GROUP,
  isolatedCondition,
  type KindDefinition,
  kstatusConditions,
  nameRules,
  VERSION,
} from './kind.ts';
import { podSettings, serviceAccountSettings, serviceSettings } from './pod-settings.ts';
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
  accessLog,
  auth,
  authRequired,
  commonStatus,
  expose,
  exposed,
  exposureConsent,
  label,
  networkPolicy,
  objectName,
  tls,
  workloadVersion,
} from './shared-fields.ts';
import { tracing } from './tracing.ts';
import { upgradeFields, upgradeRules, upgradeStatus, upToDateCondition } from './upgrade-policy.ts';

const format = object('Display format of the numbers. If set, responses also contain each number as formatted text.', {
  prefix: text(
    'Text to put before the digits, for example "INV-". In a family, the name of a part in braces, such as {month}, is replaced by its value. Every part without a claim must appear in prefix or suffix.',
    { min: 0, max: 32, default: '' },
  ),
  suffix: optional(
    text('Text to put after the digits. In a family, it can contain parts as prefix does.', { min: 0, max: 32 }),
  ),
  padding: integer('Minimum number of digits, 0 to 20. Shorter numbers are padded with leading zeros.', {
    min: 0,
    max: 20,
    default: 0,
  }),
  encoding: choice(
    'Encoding of the digits. Crockford32 is Crockford’s Base32 followed by a check digit.',
    ['Decimal', 'Crockford32'],
    {
      default: 'Decimal',
    },
  ),
});

const series = object(
  'Makes the counter a family of series, such as one for each tenant and month. A client names the series in each request, and a series starts at start on its first use. Requires ordering Gapless.',
  {
    parts: listOf(
      object('One part of the name of a series.', {
        name: label('Name of the part, for example tenant. It can be used in format.'),
        claim: optional(
          text(
            'Name of a token claim, for example tenant_id or sub. A client may then use only the series in which this part is a value of that claim. Requires spec.auth.jwt.',
            { max: 256 },
          ),
        ),
      }),
      'The parts of a series name, 1 to 4. A request gives their values in this order, separated by "/". Their names and order cannot be changed.',
      { min: 1, max: 4 },
    ),
  },
);

const MAX = Number.MAX_SAFE_INTEGER;

const cycles = (one: string): string => `(has(${one}.cycle) && ${one}.cycle)`;

const counter = object(
  'A named sequence of numbers.',
  {
    name: label('Name that clients use to select the counter. Must be unique in the list.'),
    start: integer(
      'First number that the counter issues, 0 to 2^53 − 1. It cannot be lowered. If it is raised above the next number, for example after an import, the counter continues there once its pods have been replaced. In a family, it applies to new series.',
      {
        min: 0,
        max: MAX,
        default: 1,
        rules: [
          {
            rule: 'self >= oldSelf',
            message:
              'may not change to a lower number: numbers based on the current start may already have been issued',
          },
        ],
      },
    ),
    step: integer('Increment between consecutive numbers, 1 to 1000000. Cannot be changed.', {
      min: 1,
      max: 1_000_000,
      default: 1,
      rules: [
        {
          rule: 'self == oldSelf',
          message: 'may not change: numbers based on the current step may already have been issued',
        },
      ],
    }),
    min: optional(
      integer(
        'Number at which a cycling counter restarts after max, 0 to 2^53 − 1. Defaults to start. Requires cycle.',
        { min: 0, max: MAX },
      ),
    ),
    max: optional(
      integer(
        'Highest number that the counter issues, 0 to 2^53 − 1. After it, requests are rejected unless cycle is true. If unset, the limit is 2^63 − 1.',
        {
          min: 0,
          max: MAX,
        },
      ),
    ),
    cycle: optional(
      flag('Whether the counter wraps around after max. Numbers are then unique only within one cycle. Requires max.'),
    ),
    format: optional(format),
    subjects: optional(
      listOf(
        text('A client identity: the sub claim of its token.', { max: 256 }),
        'Token subjects (sub claims) that may use this counter, 1 to 32. Other clients receive HTTP 403. If unset, every client that spec.auth admits may use it.',
        { min: 1, max: 32 },
      ),
    ),
    readers: optional(
      listOf(
        text('A client identity: the sub claim of its token.', { max: 256 }),
        'Additional token subjects (sub claims) with read-only access, 1 to 32. They can read the position of the counter and the state of issued numbers, but cannot request numbers. Requires subjects or series.',
        { min: 1, max: 32 },
      ),
    ),
    administrators: optional(
      listOf(
        text('A client identity: the sub claim of its token.', { max: 256 }),
        'Token subjects (sub claims) that may use every series of this counter, set its next number, retire it, and see and settle the numbers of all clients, 1 to 32. Requires ordering Gapless and spec.auth.jwt.',
        { min: 1, max: 32 },
      ),
    ),
    series: optional(series),
  },
  {
    rules: [
      {
        rule: '!has(self.readers) || has(self.subjects) || has(self.series)',
        message: 'readers requires subjects: without subjects, every client may request numbers',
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
        message: 'cycle requires max, and min requires cycle',
      },
      {
        rule: `!${cycles('oldSelf')} || (${cycles('self')} && self.max == oldSelf.max && has(self.min) == has(oldSelf.min) && (!has(self.min) || self.min == oldSelf.min))`,
        message:
          'min, max and cycle may not change once cycle is true: numbers of the current cycle could be issued twice',
      },
      {
        rule: 'has(self.series) == has(oldSelf.series) && (!has(self.series) || self.series.parts.map(p, p.name) == oldSelf.series.parts.map(p, p.name))',
        message:
          'series may not be added or removed, and the names of its parts may not change: the series would start again under new names; add a counter instead',
      },
      {
        rule: `!${cycles('oldSelf')} || self.start == oldSelf.start`,
        message: 'start may not change once cycle is true: numbers of the current cycle could be issued twice',
      },
    ],
  },
);

/**
 * The Secret key that must hold the store's URL. Adding it to a Secret allows the SequenceCounters in that namespace to
 * use the store.
 */
export const STORE_KEY = 'sluice.dev_ledger-url';

const store = object(
  'Data store of the ledger, the durable record of reserved numbers. Changing it migrates the ledger without downtime. Only ledgerName can be changed while ordering is Gapless.',
  {
    type: choice(
      'Type of data store. Lease keeps the ledger in a Kubernetes Lease object and needs no external service.',
      ['Lease', 'Postgres', 'Redis', 'Etcd'],
      {
        default: 'Lease',
      },
    ),
    ledgerName: optional(
      textLike(
        'Name of the ledger in an external store. A new SequenceCounter continues the ledger that has its name, even if the namespace or cluster was lost. Defaults to <namespace>/<name>. It waits while a counter in another cluster is using that ledger. Set it to give such counters separate ledgers, or to start over.',
        {
          max: 200,
          expression: '^[A-Za-z0-9][-A-Za-z0-9._/]*$',
          message: 'must be letters, digits, "-", ".", "_" and "/", starting with a letter or digit',
        },
      ),
    ),
    rehearse: optional(
      flag(
        'Dry run of a migration: the replicas test this store but leave the ledger in its current store. The LedgerPlaced condition reports whether the ledger can be migrated.',
      ),
    ),
    postgres: optional(
      object('Stores the ledger in a PostgreSQL table. Required when type is Postgres, and not allowed otherwise.', {
        secretName: objectName(
          `Name of a Secret in the same namespace that holds the connection URL (postgres://user:password@host/database) in the key ${STORE_KEY}. The URL may lead to PgBouncer in transaction mode. The server’s certificate is verified, with the key ca.crt if the Secret has one, unless the URL sets a weaker sslmode such as disable.`,
        ),
        table: textLike(
          'Name of the ledger table. Gapless ordering also uses a table with the suffix _numbers, and for families one with the suffix _series.',
          {
            max: 55,
            default: 'sluice_ledger',
            expression: '^[a-z_][a-z0-9_]*$',
            message: 'must be lower-case letters, digits and "_", starting with a letter or "_"',
          },
        ),
      }),
    ),
    redis: optional(
      object(
        'Stores the ledger in Redis. With typical persistence settings, a Redis crash loses up to one second of writes; the counter then stops issuing numbers until an administrator raises the ledger above the last issued number. Required when type is Redis, and not allowed otherwise.',
        {
          secretName: objectName(
            `Name of a Secret in the same namespace that holds the connection URL (rediss://user:password@host:6379) in the key ${STORE_KEY}. TLS certificates are read from the keys ca.crt, tls.crt and tls.key. A redis:// URL must end with ?allowPlaintext=true.`,
          ),
        },
      ),
    ),
    etcd: optional(
      object(
        'Stores the ledger in an etcd cluster, which must have auto-compaction enabled. Required when type is Etcd, and not allowed otherwise.',
        {
          secretName: objectName(
            `Name of a Secret in the same namespace that holds one or more comma-separated endpoints (https://host:2379) in the key ${STORE_KEY}. For etcd authentication, add credentials to the first endpoint (https://user:password@host:2379). TLS certificates are read from the keys ca.crt, tls.crt and tls.key. A list with http:// endpoints must end with ?allowPlaintext=true.`,
          ),
        },
      ),
    ),
  },
  {
    default: {},
    rules: [
      {
        rule: "!has(self.rehearse) || !self.rehearse || self.type != 'Lease'",
        message: 'rehearse requires an external store: it cannot be used with type Lease',
      },
      {
        rule: "has(self.postgres) == (self.type == 'Postgres')",
        message: 'postgres is required when type is Postgres and is not allowed otherwise',
      },
      {
        rule: "has(self.redis) == (self.type == 'Redis')",
        message: 'redis is required when type is Redis and is not allowed otherwise',
      },
      {
        rule: "has(self.etcd) == (self.type == 'Etcd')",
        message: 'etcd is required when type is Etcd and is not allowed otherwise',
      },
    ],
  },
);

const spec = object(
  'Desired state of the service: its counters, their ordering guarantee and their data store.',
  {
    replicas: integer('Desired number of pods, 0 to 10.', { min: 0, max: 10, default: 3 }),
    ordering: choice(
      'Ordering guarantee. Strict: each number is greater than all numbers issued before it. Unique: numbers are not ordered across pods, but are still issued during a store outage. Confirmed: like Strict, but independent of clock drift, because each response waits for the store. Gapless: like Confirmed, with no gaps; requires the Postgres store and an Idempotency-Key header on each request.',
      ['Unique', 'Strict', 'Confirmed', 'Gapless'],
      { default: 'Strict' },
    ),
    version: workloadVersion(),
    ...upgradeFields,
    store,
    counters: listBy(
      'name',
      counter,
      'Named counters, 1 to 32. Defaults to one counter named "default". Requests without a name use the default counter: "default" if the list had it when the ledger was created, and otherwise its first entry at that time. A counter that is removed keeps its high-water mark, and continues there if it is added again. A cycling counter cannot be removed.',
      {
        min: 1,
        max: 32,
        default: [{ name: 'default' }],
        rules: [
          {
            rule: `oldSelf.all(o, !${cycles('o')} || self.exists(n, n.name == o.name))`,
            message:
              'a cycling counter may not be removed: if it were added again with another range, it could issue the same numbers twice',
          },
        ],
      },
    ),
    leaseDurationSeconds: integer(
      'With Strict or Confirmed ordering, how long the pod that issues numbers may be unresponsive before another pod takes over, 2 to 60 seconds. Lower values fail over faster but tolerate shorter delays.',
      { min: 2, max: 60, default: 3 },
    ),
    outageBudgetSeconds: integer(
      'With Strict or Unique ordering, how long the pods can keep issuing numbers during an outage of the store or the API server, 0 to 86400 seconds. Pods reserve enough numbers for this period at the current request rate.',
      { min: 0, max: 86_400, default: 600 },
    ),
    auth: optional(auth()),
    limits: optional(
      object('Per-client rate limits. If unset, clients are not rate limited. Requires spec.auth.jwt.', {
        numbersPerSecondPerSubject: optional(
          integer(
            'Maximum numbers issued per second to each token subject (sub claim), 1 to 1000000. Each replica enforces the limit separately. Requests above the limit receive HTTP 429.',
            {
              min: 1,
              max: 1_000_000,
            },
          ),
        ),
      }),
    ),
    tls: optional(tls()),
    accessLog: optional(accessLog()),
    tracing: optional(tracing()),
    networkPolicy: optional(networkPolicy()),
    expose: optional(expose()),
    pod: optional(
      podSettings(
        'Resources, scheduling and metadata of the replicas’ pods. A change replaces the pods.',
        'the sequence-counter container',
      ),
    ),
    serviceAccount: optional(serviceAccountSettings('the replicas')),
    service: optional(serviceSettings()),
    deletionPolicy: optional(
      choice(
        'What happens to the ledger (the record of reserved numbers) when this resource is deleted. Retain, the default, keeps it, so a new SequenceCounter with the same name continues above it. Delete removes the ledger Lease, so a new SequenceCounter issues the same numbers again unless it finds the ledger in an external store.',
        ['Retain', 'Delete'],
      ),
    ),
  },
  {
    rules: [
      authRequired,
      exposureConsent,
      ...upgradeRules,
      {
        rule: '!self.counters.exists(c, has(c.subjects)) || (has(self.auth) && has(self.auth.jwt))',
        message: 'subjects of a counter require auth.jwt: clients are identified by their tokens',
      },
      {
        rule: "self.ordering == 'Gapless' || !self.counters.exists(c, has(c.series) || has(c.administrators))",
        message: 'series and administrators of a counter require ordering Gapless',
      },
      {
        rule: '!self.counters.exists(c, has(c.administrators) || (has(c.series) && c.series.parts.exists(p, has(p.claim)))) || (has(self.auth) && has(self.auth.jwt))',
        message: 'administrators and the claims of series require auth.jwt: clients are identified by their tokens',
      },
      {
        rule: '!has(self.limits) || (has(self.auth) && has(self.auth.jwt))',
        message: 'limits require auth.jwt: clients are identified by their tokens',
      },
      {
        rule: "self.ordering != 'Gapless' || !has(self.store.rehearse) || !self.store.rehearse",
        message:
          'store.rehearse is not allowed with ordering Gapless: the issued numbers are recorded in the store itself',
      },
      {
        rule: "self.ordering != 'Gapless' || self.store.type == 'Postgres'",
        message: 'ordering Gapless requires store type Postgres, which records each number in a row',
      },
      {
        rule: `self.ordering != 'Gapless' || !self.counters.exists(c, ${cycles('c')})`,
        message: 'with ordering Gapless no counter may cycle: each number can be recorded only once',
      },
      {
        rule: "self.ordering != 'Gapless' || oldSelf.ordering != 'Gapless' || (has(self.store.postgres) && self.store.postgres == oldSelf.store.postgres)",
        message:
          'store may not change while ordering is Gapless: the records of issued numbers and their idempotency keys are not migrated',
      },
    ],
  },
);

const status = object('Most recently observed state of the SequenceCounter.', {
  ...commonStatus(),
  ...upgradeStatus,
  activity: optional(activityStatus('the issuing of a number, and is recorded to within an hour')),
  exposed: optional(exposed()),
  store: optional(
    text(
      'Data store that currently holds the ledger (the record of reserved numbers): Lease, or the type, Secret and table of an external store.',
      { max: 400 },
    ),
  ),
  ordering: optional(
    choice('Ordering that the replicas provide. It follows spec.ordering when a change has been rolled out.', [
      'Unique',
      'Strict',
      'Confirmed',
      'Gapless',
    ]),
  ),
  holder: optional(
    text(
      'Pod that holds the lease and issues numbers, as pod/incarnation. Set only with Strict or Confirmed ordering.',
      { max: 320 },
    ),
  ),
  epoch: optional(
    decimal64(
      'Number of times a pod has taken over the ledger (the record of reserved numbers), as a 64-bit decimal string.',
    ),
  ),
  highWater: optional(
    decimal64(
      'High-water mark of the default counter, as a 64-bit decimal string: the highest reserved number. No higher number has been issued. For a cycling counter, it keeps increasing across cycles.',
    ),
  ),
  remaining: optional(
    decimal64(
      'Count of numbers that the default counter can still reserve before it is exhausted, as a 64-bit decimal string.',
    ),
  ),
  counters: optional(
    listBy(
      'name',
      object('Status of one counter, as recorded in the ledger.', {
        name: text('Name of the counter.', { max: 63 }),
        holder: optional(
          text(
            'Pod that holds the lease and issues the numbers of this counter. Set only with Strict or Confirmed ordering.',
            { max: 320 },
          ),
        ),
        epoch: optional(decimal64('Number of times a pod has taken over the ledger of this counter.')),
        highWater: decimal64(
          'High-water mark: the highest reserved number of this counter. No higher number has been issued. It is 0 for a family, whose series count separately.',
        ),
        remaining: decimal64('Count of numbers that this counter can still reserve before it is exhausted.'),
        ledgerUID: optional(
          text('UID of the ledger. A different UID means that the ledger was recreated.', { max: 64 }),
        ),
      }),
      'Status of each counter, sorted by name.',
      { max: 32 },
    ),
  ),
});

export { spec as sequenceCounterSpec };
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
  description:
    'SequenceCounter runs a replicated HTTP service that issues unique numbers. No two requests receive the same number.',
  spec: schemaNode(spec),
  status: schemaNode(status),
  rules: nameRules,
  conditions: {
    ...commonConditions,
    ...idleCondition,
    ...kstatusConditions,
    ...authenticatedCondition,
    ...isolatedCondition,
    ...exposedCondition,
    ...upToDateCondition,
    LedgerPlaced: 'The ledger (the record of reserved numbers) is in the store specified by spec.store.',
    Degraded: 'A pod has a persistent error. Present only while it lasts.',
    LedgerRegressed:
      'The ledger is missing, was replaced or restored from a backup, or is behind the high-water mark in the status. No numbers are issued until an administrator repairs it.',
  },
  columns: [
    {
      name: 'Ordering',
      type: 'string',
      jsonPath: '.spec.ordering',
      description: 'Ordering guarantee of the issued numbers.',
    },
    conditionColumn('Ready', 'Ready', 'status'),
    {
      name: 'Holder',
      type: 'string',
      jsonPath: '.status.holder',
      description: 'Pod that holds the lease and issues numbers.',
    },
    {
      name: 'High-Water',
      type: 'string',
      jsonPath: '.status.highWater',
      description: 'Highest reserved number of the default counter.',
    },
    ageColumn,
    {
      name: 'Version',
      type: 'string',
      jsonPath: '.status.version',
      description: 'Version that is currently running.',
      wide: true,
    },
    {
      name: 'Epoch',
      type: 'string',
      jsonPath: '.status.epoch',
      description: 'Number of times a pod has taken over the ledger.',
      wide: true,
    },
    conditionColumn('Reason', 'Ready', 'reason', true),
  ],
};
