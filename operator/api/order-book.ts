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
import { backupStatus } from './order-book-backup.ts';
import {
  apiKeys,
  balances,
  balancesInEffectRules,
  balancesStatus,
  settlementFields,
  tradingRules,
} from './order-book-balances.ts';
import { managedDatabaseFields } from './order-book-managed.ts';
import { readinessLosses, suspectNodes } from './order-book-nodes.ts';
import { history, publish } from './order-book-publish.ts';
import { bootstrapRule, recoveryStatus, standbyRule } from './order-book-recovery.ts';
import { accounts, symbolName, symbolRisk } from './order-book-risk.ts';
import { symbolsInEffectRules, symbolsStatus } from './order-book-symbols.ts';
import { phaseStatus, transitionStatus } from './order-book-transition.ts';
import { podFields, resources, serviceAccountSettings, serviceSettings } from './pod-settings.ts';
import {
  choice,
  decimal64,
  flag,
  integer,
  listBy,
  listOf,
  object,
  optional,
  patternRule,
  quantity,
  type Rule,
  type Static,
  text,
  textLike,
  time,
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
  networkPolicy,
  objectName,
  tls,
  workloadVersion,
} from './shared-fields.ts';
import { tracing } from './tracing.ts';
import { upgradeRules, upgradeStatus, upToDateCondition } from './upgrade-policy.ts';

const POSITIVE_DECIMAL = '^(0|[1-9][0-9]{0,8})(\\.[0-9]{1,9})?$';

/** A positive decimal string with at most nine digits on each side of the point. */
function increment(description: string) {
  return textLike(description, {
    max: 19,
    expression: POSITIVE_DECIMAL,
    message:
      'must be a positive decimal number in quotes with at most 9 digits on each side of the point, such as "0.01"',
    rules: [patternRule('[1-9]', 'must be greater than zero, such as "0.01"')],
  });
}

const symbol = object('A tradable instrument.', {
  name: symbolName('Name of the symbol, for example "BTC-EUR". Must be unique in the list.'),
  tickSize: increment(
    'Minimum price increment, as a positive decimal string. Cannot be changed once it is in effect (status.symbols), even after the symbol was delisted.',
  ),
  lotSize: increment(
    'Minimum quantity increment, as a positive decimal string. Cannot be changed once it is in effect (status.symbols), even after the symbol was delisted.',
  ),
  risk: optional(symbolRisk),
  ...settlementFields,
});

const journal = object(
  'Write-ahead journal that stores every command (such as an order or a cancellation) before it is acknowledged.',
  {
    type: optional(
      choice(
        'Not needed for a new order book, which always has the replicated log: a Raft log that stores each command on a majority of the members. Replicated converts an order book that runs with a file journal, which restarts it once. File keeps such an order book running unchanged, and has no effect on one that has the replicated log.',
        ['File', 'Replicated'],
      ),
    ),
    fsync: choice(
      'When the journal is flushed to disk. EveryBatch flushes each batch of commands before they are acknowledged.',
      ['EveryBatch'],
      {
        default: 'EveryBatch',
      },
    ),
    snapshotEvery: optional(
      integer(
        'Approximate number of commands (or trades, if there are more) between snapshots, 1000 to 1000000000. This limits how many commands are replayed at startup. If unset, the order book uses its built-in interval, currently 1000000.',
        {
          min: 1000,
          max: 1_000_000_000,
        },
      ),
    ),
  },
  { default: {} },
);

const volumeRange = { min: '100Mi', max: '64Ti', example: '"10Gi"' };

const storage = object(
  'Persistent volume of each member (pod).',
  {
    size: quantity(
      'Size of each volume, as a Kubernetes quantity from 100Mi to 64Ti. Cannot be decreased below status.volumeSize.',
      { ...volumeRange, default: '1Gi' },
    ),
    maxSize: optional(
      quantity(
        'Enables automatic growth up to this size. The volumes grow by half whenever the leader’s is 80% full.',
        volumeRange,
      ),
    ),
    storageClassName: optional(
      objectName(
        'StorageClass of the volumes. If it was never set, the default StorageClass of the cluster is used. After a change, an order book with at least three members replaces its volumes one at a time.',
      ),
    ),
  },
  {
    default: {},
    rules: [
      {
        rule: '!has(self.maxSize) || !isQuantity(self.maxSize) || !isQuantity(self.size) || quantity(self.maxSize).compareTo(quantity(self.size)) >= 0',
        message: 'maxSize must be at least size',
      },
    ],
  },
);

const isAtLeast = (size: string): string =>
  `isQuantity(${size}) && quantity(self.spec.storage.size).compareTo(quantity(${size})) >= 0`;

const HAS_NO_VOLUME = 'has(oldSelf.status) && has(oldSelf.status.replicas) && !has(oldSelf.status.volumeSize)';

/** Allows a size that no volume reached to be corrected. The rule is declared on the whole OrderBook, because it reads the status. */
const shrinkRule: Rule = {
  rule: `!isQuantity(self.spec.storage.size) || ${isAtLeast('oldSelf.spec.storage.size')} || has(oldSelf.status) && has(oldSelf.status.volumeSize) && ${isAtLeast('oldSelf.status.volumeSize')} || ${HAS_NO_VOLUME}`,
  message: 'spec.storage.size may not shrink below status.volumeSize: a volume can only be expanded',
};

const limits = object(
  'Order and rate limits, per account and for the order book as a whole.',
  {
    maxOrdersPerAccount: integer('Maximum number of open orders per account, 1 to 1000000.', {
      min: 1,
      max: 1_000_000,
      default: 10_000,
    }),
    ordersPerSecondPerAccount: integer(
      'Maximum number of commands (such as orders or cancellations) per second per account, 1 to 1000000.',
      {
        min: 1,
        max: 1_000_000,
        default: 1000,
      },
    ),
    maxOpenOrders: integer(
      'Maximum number of open orders across all accounts, 1 to 10000000. The memory request and limit of the order-book container grow with this value.',
      { min: 1, max: 10_000_000, default: 250_000 },
    ),
    maxPending: integer(
      'Maximum number of commands waiting to be written to the journal, 1 to 1000000. Further commands are rejected with HTTP 503.',
      {
        min: 1,
        max: 1_000_000,
        default: 10_000,
      },
    ),
  },
  { default: {} },
);

const cpu = quantity(
  'CPU request of the order-book container, 10m to 64. Defaults to 100m. Its Raft sidecar requests a fifth of that, but at least 50m or all of a smaller value. The requests in spec.pod take precedence.',
  { min: '10m', max: '64', example: '"500m" or "2"' },
);

const pod = object('Resources, scheduling and metadata of the members’ pods. A change replaces the pods.', {
  ...podFields('the order-book container and of the init container that restores a backup'),
  sidecarResources: optional(resources('the Raft sidecar')),
});

const binary = object(
  'Enables the binary order entry protocol, for clients that need more throughput than HTTP provides.',
  {
    port: integer('Service port of the binary protocol, 1 to 65535.', {
      min: 1,
      max: 65_535,
      default: 8090,
      rules: [{ rule: 'self != 8080', message: 'must not be 8080: that is the HTTP port of the Service' }],
    }),
  },
);

/**
 * A CEL suffix that yields a symbol's name in the Binance-compatible API. The order book does not start if two symbols
 * have the same such name.
 */
const BINANCE_NAME = ".name.replace('-', '').replace('.', '').replace('_', '')";

const spec = object(
  'Desired state of the order book: its symbols, replication, storage and access settings.',
  {
    symbols: listBy(
      'name',
      symbol,
      'Instruments traded on this order book, 1 to 256. To remove a symbol, move its name to delistedSymbols.',
      {
        min: 1,
        max: 256,
        rules: [
          {
            rule: `self.map(a, a${BINANCE_NAME}).all(n, self.exists_one(b, b${BINANCE_NAME} == n))`,
            message:
              'symbol names must differ by more than "-", "." and "_": the Binance-compatible API omits these characters',
          },
        ],
      },
    ),
    delistedSymbols: optional(
      listOf(
        symbolName('Name of a former symbol.'),
        'Symbols that are no longer traded, at most 256. Their open orders are canceled, and their trades and closed orders stay readable. A name may be removed from this list once the order book is ready.',
        { max: 256 },
      ),
    ),
    version: workloadVersion(),
    replicas: integer(
      'Number of members (pods), an odd number from 1 to 9. Up to five members vote, and an order is acknowledged once a majority of the voters has it on disk.',
      { min: 1, max: 9, default: 1 },
    ),
    journal,
    storage,
    limits,
    cpu: optional(cpu),
    accounts: optional(accounts),
    balances: optional(balances),
    binary: optional(binary),
    publish: optional(publish),
    history: optional(history),
    auth: optional(auth()),
    apiKeys: optional(apiKeys),
    publicMarketData: optional(
      flag('Serves market data to clients without a token or an API key. Disabled if unset. Requires spec.auth.jwt.'),
    ),
    webPage: optional(
      flag(
        'Serves a web page for trading at the path / of the HTTP port. The page uses the public API with the credentials of its user. Disabled if unset.',
      ),
    ),
    tls: optional(tls()),
    accessLog: optional(accessLog()),
    tracing: optional(tracing()),
    networkPolicy: optional(networkPolicy()),
    expose: optional(expose()),
    deletionPolicy: choice(
      'What happens to the volumes when this resource is deleted. Retain keeps them. Delete removes them, with all orders and trades.',
      ['Retain', 'Delete'],
      { default: 'Retain' },
    ),
    ...managedDatabaseFields,
    pod: optional(pod),
    serviceAccount: optional(serviceAccountSettings('the members')),
    service: optional(serviceSettings()),
  },
  {
    rules: [
      authRequired,
      exposureConsent,
      {
        rule: 'oldSelf.symbols.all(o, self.symbols.exists(n, n.name == o.name) || has(self.delistedSymbols) && o.name in self.delistedSymbols)',
        message: 'a symbol may not be removed: to delist it and cancel its orders, add its name to delistedSymbols',
      },
      {
        rule: '!has(self.delistedSymbols) || self.symbols.all(s, !(s.name in self.delistedSymbols))',
        message: 'a symbol may not be in both symbols and delistedSymbols',
      },
      ...upgradeRules,
      ...tradingRules,
      {
        rule: '!has(self.bootstrap) || has(oldSelf.bootstrap)',
        message: 'bootstrap may not be added later: it is used only when the OrderBook is created',
      },
      {
        rule: 'self.replicas % 2 == 1',
        message:
          'replicas must be odd: an even number of members tolerates no more failures than the next lower odd number',
      },
      {
        rule: '!has(self.spread) || self.replicas > 1',
        message: 'spread requires more than one replica',
      },
      {
        rule: '!has(self.spread) || !has(self.pod) || !has(self.pod.topologySpreadConstraints)',
        message: 'may have only one of spread and pod.topologySpreadConstraints',
      },
      {
        rule: '!has(self.publish) || !isQuantity(self.publish.outboxSize) || !isQuantity(self.storage.size) || quantity(self.publish.outboxSize).add(quantity(self.publish.outboxSize)).compareTo(quantity(self.storage.size)) <= 0',
        message: 'publish.outboxSize must be at most half of storage.size: the journal is on the same volume',
      },
    ],
  },
);

const status = object('Most recently observed state of the OrderBook.', {
  ...commonStatus(),
  ...upgradeStatus,
  activity: optional(activityStatus('a command in the journal, such as an order or a cancellation')),
  leader: optional(text('Pod name of the current leader, the member that processes orders.', { max: 253 })),
  epoch: optional(decimal64('Leader epoch, as a 64-bit decimal string. It increases each time a leader takes over.')),
  sequence: optional(decimal64('Sequence number of the last acknowledged command, as a 64-bit decimal string.')),
  lag: optional(
    decimal64(
      'Replication lag: the number of commands by which the slowest member trails the leader, as a 64-bit decimal string.',
    ),
  ),
  tradesWaiting: optional(
    decimal64(
      'Number of trades that the message broker has not yet acknowledged, as a 64-bit decimal string. Present only when spec.publish is set.',
    ),
  ),
  members: optional(
    listBy(
      'name',
      object('Status of one member (pod) of the order book.', {
        name: text('Name of the member’s pod.', { max: 253 }),
        role: choice(
          'Current role of the member. Starting means that its pod is not ready; Unknown means that it is ready but no role has been reported for it.',
          ['Leader', 'Follower', 'Starting', 'Unknown'],
        ),
        ready: flag('Whether the member is ready to serve requests.'),
        votes: optional(
          flag(
            'Whether the member is a Raft voter, which counts toward the majority needed to acknowledge an order. At most five members vote.',
          ),
        ),
        version: optional(text('Order book version that the member runs.', { max: 63 })),
        sequence: optional(decimal64('Sequence number of the last command in the member’s journal.')),
        lag: optional(decimal64('Number of commands by which the member trails the leader.')),
        node: optional(text('Name of the node that the member runs on.', { max: 253 })),
        region: optional(
          text('Region of the member’s node. Set only if the cluster copies node topology labels to pods.', {
            max: 63,
          }),
        ),
        zone: optional(
          text('Zone of the member’s node. Set only if the cluster copies node topology labels to pods.', { max: 63 }),
        ),
        diskUsed: optional(integer('Percentage of the member’s volume that is in use.', { min: 0, max: 100 })),
        readinessLosses: optional(readinessLosses),
      }),
      'Members (pods) of the order book, sorted by name.',
      { max: 9 },
    ),
  ),
  suspectNodes: optional(suspectNodes),
  exposed: optional(exposed()),
  volumeSize: optional(
    text('Size of the smallest volume, as a Kubernetes quantity. Absent until a claim is bound.', { max: 32 }),
  ),
  timeline: optional(
    integer(
      'Number of the current history. It is absent for the first, and increases with each accepted data loss, restore in place and demotion.',
      { min: 2, max: 999_999 },
    ),
  ),
  symbols: optional(symbolsStatus),
  balances: optional(balancesStatus),
  recovery: optional(recoveryStatus),
  transition: optional(transitionStatus),
  phase: optional(phaseStatus),
  state: optional(
    text('Summary for kubectl get: Serving, Healthy standby, or the reason of the Ready condition.', { max: 1024 }),
  ),
  backup: optional(backupStatus),
  lastBackupTime: optional(time('Time of the most recent completed backup snapshot.')),
  lastVerifiedRestoreTime: optional(
    time('Time at which a backup was last verified by restoring it and comparing it with the live order book.'),
  ),
  lastRestoreSeconds: optional(
    integer(
      'Duration of the last verification restore in seconds, rounded up. Use it as an estimate of the recovery time.',
      {
        min: 0,
        max: 1_000_000,
      },
    ),
  ),
});

export { spec as orderBookSpec };
export type OrderBookSpec = Static<typeof spec>;
export type OrderBookStatus = Static<typeof status>;
export type OrderBookSymbol = OrderBookSpec['symbols'][number];
export type OrderBookMember = NonNullable<OrderBookStatus['members']>[number];

export type OrderBook = KubeObject & { spec: OrderBookSpec; status?: OrderBookStatus };
export const OrderBook: Resource<OrderBook> = {
  group: GROUP,
  version: VERSION,
  kind: 'OrderBook',
  plural: 'orderbooks',
  namespaced: true,
};

export const orderBookKind: KindDefinition<OrderBook> = {
  resource: OrderBook,
  singular: 'orderbook',
  shortName: 'ob',
  description:
    'OrderBook runs a price-time priority matching engine as a managed database. Every command is written to a journal before it is acknowledged.',
  spec: schemaNode(spec),
  status: schemaNode(status),
  rules: [...nameRules, bootstrapRule, standbyRule, shrinkRule, ...symbolsInEffectRules, ...balancesInEffectRules],
  conditions: {
    ...commonConditions,
    ...idleCondition,
    ...kstatusConditions,
    ...authenticatedCondition,
    ...isolatedCondition,
    ...exposedCondition,
    Published:
      'The message broker is accepting trades. While this is False, trades are buffered on the volume. Present only when spec.publish is set.',
    PublishingDurable:
      'The settings of the Kafka topics keep acknowledged records when a broker fails. Present only when spec.publish.type is Kafka.',
    PublishingSecure:
      'The connection to the broker uses TLS, and credentials are read only from the required Secret key. Present only when spec.publish is set.',
    BackedUp:
      'Every command is being archived to the backup target within seconds. Orders never wait for an upload. Present only when spec.backup is set.',
    BackupsIntact:
      'The retained backups have lost no object in the last day, and their encryption keys are available. Present only when spec.backup is set.',
    BackupVerified:
      'The latest backup was restored and matches the live order book. Present only when spec.backup is set and its verify field is true.',
    ...upToDateCondition,
    Hibernated:
      'The pods are stopped, on request or because the order book received no commands for spec.hibernation.afterIdleSeconds. Present only when spec.hibernation or the sluice.dev/hibernate annotation is set.',
    Diverged:
      'The state of a member differs from that of the majority, and the member is restarting to rebuild it. Present only with more than one member.',
    ReplicatedLog: 'Present, and False, only while the order book runs with a file journal and has not been converted.',
    MembersSpread:
      'No two members run on the same node, and no quorum in one domain of spec.spread. Present only with more than one member.',
    NodeSuspect: 'A member runs on a node that shows signs of failure. Present only with more than one member.',
    Degraded: 'A pod has a persistent error. Present only while it lasts.',
    Transitioning: 'A restore in place or a demotion is in progress. Present only while one is requested.',
    RequestUnfulfilled:
      'An annotation requests something that the operator ignores or defers. Present only while that lasts.',
    VolumeSized: 'The volumes have the size and the StorageClass that spec.storage requests.',
  },
  columns: [
    { name: 'Version', type: 'string', jsonPath: '.status.version', description: 'Version that is currently running.' },
    conditionColumn('Ready', 'Ready', 'status'),
    { name: 'Leader', type: 'string', jsonPath: '.status.leader', description: 'Pod name of the current leader.' },
    {
      name: 'Members',
      type: 'integer',
      jsonPath: '.status.readyReplicas',
      description: 'Number of ready members (pods).',
    },
    {
      name: 'Sequence',
      type: 'string',
      jsonPath: '.status.sequence',
      description: 'Sequence number of the last acknowledged command.',
    },
    {
      name: 'Lag',
      type: 'string',
      jsonPath: '.status.lag',
      description: 'Number of commands by which the slowest member trails the leader.',
    },
    {
      name: 'Backup',
      type: 'date',
      jsonPath: '.status.lastBackupTime',
      description: 'Time since the most recent backup snapshot.',
    },
    ageColumn,
    {
      name: 'State',
      type: 'string',
      jsonPath: '.status.state',
      description: 'Serving, Healthy standby, or why the order book is not ready.',
    },
    {
      name: 'Epoch',
      type: 'string',
      jsonPath: '.status.epoch',
      description: 'Leader epoch, which increases each time a leader takes over.',
      wide: true,
    },
    conditionColumn('Published', 'Published', 'status', true),
    conditionColumn('Reason', 'Ready', 'reason', true),
  ],
};
