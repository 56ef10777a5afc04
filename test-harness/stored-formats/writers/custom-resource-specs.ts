const expose = { host: 'shop.example', path: '/api', gatewayName: 'public' };
const jwt = { issuer: 'https://issuer.example', audience: 'shop' };
const keys = [{ kty: 'OKP', kid: 'one', alg: 'EdDSA', use: 'sig', crv: 'Ed25519', x: 'A'.repeat(43) }];
const app = { version: '1.0.0', image: 'registry.example/app:1.0.0', ports: [{ name: 'http', containerPort: 8080 }] };
const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];

/** Objects that use the fields of the first v1alpha1 schema that its samples leave out. */
export const specs = [
  {
    kind: 'AppDeployment',
    name: 'canary',
    spec: {
      ...app,
      template: { metadata: { annotations: { team: 'shop' } } },
      strategy: {
        type: 'Canary',
        canary: { steps: [{ weight: 10, pauseSeconds: 30, analysis: ['errors'] }, { weight: 100 }] },
      },
      drain: { mode: 'Hook', hook: { path: '/drain', portName: 'http' }, longLived: 'Close' },
      analysis: [{ name: 'errors', query: 'sum(errors{revision="$revision"})', min: '0', max: '0.01' }],
      rollback: { automatic: false, onFailedAnalysis: 'Pause' },
      expose,
    },
  },
  {
    kind: 'AppDeployment',
    name: 'blue-green',
    spec: {
      ...app,
      strategy: { type: 'BlueGreen', blueGreen: { autoPromote: false } },
      expose: { host: 'shop.example', ingressClassName: 'nginx' },
    },
  },
  {
    kind: 'SequenceCounter',
    name: 'postgres',
    spec: {
      ordering: 'Gapless',
      store: { type: 'Postgres', postgres: { secretName: 'database' } },
      counters: [
        { name: 'cyclic', start: 5, min: 1, max: 999, cycle: true },
        {
          name: 'yearly',
          format: { prefix: 'INV-{year}-', padding: 6, yearlyReset: { timeZone: 'Europe/Amsterdam' } },
        },
      ],
      auth: { jwt: { ...jwt, jwks: { keys } } },
      expose,
    },
  },
  { kind: 'SequenceCounter', name: 'redis', spec: { store: { type: 'Redis', redis: { secretName: 'redis' } } } },
  {
    kind: 'SequenceCounter',
    name: 'etcd',
    spec: { ordering: 'Confirmed', store: { type: 'Etcd', etcd: { secretName: 'etcd' } } },
  },
  {
    kind: 'OrderBook',
    name: 'authenticated',
    spec: {
      symbols,
      storage: { storageClassName: 'fast' },
      deletionPolicy: 'Delete',
      auth: { jwt: { ...jwt, jwksURL: 'https://issuer.example/jwks' } },
    },
  },
  {
    kind: 'OrderBook',
    name: 'managed',
    spec: {
      symbols,
      replicas: 3,
      journal: { type: 'JetStream' },
      spread: {},
      publish: { subject: 'trades.spot', secretName: 'broker' },
      backup: {
        schedule: '0 3 * * *',
        target: { s3: { bucket: 'books', prefix: 'shop', endpoint: 'https://s3.example', secretName: 'bucket' } },
      },
      channel: 'stable',
      upgrade: 'InWindow',
      maintenance: { windows: [{ days: ['Sun'], startTime: '02:00' }] },
      bootstrap: { recovery: { orderBookName: 'spot', toSequence: '34' } },
      hibernation: { afterIdleSeconds: 3_600 },
    },
  },
  {
    kind: 'OrderBook',
    name: 'recovered',
    spec: {
      symbols,
      bootstrap: { recovery: { target: { volume: { claimName: 'backups' } }, toTime: '2023-11-14T22:13:20Z' } },
    },
  },
] as const;
