// A spec of each kind that sets as many fields as the validation rules allow together, with long values where a length
// limit applies.

const revoked = {
  ids: Array.from({ length: 256 }, (_, id) => `${id}`.padEnd(128, 'x')),
  issuedBefore: '2026-12-24T18:00:00Z',
};
const jwt = { issuer: 'https://issuer.example', audience: 'shop', jwksURL: 'http://issuer.auth.svc:8080/jwks' };

export const maximalAppDeployment = {
  version: '1.4.2_rc-1',
  image: `registry.example:5000/shop/app:1.4.2@sha256:${'0'.repeat(64)}`,
  replicas: 1000,
  ports: Array.from({ length: 16 }, (_, n) => ({
    name: `port-${n}`,
    containerPort: 8000 + n,
    servicePort: 80 + n,
    appProtocol: 'kubernetes.io/h2c',
  })),
  template: {
    metadata: { labels: { team: 'shop' }, annotations: { note: 'x'.repeat(4096) } },
    spec: { containers: [{ name: 'app', env: [{ name: 'A', value: 'b' }] }], terminationGracePeriodSeconds: 30 },
  },
  strategy: {
    type: 'Canary',
    rolling: { maxSurge: 2, maxUnavailable: '10%' },
    canary: {
      steps: Array.from({ length: 20 }, (_, n) => ({
        weight: 5 * n,
        pauseSeconds: 60,
        analysis: ['errors'],
        gates: ['smoke'],
      })),
      match: [
        ...Array.from({ length: 3 }, (_, n) => ({ header: `X-Preview-${n}`, value: 'x'.repeat(63) })),
        { cookie: 'preview', value: 'yes' },
      ],
    },
  },
  drain: {
    mode: 'Hook',
    quietSeconds: 60,
    deadlineSeconds: 86_400,
    maxDraining: 1000,
    hook: { path: '/drain', portName: 'port-0' },
  },
  activityQuery: '$window'.padEnd(2048, 'q'),
  analysis: [
    {
      name: 'errors',
      query: 'q'.repeat(2048),
      min: '-1',
      max: '0.1',
      minimumSamples: 0,
      failureLimit: 1000,
      timeoutSeconds: 86_400,
    },
  ],
  gates: [
    {
      name: 'migrate',
      before: 'Pods',
      timeoutSeconds: 86_400,
      job: { image: 'tools:1', command: ['migrate'], args: ['up'], env: [{ name: 'A', value: 'b' }] },
    },
    {
      name: 'smoke',
      before: 'NextStep',
      webhook: { url: 'https://tests.example/run', headers: [{ name: 'X-Team', value: 'shop' }] },
    },
  ],
  configMaps: [{ name: 'shop.config' }],
  rollback: { automatic: false, onFailedAnalysis: 'Pause' },
  minReadySeconds: 3600,
  progressDeadlineSeconds: 86_400,
  upgrade: 'Fleet',
  maintenance: { windows: [{ days: ['Sun'], startTime: '02:00', durationSeconds: 86_400, timeZone: 'UTC' }] },
  autoscaling: {
    minReplicas: 1000,
    maxReplicas: 1000,
    targetCPUUtilizationPercentage: 100,
    targetMemoryUtilizationPercentage: 100,
  },
  disruption: { enabled: false, maxUnavailable: '100%' },
  expose: {
    host: 'app.example.com',
    path: '/shop',
    gatewayName: 'public',
    gatewayNamespace: 'gateways',
    sectionName: 'https',
    annotations: { 'example.com/team': 'shop' },
    filters: Array.from({ length: 16 }, () => ({
      type: 'RequestHeaderModifier',
      requestHeaderModifier: { remove: ['x'.repeat(256)] },
    })),
    timeouts: { request: '99999h99999m99999s99999ms', backendRequest: '10s' },
  },
  paused: true,
  revisionHistoryLimit: 100,
};

const publicKeys = [
  { kty: 'RSA', kid: 'rsa', alg: 'RS256', use: 'sig', n: 'A'.repeat(2048), e: 'AQAB' },
  { kty: 'EC', kid: 'ec', alg: 'ES256', use: 'sig', crv: 'P-256', x: 'A'.repeat(43), y: 'A'.repeat(43) },
  { kty: 'OKP', kid: 'okp', alg: 'EdDSA', use: 'sig', crv: 'Ed25519', x: 'A'.repeat(43) },
];

const selector = {
  matchLabels: Object.fromEntries(Array.from({ length: 16 }, (_, n) => [`label-${n}`, 'x'])),
  matchExpressions: Array.from({ length: 16 }, () => ({ key: 'team', operator: 'In', values: ['risk', 'trading'] })),
};
const networkPolicy = {
  mode: 'Disabled',
  clients: Array.from({ length: 16 }, () => ({ namespaceSelector: selector, podSelector: selector })),
};

const metadata = {
  labels: Object.fromEntries(Array.from({ length: 32 }, (_, n) => [`example.com/label-${n}`, 'x'.repeat(63)])),
  annotations: { 'example.com/note': 'x'.repeat(4096) },
};
const resources = {
  requests: { cpu: '500m', memory: '1Gi', 'ephemeral-storage': '10Mi' },
  limits: { cpu: 2, memory: '2Gi', 'ephemeral-storage': '100Mi' },
};
const zones = [{ key: 'topology.kubernetes.io/zone', operator: 'In', values: ['a', 'b'] }];
/** All pod settings except topologySpreadConstraints, which an OrderBook cannot combine with `spread`. */
const pod = {
  ...metadata,
  resources,
  nodeSelector: { 'example.com/pool': 'trading' },
  tolerations: [{ key: 'dedicated', operator: 'Equal', value: 'trading', effect: 'NoExecute', tolerationSeconds: 60 }],
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: zones }] },
    },
  },
  priorityClassName: 'trading',
  imagePullSecrets: Array.from({ length: 16 }, (_, n) => ({ name: `registry-${n}` })),
  securityContext: { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 },
};
const topologySpreadConstraints = [{ maxSkew: 1, topologyKey: 'example.com/rack', whenUnsatisfiable: 'DoNotSchedule' }];
const service = { type: 'LoadBalancer', annotations: metadata.annotations };

const upgradePolicy = {
  channel: 'stable',
  paused: true,
  maintenance: {
    windows: Array.from({ length: 14 }, () => ({
      days: ['Sat', 'Sun'],
      startTime: '23:59',
      durationSeconds: 86_400,
      timeZone: 'Europe/Amsterdam',
    })),
  },
  upgrade: 'InWindow',
};

export const maximalSequenceCounter = {
  replicas: 9,
  ordering: 'Confirmed',
  version: '1.1.0-rc.1',
  ...upgradePolicy,
  store: {
    type: 'Postgres',
    rehearse: true,
    ledgerName: 'eu/numbers',
    postgres: { secretName: 'ledger-db', table: 'ledger' },
  },
  counters: Array.from({ length: 32 }, (_, n) => ({
    name: `counter-${n}`,
    start: 1,
    step: 1_000_000,
    min: 0,
    max: Number.MAX_SAFE_INTEGER,
    cycle: true,
    format: {
      prefix: 'NL-',
      suffix: '/A',
      padding: 20,
      encoding: 'Crockford32',
    },
    subjects: Array.from({ length: 32 }, (_, subject) => `${subject}`.padEnd(256, 'x')),
    readers: Array.from({ length: 32 }, (_, reader) => `${reader}`.padEnd(256, 'y')),
  })),
  leaseDurationSeconds: 60,
  outageBudgetSeconds: 86_400,
  limits: { numbersPerSecondPerSubject: 1_000_000 },
  auth: { jwt: { issuer: jwt.issuer, audience: jwt.audience, jwks: { keys: publicKeys }, revoked } },
  tls: { secretName: 'numbers-tls' },
  accessLog: true,
  networkPolicy,
  expose: { host: 'numbers.example.com', ingressClassName: 'nginx', tls: { secretName: 'numbers-tls' } },
  deletionPolicy: 'Delete',
  pod: { ...pod, topologySpreadConstraints },
  serviceAccount: metadata,
  service,
};

const risk = {
  maxQuantity: '999999999000000000',
  maxNotional: '1.000000000000000001',
  maxOpenNotional: '9007199254',
  maxPriceDistance: '9999.99%',
};

const assets = Array.from({ length: 512 }, (_, n) => ({
  name: String(n).padStart(32, 'A'),
  decimals: n === 0 ? 15 : 6,
}));
const fees = { maker: '9.9999%', taker: '10.0000%' };

export const maximalOrderBook = {
  symbols: Array.from({ length: 256 }, (_, n) => ({
    name: `SYM-${n}`,
    tickSize: '0.000000001',
    lotSize: '999999999',
    risk,
    baseAsset: assets[n + 1]?.name,
    quoteAsset: assets[0]?.name,
    fees,
  })),
  version: '1.0.0',
  replicas: 9,
  journal: { type: 'Replicated', fsync: 'EveryBatch', snapshotEvery: 1_000_000_000 },
  storage: { size: '64Ti', maxSize: '64Ti', storageClassName: 'standard' },
  limits: {
    maxOrdersPerAccount: 1_000_000,
    ordersPerSecondPerAccount: 1_000_000,
    maxOpenOrders: 10_000_000,
    maxPending: 1_000_000,
  },
  cpu: '64',
  accounts: Array.from({ length: 1000 }, (_, n) => ({
    name: `auth0|${n}`,
    maxOrders: 1_000_000,
    ordersPerSecond: 1_000_000,
    risk: n < 20 ? Array.from({ length: 64 }, (__, m) => ({ symbol: `SYM-${m}`, ...risk })) : [],
    fees: n < 20 ? Array.from({ length: 16 }, (__, m) => ({ symbol: `SYM-${m}`, ...fees })) : [fees],
  })),
  balances: { assets, feeAccount: 'auth0|venue', allowCancelOpenOrders: true },
  apiKeys: { secretName: 'spot-api-keys' },
  publicMarketData: true,
  webPage: true,
  binary: { port: 65_535 },
  auth: { jwt },
  tls: { secretName: 'spot-tls' },
  accessLog: true,
  networkPolicy,
  deletionPolicy: 'Delete',
  spread: { topologyKey: 'topology.kubernetes.io/region' },
  publish: {
    type: 'JetStream',
    addresses: Array.from({ length: 9 }, (_, n) => `tls://nats-${n}.nats.brokers.svc.cluster.local:65535`),
    subject: 'trades.spot',
    accountEvents: { subject: 'events.spot' },
    credentials: { secretName: 'broker' },
    ca: { secretName: 'broker-ca', key: 'ca.crt' },
    clientCertificate: { secretName: 'broker-client' },
    allowPlaintext: true,
    stream: { replicas: 5, size: '900Gi' },
    outboxSize: '900Gi',
  },
  history: { url: 'https://history:8080', caBundle: '-----BEGIN CERTIFICATE-----', allowPlaintext: true },
  backup: {
    schedule: '*/5 0-6 1,15 * 1-5',
    target: {
      s3: {
        bucket: 'books',
        prefix: 'spot/',
        endpoint: 'https://minio.example:9000',
        region: 'eu-west-1',
        credentials: 'PodIdentity',
        roleArn: 'arn:aws:iam::111122223333:role/books',
        secretName: 'books-s3',
      },
    },
    encryption: { secretName: 'books-key' },
    previousKeys: [{ secretName: 'books-key-1' }],
    retentionDays: 3650,
    verify: false,
    pod: { ...pod, topologySpreadConstraints },
    serviceAccount: metadata,
  },
  ...upgradePolicy,
  bootstrap: {
    recovery: {
      orderBookName: 'old',
      namespace: 'old-shop',
      target: { volume: { claimName: 'old-books' } },
      uid: '0b1c6a52-7a3e-4a1d-9c57-3f0e8d2b6a41-2',
      encryption: { secretName: 'old-key' },
      previousKeys: [{ secretName: 'older-key' }],
      standby: false,
      toSequence: '18446744073709551615',
    },
  },
  suspend: true,
  hibernation: { afterIdleSeconds: 31_536_000 },
  pod: { ...pod, sidecarResources: resources },
  serviceAccount: metadata,
  service,
};
