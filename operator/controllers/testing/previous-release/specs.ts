// Specs that between them use every setting that reaches a pod template. None sets `version`.

const auth = { allowAnonymous: true };
const jwt = { issuer: 'https://issuer.example', audience: 'shop' };
const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
const encryption = { secretName: 'backup-key' };
const s3 = {
  bucket: 'books',
  region: 'eu-west-1',
  credentials: 'PodIdentity',
  roleArn: 'arn:aws:iam::111122223333:role/a',
};
const shared = {
  auth: { jwt },
  tls: { secretName: 'tls' },
  accessLog: true,
  tracing: { endpoint: 'http://collector:4318' },
  pod: {
    labels: { team: 'payments' },
    nodeSelector: { disk: 'ssd' },
    imagePullSecrets: [{ name: 'own-login' }],
    resources: { requests: { memory: '200Mi' } },
  },
};

export const specs = {
  SequenceCounter: {
    minimal: { auth },
    'fleet-member': { auth, channel: 'stable', upgrade: 'Fleet' },
    'held-back': { auth, channel: 'fast', upgrade: 'Never', ordering: 'Unique' },
    'all-settings': {
      ...shared,
      ordering: 'Gapless',
      store: { type: 'Postgres', postgres: { secretName: 'database' } },
      counters: [{ name: 'invoices', start: 10, max: 9999, format: { prefix: 'NL-', padding: 6 }, subjects: ['shop'] }],
      limits: { numbersPerSecondPerSubject: 100 },
    },
  },
  OrderBook: {
    minimal: { auth, symbols },
    'file-journal': { auth, symbols, journal: { type: 'File' }, channel: 'stable', upgrade: 'Fleet' },
    'fleet-member': { auth, symbols, journal: { type: 'Replicated' }, channel: 'stable', upgrade: 'Fleet' },
    'backup-volume': { auth, symbols, backup: { schedule: '0 * * * *', target: { volume: { claimName: 'backups' } } } },
    standby: {
      auth,
      symbols,
      backup: { schedule: '0 * * * *', target: { s3 }, encryption },
      bootstrap: { recovery: { orderBookName: 'primary', target: { s3 }, encryption, standby: true } },
    },
    'all-settings': {
      ...shared,
      replicas: 3,
      cpu: '1',
      journal: { snapshotEvery: 10_000 },
      symbols: [
        { ...symbols[0], fees: { maker: '0.1%', taker: '0.2%' }, minQuantity: '0.001', risk: { maxQuantity: '10' } },
      ],
      accounts: [{ name: 'alice', maxOrders: 100 }],
      balances: {
        assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 8 })),
        acceptUndatedTransfers: true,
      },
      apiKeys: { secretName: 'api-keys' },
      publicMarketData: true,
      webPage: true,
      binary: {},
      spread: { topologyKey: 'topology.kubernetes.io/zone' },
      publish: {
        addresses: ['tls://nats:4222'],
        subject: 'trades',
        accountEvents: { subject: 'events' },
        credentials: { secretName: 'broker' },
        ca: { secretName: 'broker-ca' },
        clientCertificate: { secretName: 'broker-client' },
      },
      history: { url: 'https://history:8080' },
      backup: { schedule: '0 * * * *', target: { s3 }, encryption },
    },
    balances: {
      auth,
      symbols,
      replicas: 3,
      balances: { assets: ['BTC', 'EUR'].map((name) => ({ name, decimals: 8 })) },
    },
  },
} as const;
