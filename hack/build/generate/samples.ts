import { allKinds, type ObjectOf, RELEASE } from '@sluice/api';
import { Document, isMap, isScalar, stringify } from 'yaml';
import { apiVersionOf } from '../../../operator/runtime/kube/object.ts';
import type { GeneratedFile, Generator } from './generator.ts';

/** A spec as a user writes it. All fields are optional, so that those with a default can be omitted. */
type Written<T> = T extends readonly (infer U)[]
  ? readonly Written<U>[]
  : T extends object
    ? { readonly [K in keyof T]?: Written<T[K]> }
    : T;

type KindName = keyof typeof allKinds;
type Specs = { [K in KindName]: ObjectOf<(typeof allKinds)[K]>['spec'] };

interface Sample<K extends KindName = KindName> {
  readonly file: string;
  readonly kind: K;
  readonly name: string;
  /** The comment on the first line of the file, which describes what the sample creates. */
  readonly gives: string;
  readonly spec: Written<Specs[K]>;
}

function sample<K extends KindName>(kind: K, rest: Omit<Sample<K>, 'kind'>): Sample<K> {
  return { kind, ...rest };
}

const spotSymbols = [
  { name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' },
  { name: 'ETH-EUR', tickSize: '0.01', lotSize: '0.001' },
] as const;

/** Returns the same spec as workloads/<name>/app.yaml, which `./deploy-apps` rolls out. */
const sampleApp = (name: 'go-app' | 'node-app', request: string, limit: string): Written<Specs['AppDeployment']> => ({
  version: '1.0.0',
  image: `sluice/${name}:1.0.0`,
  replicas: 3,
  ports: [
    { name: 'http', containerPort: 8080 },
    { name: 'metrics', containerPort: 9090 },
  ],
  drain: { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300 },
  template: {
    spec: {
      containers: [
        {
          name: 'app',
          securityContext: { readOnlyRootFilesystem: true },
          resources: { requests: { cpu: '20m', memory: request }, limits: { memory: limit } },
          readinessProbe: { httpGet: { path: '/readyz', port: 'metrics' }, periodSeconds: 2 },
          livenessProbe: { httpGet: { path: '/healthz', port: 'metrics' } },
        },
      ],
    },
  },
});

export const samples: readonly Sample[] = [
  sample('OrderBook', {
    file: 'orderbook.yaml',
    name: 'spot',
    gives: 'A single-member order book with two symbols, which can be scaled up without downtime.',
    spec: {
      symbols: spotSymbols,
      auth: { allowAnonymous: true },
    },
  }),
  sample('OrderBook', {
    file: 'orderbook-members.yaml',
    name: 'futures',
    gives: 'A highly available order book: three members, of which any one can fail.',
    spec: {
      symbols: [{ name: 'BTC-PERP', tickSize: '0.5', lotSize: '0.001' }],
      replicas: 3,
      auth: { allowAnonymous: true },
    },
  }),
  sample('OrderBook', {
    file: 'orderbook-backup.yaml',
    name: 'options',
    gives: 'An order book with verified backups to a volume, and 30 days of point-in-time recovery.',
    spec: {
      symbols: [{ name: 'BTC-PUT', tickSize: '0.5', lotSize: '0.001' }],
      backup: { schedule: '0 * * * *', target: { volume: { claimName: 'options-backups' } }, initialVolumeSize: '5Gi' },
      auth: { allowAnonymous: true },
    },
  }),
  sample('OrderBook', {
    file: 'orderbook-trading.yaml',
    name: 'exchange',
    gives: 'A secured order book with balances, fees and API keys. docs/order-book/trading-bot.md deploys it.',
    spec: {
      symbols: [{ name: 'BTC-EUR', tickSize: '1', lotSize: '0.00000001', fees: { maker: '0.1%', taker: '0.2%' } }],
      replicas: 3,
      balances: { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 8 })) },
      auth: { jwt: { issuer: 'https://issuer.example', audience: 'exchange' } },
      apiKeys: { secretName: 'exchange-api-keys' },
      publicMarketData: true,
      publish: {
        addresses: ['nats://nats:4222'],
        subject: 'trades.exchange',
        accountEvents: { subject: 'events.exchange' },
        stream: { size: '512Mi' },
        credentials: { secretName: 'nats-login' },
        allowPlaintext: true,
      },
      history: { url: 'http://history:8080', allowPlaintext: true },
    },
  }),
  sample('OrderBook', {
    file: 'orderbook-all-fields.yaml',
    name: 'spot-tuned',
    gives: 'An order book that shows most optional fields. docs/reference/order-book.md lists all of them.',
    spec: {
      symbols: [
        {
          name: 'BTC-EUR',
          tickSize: '0.01',
          lotSize: '0.0001',
          risk: { maxQuantity: '10', maxNotional: '500000', maxOpenNotional: '2000000', maxPriceDistance: '5%' },
        },
      ],
      version: RELEASE,
      replicas: 1,
      journal: { fsync: 'EveryBatch', snapshotEvery: 1_000_000 },
      storage: { size: '2Gi' },
      limits: {
        maxOrdersPerAccount: 10_000,
        ordersPerSecondPerAccount: 1000,
        maxOpenOrders: 250_000,
        maxPending: 10_000,
      },
      cpu: '100m',
      paused: false,
      suspend: false,
      accounts: [
        { name: 'alice', maxOrders: 100, ordersPerSecond: 50, risk: [{ symbol: 'BTC-EUR', maxQuantity: '1' }] },
      ],
      binary: { port: 8090 },
      publish: {
        type: 'JetStream',
        addresses: ['nats://nats:4222'],
        subject: 'trades.spot-tuned',
        credentials: { secretName: 'nats-login' },
        allowPlaintext: true,
        stream: { replicas: 1, size: '1Gi' },
        outboxSize: '256Mi',
      },
      backup: {
        schedule: '0 * * * *',
        target: {
          s3: { bucket: 'books', prefix: 'spot', endpoint: 'https://minio.storage:9000', secretName: 'backups' },
        },
        encryption: { secretName: 'backups' },
        retentionDays: 30,
        verify: true,
      },
      auth: { allowAnonymous: true },
      deletionPolicy: 'Retain',
    },
  }),
  sample('Backup', {
    file: 'on-demand-backup.yaml',
    name: 'before-upgrade',
    gives: 'An on-demand snapshot of the order book in orderbook-backup.yaml.',
    spec: { orderBookName: 'options' },
  }),
  sample('FleetUpgrade', {
    file: 'fleetupgrade-all-fields.yaml',
    name: 'production-to-1-1-0',
    gives: 'Upgrades the production order books and counters that have spec.upgrade: Fleet, during working hours.',
    spec: {
      version: RELEASE,
      kinds: ['OrderBook', 'SequenceCounter'],
      selector: { matchLabels: { environment: 'production' } },
      exclude: [{ namespace: 'acme', name: 'spot' }],
      waves: [1, 10, 50, 100],
      soakSeconds: 600,
      allowUncheckedErrors: false,
      maxConcurrent: 5,
      progressDeadlineSeconds: 600,
      maintenance: {
        windows: [
          {
            days: ['Mon', 'Tue', 'Wed', 'Thu'],
            startTime: '09:00',
            durationSeconds: 25_200,
            timeZone: 'Europe/Amsterdam',
          },
        ],
      },
      includeUnready: false,
      paused: false,
    },
  }),
  sample('SequenceCounter', {
    file: 'sequencecounter.yaml',
    name: 'invoices',
    gives: 'Three replicas that issue numbers in strict order through POST /v1/next.',
    spec: { replicas: 3, ordering: 'Strict', auth: { allowAnonymous: true } },
  }),
  sample('SequenceCounter', {
    file: 'sequencecounter-all-fields.yaml',
    name: 'tickets',
    gives: 'Two named counters with Unique ordering, which keeps serving during an API server outage.',
    spec: {
      replicas: 2,
      ordering: 'Unique',
      version: RELEASE,
      store: { type: 'Lease' },
      counters: [
        { name: 'default', start: 1, step: 1 },
        { name: 'refunds', start: 1_000_000, step: 10 },
      ],
      leaseDurationSeconds: 3,
      outageBudgetSeconds: 600,
      paused: false,
      auth: { allowAnonymous: true },
    },
  }),
  sample('AppDeployment', {
    file: 'appdeployment-go.yaml',
    name: 'go-app',
    gives: 'The sample app in Go; `./deploy-apps go-app` builds its image and rolls it out in the same way.',
    spec: sampleApp('go-app', '32Mi', '128Mi'),
  }),
  sample('AppDeployment', {
    file: 'appdeployment-node.yaml',
    name: 'node-app',
    gives: 'The sample app in Node.js; `./deploy-apps node-app` builds its image and rolls it out in the same way.',
    spec: sampleApp('node-app', '64Mi', '192Mi'),
  }),
  sample('AppDeployment', {
    file: 'appdeployment-all-fields.yaml',
    name: 'shop',
    gives: 'An app that shows the common optional fields. docs/reference/app-deployment.md lists all of them.',
    spec: {
      version: '1.4.2',
      image: 'sluice/node-app:1.0.0',
      replicas: 3,
      ports: [{ name: 'http', containerPort: 8080, servicePort: 80 }],
      template: {
        metadata: { labels: { team: 'shop' } },
        spec: {
          containers: [{ name: 'app', resources: { requests: { cpu: '20m', memory: '64Mi' } } }],
        },
      },
      strategy: { type: 'Rolling', rolling: { maxSurge: '25%', maxUnavailable: 0 } },
      drain: { mode: 'Auto', quietSeconds: 3, deadlineSeconds: 300, maxDraining: 10 },
      minReadySeconds: 5,
      progressDeadlineSeconds: 600,
      autoscaling: { minReplicas: 3, maxReplicas: 6, targetCPUUtilizationPercentage: 60 },
      disruption: { enabled: true, maxUnavailable: 1 },
      paused: false,
      revisionHistoryLimit: 5,
    },
  }),
];

export function sampleObject({ kind, name, spec }: Sample) {
  return { apiVersion: apiVersionOf(allKinds[kind].resource), kind, metadata: { name }, spec };
}

export const sampleGenerator: Generator = {
  name: 'samples',
  directories: ['config/samples'],
  files: () => [...samples.map(sampleFile), kustomization(), symbolsFile()],
};

function sampleFile(entry: Sample): GeneratedFile {
  const document = new Document(sampleObject(entry), { version: '1.1' });
  document.commentBefore = ` ${entry.gives}\n Generated from operator/api by \`make generate\`; do not edit.`;
  commentFields(document, entry.kind);
  return { path: `config/samples/${entry.file}`, content: document.toString({ lineWidth: 120 }) };
}

/** Lists the samples that can run together in one cluster: one per kind and app. */
function kustomization(): GeneratedFile {
  const resources = samples
    .map(({ file }) => file)
    .filter((file) => !/-(all-fields|members|backup|trading)\.yaml$/.test(file));
  const yaml = stringify({ apiVersion: 'kustomize.config.k8s.io/v1beta1', kind: 'Kustomization', resources });
  return {
    path: 'config/samples/kustomization.yaml',
    content: `# One sample for each kind and app. Generated by \`make generate\`; do not edit.\n${yaml}`,
  };
}

/** Returns the symbols file for an order book that runs without a cluster, with the symbols of the first sample. */
function symbolsFile(): GeneratedFile {
  const yaml = stringify({ symbols: spotSymbols });
  return {
    path: 'config/samples/symbols.yaml',
    content: `# For an order book without a cluster: npx sluice-orderbook --symbols config/samples/symbols.yaml\n# Generated by \`make generate\`; do not edit.\n${yaml}`,
  };
}

/** Adds the schema's description as a comment above each field of the spec. */
function commentFields(document: Document, kind: KindName): void {
  const spec = document.get('spec');
  if (!isMap(spec)) return;
  const fields = allKinds[kind].spec.properties ?? {};
  for (const { key, value } of spec.items) {
    if (!isScalar(key)) continue;
    key.commentBefore = ` ${fields[String(key.value)]?.description}`;
    // 1.0.0 needs no quotes, but without them a user who changes it to 1.1 would get a YAML number.
    if (key.value === 'version' && isScalar(value)) value.type = 'QUOTE_DOUBLE';
  }
}
