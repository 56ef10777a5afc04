import { networkPolicyRejections, podSettingsRejections, type Rejection, rejectionsOf } from './rejections.ts';

const symbol = { name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' };
const { create, update, named } = rejectionsOf('OrderBook', { symbols: [symbol], auth: { allowAnonymous: true } });

const s3 = { bucket: 'books', secretName: 'books-s3' };
const azure = { storageAccount: 'shop', container: 'books' };
const gcs = { bucket: 'books' };
const backup = (change: object) => ({ backup: { schedule: '0 * * * *', target: { s3 }, ...change } });
const window = { startTime: '02:00' };
const nats = { addresses: ['tls://nats.brokers:4222'], subject: 'trades.spot' };
const publish = (change: object) => ({ publish: { ...nats, ...change } });
const risk = (limits: object) => ({ symbols: [{ ...symbol, risk: limits }] });
const eur = { name: 'EUR', decimals: 6 };
const assets = (btc: object = {}) => ({ balances: { assets: [{ name: 'BTC', decimals: 8, ...btc }, eur] } });
const fees = { maker: '0%', taker: '0.1%' };

function standbyOf(more: object = {}) {
  const uid = '0b1c6a52-7a3e-4a1d-9c57-3f0e8d2b6a41';
  return { bootstrap: { recovery: { orderBookName: 'old', standby: true, uid, target: { s3 }, ...more } } };
}

export const orderBookRejections: readonly Rejection[] = [
  ...networkPolicyRejections(create),
  ...podSettingsRejections(create),
  create(
    'spread together with topologySpreadConstraints',
    { replicas: 3, spread: {}, pod: { topologySpreadConstraints: [] } },
    'may have only one of spread and pod.topologySpreadConstraints',
  ),
  create('API keys without tokens', { apiKeys: { secretName: 'keys' } }, 'apiKeys requires auth.jwt'),
  create('public market data without tokens', { publicMarketData: true }, 'publicMarketData requires auth.jwt'),
  create('fees without balances', { symbols: [{ ...symbol, fees }] }, 'fees of a symbol require balances'),
  create('account fees without balances', { accounts: [{ name: 'a', fees: [fees] }] }, 'account require balances'),
  create('an asset in lower case', assets({ name: 'btc' }), 'upper-case letters and digits, such as "BTC"'),
  create('an asset with 19 decimals', assets({ decimals: 19 }), 'should be less than or equal to 18'),
  create(
    'a fee above 10%',
    { ...assets(), symbols: [{ ...symbol, fees: { ...fees, taker: '10.1%' } }] },
    'must be a percentage from "0%" to "10%"',
  ),
  create('no symbols', { symbols: undefined }, 'spec.symbols: Required value'),
  create('an empty list of symbols', { symbols: [] }, 'spec.symbols in body should have at least 1 items'),
  create('one symbol twice', { symbols: [symbol, symbol] }, 'spec.symbols[1]: Duplicate value: {"name":"BTC-EUR"}'),
  create('a symbol in lower case', { symbols: [{ ...symbol, name: 'btc' }] }, 'must be upper-case letters and digits'),
  create(
    'a symbol with a slash',
    { symbols: [{ ...symbol, name: 'BTC/EUR' }] },
    'must be upper-case letters and digits',
  ),
  create(
    'a symbol without a tick',
    { symbols: [{ ...symbol, tickSize: undefined }] },
    'spec.symbols[0].tickSize: Required value',
  ),
  create('a tick of zero', { symbols: [{ ...symbol, tickSize: '0.00' }] }, 'must be greater than zero'),
  create(
    'a negative tick',
    { symbols: [{ ...symbol, tickSize: '-0.01' }] },
    'must be a positive decimal number in quotes',
  ),
  create(
    'a tick in exponent form',
    { symbols: [{ ...symbol, tickSize: '1e-2' }] },
    'must be a positive decimal number in quotes',
  ),
  create('a tick that is a number', { symbols: [{ ...symbol, tickSize: 0.01 }] }, 'must be of type string'),
  create('a lot of zero', { symbols: [{ ...symbol, lotSize: '0' }] }, 'must be greater than zero'),
  create(
    'a lot with ten decimals',
    { symbols: [{ ...symbol, lotSize: '0.0000000001' }] },
    'at most 9 digits on each side',
  ),
  create('no members', { replicas: 0 }, 'should be greater than or equal to 1'),
  create('ten members', { replicas: 10 }, 'should be less than or equal to 9'),
  create('an unknown journal', { journal: { type: 'Kafka' } }, 'supported values: "File", "Replicated"'),
  create('two members', { replicas: 2 }, 'replicas must be odd'),
  create('a journal that is not forced to disk', { journal: { fsync: 'Never' } }, 'supported values: "EveryBatch"'),
  create('an invalid version', { version: 'v1' }, 'must be a version such as "1.0.0"'),
  create('a size in words', { storage: { size: 'big' } }, 'must be a Kubernetes quantity from "100Mi" to "64Ti"'),
  create('a size of 1 MiB', { storage: { size: '1Mi' } }, 'must be a Kubernetes quantity from "100Mi" to "64Ti"'),
  create('a CPU request of zero', { cpu: '0' }, 'must be a Kubernetes quantity from "10m" to "64"'),
  create('a CPU request in words', { cpu: 'one' }, 'must be a Kubernetes quantity from "10m" to "64"'),
  create('a size of a petabyte', { storage: { size: '1Pi' } }, 'must be a Kubernetes quantity from "100Mi" to "64Ti"'),
  create('no open orders', { limits: { maxOrdersPerAccount: 0 } }, 'should be greater than or equal to 1'),
  create(
    'too high a rate',
    { limits: { ordersPerSecondPerAccount: 2_000_000 } },
    'should be less than or equal to 1000000',
  ),
  create('an unknown deletion policy', { deletionPolicy: 'Keep' }, 'supported values: "Retain", "Delete"'),
  create('spread of a single member', { spread: {} }, 'spread requires more than one replica'),
  create('a certificate of another namespace', { tls: { secretName: 'other/tls' } }, 'must be the name of an object'),
  create('TLS without a Secret name', { tls: {} }, 'spec.tls.secretName: Required value'),
  create(
    'no authentication',
    { auth: undefined },
    'spec.auth: Required value: authentication must be configured: set "auth: {jwt:',
  ),
  update('authentication is removed', {}, { auth: undefined }, '"auth: {allowAnonymous: true}" to allow any client'),
  create('a subject with a space', publish({ subject: 'trades spot' }), 'must be words of letters, digits'),
  create('events on the subject of the trades', publish({ accountEvents: { subject: nats.subject } }), 'must differ'),
  create('a history without TLS', { history: { url: 'http://history:8080' } }, 'url must begin with https://'),
  create('a history with a path', { history: { url: 'https://history/v1' } }, 'a host and an optional port'),
  create('a broker without an address', publish({ addresses: undefined }), 'spec.publish.addresses: Required value'),
  create('an empty list of addresses', publish({ addresses: [] }), 'should have at least 1 items'),
  create('no subject', publish({ subject: undefined }), 'spec.publish.subject: Required value'),
  create(
    'an address without a scheme',
    publish({ addresses: ['nats:4222'] }),
    'must be nats://, tls:// (NATS with TLS)',
  ),
  create('a port above 65535', publish({ addresses: ['nats://a:65536'] }), 'must be nats://, tls:// (NATS with TLS)'),
  create(
    'a password in an address',
    publish({ addresses: ['nats://book:secret@nats:4222'] }),
    'put the user name and password in the credentials Secret',
  ),
  create('another broker', publish({ type: 'Pulsar' }), 'supported values: "JetStream", "Redis", "Kafka"'),
  create('Kafka with a NATS address', publish({ type: 'Kafka' }), 'type Kafka requires addresses that all begin with'),
  create('a Kafka address without its type', publish({ addresses: ['kafkas://a'] }), 'type JetStream requires'),
  create('plaintext Kafka', publish({ type: 'Kafka', addresses: ['kafka://a'] }), 'set "allowPlaintext: true"'),
  create(
    'Redis with a NATS address',
    publish({ type: 'Redis' }),
    'type Redis requires exactly one address, beginning with redis://',
  ),
  create(
    'two Redis servers',
    publish({ type: 'Redis', addresses: ['redis://a', 'redis://b'] }),
    'type Redis requires exactly one address',
  ),
  create(
    'NATS servers with and without TLS',
    publish({ addresses: ['nats://a', 'tls://b'] }),
    'type JetStream requires addresses that all begin with nats://',
  ),
  create(
    'certificates without TLS',
    publish({ addresses: ['nats://a'], allowPlaintext: true, ca: { secretName: 'broker' } }),
    'ca requires addresses that begin with tls://',
  ),
  create(
    'a Secret with a slash',
    publish({ credentials: { secretName: 'other/broker' } }),
    'must be the name of an object',
  ),
  create(
    'a custom credentials key',
    publish({ credentials: { secretName: 'broker', key: 'token' } }),
    'store the value in the Secret key sluice.dev_broker-credentials',
  ),
  update(
    'a change to a custom credentials key',
    publish({ credentials: { secretName: 'broker' } }),
    publish({ credentials: { secretName: 'database', key: 'password' } }),
    'key is deprecated',
  ),
  create(
    'certificates under another key',
    publish({ ca: { secretName: 'broker', key: 'tls.key' } }),
    'store the value in the Secret key ca.crt',
  ),
  create(
    'a plaintext broker',
    publish({ addresses: ['nats://nats.brokers:4222'] }),
    'set "allowPlaintext: true" to send trades and credentials unencrypted',
  ),
  create(
    'a plaintext broker with allowPlaintext false',
    publish({ type: 'Redis', addresses: ['redis://redis'], allowPlaintext: false }),
    'addresses must begin with tls://, rediss:// or kafkas://',
  ),
  update(
    'allowPlaintext is removed for a plaintext broker',
    publish({ addresses: ['nats://a'], allowPlaintext: true }),
    publish({ addresses: ['nats://a'] }),
    'addresses must begin with tls://, rediss:// or kafkas://',
  ),
  create(
    'stream replicas with Redis',
    publish({ type: 'Redis', addresses: ['redis://a'], stream: { replicas: 3 } }),
    'stream.replicas greater than 1 requires type JetStream',
  ),
  create('a stream of a few bytes', publish({ stream: { size: '10' } }), 'must be a Kubernetes quantity from "1Mi"'),
  create(
    'an outbox that fills the volume',
    publish({ outboxSize: '600Mi' }),
    'publish.outboxSize must be at most half of storage.size',
  ),
  create('the binary port equal to the HTTP port', { binary: { port: 8080 } }, 'must not be 8080'),
  create('maxOpenOrders above the maximum', { limits: { maxOpenOrders: 2e7 } }, 'less than or equal to 10000000'),
  create('maxPending of zero', { limits: { maxPending: 0 } }, 'should be greater than or equal to 1'),
  create('a snapshot after each command', { journal: { snapshotEvery: 1 } }, 'should be greater than or equal to 1000'),
  create('a limit of zero', risk({ maxQuantity: '0.0' }), 'must be greater than zero; omit the field for no limit'),
  create('a limit in exponent form', risk({ maxNotional: '1e6' }), 'must be a decimal number in quotes'),
  create('a limit that is a number', risk({ maxOpenNotional: 5 }), 'must be of type string'),
  create('a price distance without a percent sign', risk({ maxPriceDistance: '5' }), 'must be a percentage in quotes'),
  create('a price distance of zero', risk({ maxPriceDistance: '0.00%' }), 'must be greater than zero'),
  create(
    'one account twice',
    { accounts: [{ name: 'a' }, { name: 'a' }] },
    'spec.accounts[1]: Duplicate value: {"name":"a"}',
  ),
  create('an account with a space', { accounts: [{ name: 'a b' }] }, 'must be the name of an account'),
  create(
    'one symbol of an account twice',
    { accounts: [{ name: 'a', risk: [{ symbol: 'BTC-EUR' }, { symbol: 'BTC-EUR' }] }] },
    'Duplicate value: {"symbol":"BTC-EUR"}',
  ),
  create(
    'symbols that differ only in separators',
    { symbols: [symbol, { ...symbol, name: 'BTC.EUR' }] },
    'symbol names must differ by more than "-", "." and "_"',
  ),
  create('a schedule that is not in cron format', backup({ schedule: 'hourly' }), 'must be five cron fields'),
  create('a volume size for a bucket', backup({ initialVolumeSize: '1Gi' }), 'requires target.volume'),
  create('a backup without a target', backup({ target: {} }), 'must have exactly one of s3, azure, gcs and volume'),
  create('a backup with two targets', backup({ target: { azure, gcs } }), 'must have exactly one of'),
  ...Object.entries({ azure, gcs }).flatMap(([name, store]) => [
    create(
      `unencrypted backups over HTTP to ${name}`,
      backup({ target: { [name]: { ...store, endpoint: 'http://emulator:9000' } } }),
      'backups would be sent unencrypted',
    ),
    create(
      `a workload identity token for a foreign ${name} endpoint`,
      backup({
        target: {
          [name]: {
            ...store,
            ...(name === 'azure' && { clientID: '00001111-aaaa-2222-bbbb-3333cccc4444' }),
            credentials: 'WorkloadIdentity',
            endpoint: 'https://store.example',
          },
        },
      }),
      'with credentials WorkloadIdentity, endpoint must be',
    ),
  ]),
  create(
    'Azure workload identity without a client ID',
    backup({ target: { azure: { ...azure, credentials: 'WorkloadIdentity' } } }),
    'clientID must be set',
  ),
  create(
    'an IAM service account without workload identity',
    backup({ target: { gcs: { ...gcs, serviceAccountEmail: 'books@shop.iam.gserviceaccount.com' } } }),
    'serviceAccountEmail requires credentials WorkloadIdentity',
  ),
  create(
    'unencrypted backups over HTTP',
    backup({ target: { s3: { ...s3, endpoint: 'http://minio:9000' } } }),
    'would be sent unencrypted',
  ),
  create('a bucket in capitals', backup({ target: { s3: { ...s3, bucket: 'Books' } } }), 'must be a bucket name'),
  create('a fence timeout of 30 seconds', backup({ fenceTimeoutSeconds: 30 }), 'must be 0, or from 60 to 3600'),
  create('a retention of 0 days', backup({ retentionDays: 0 }), 'should be greater than or equal to 1'),
  create(
    'a window at 25:00',
    { maintenance: { windows: [{ startTime: '25:00' }] } },
    'must be a time of day from "00:00"',
  ),
  create(
    'a window of 1 s',
    { maintenance: { windows: [{ ...window, durationSeconds: 1 }] } },
    'should be greater than or equal to 300',
  ),
  create('an unknown channel', { channel: 'beta' }, 'supported values: "stable", "fast"'),
  create(
    'a recovery without a source',
    { bootstrap: { recovery: {} } },
    'spec.bootstrap.recovery.orderBookName: Required value',
  ),
  create(
    'a recovery with a key but no target',
    { bootstrap: { recovery: { orderBookName: 'old', encryption: { secretName: 'key' } } } },
    'target is required when namespace or encryption is set',
  ),
  create(
    'a recovery to two points',
    { bootstrap: { recovery: { orderBookName: 'old', toSequence: '1', toTime: '2026-11-21T09:00:00Z' } } },
    'may have at most one of toSequence and toTime',
  ),
  create(
    'keys over plain http',
    { auth: { jwt: { issuer: 'a', audience: 'b', jwksURL: 'http://a.example' } } },
    'must be an https:// URL',
  ),
  update('the volume shrinks', { storage: { size: '2Gi' } }, { storage: { size: '2000Mi' } }, 'may not shrink'),
  update('a maximum below the size', {}, { storage: { size: '2Gi', maxSize: '1Gi' } }, 'maxSize must be at least size'),
  update(
    'a recovery added to an existing book',
    {},
    { bootstrap: { recovery: { orderBookName: 'old' } } },
    'bootstrap may not be added later',
  ),
  update(
    'a recovery changes before the operator has reported on it',
    { bootstrap: { recovery: { orderBookName: 'old' } } },
    { bootstrap: { recovery: { orderBookName: 'older' } } },
    'spec.bootstrap may not change',
  ),
  create('a standby without a UID', standbyOf({ uid: undefined }), 'and uid from status.backup.uid'),
  create('a standby of a volume', standbyOf({ target: { volume: { claimName: 'a' } } }), 'standby requires target.s3'),
  create('a standby with a recovery target', standbyOf({ toSequence: '1' }), 'standby may not be combined'),
  update('standby is turned off', standbyOf(), standbyOf({ standby: false }), 'may not be unset before the promotion'),
  update('a standby loses its bootstrap', standbyOf(), {}, 'may not be unset before the promotion'),
  create(
    'a recovery UID that is a path',
    { bootstrap: { recovery: { orderBookName: 'old', uid: '../other' } } },
    'must be a UID as shown in status.backup.uid',
  ),
  create(
    'an IAM role without pod identity',
    { backup: { schedule: '0 * * * *', target: { s3: { ...s3, roleArn: 'arn:aws:iam::111122223333:role/books' } } } },
    'roleArn requires credentials PodIdentity',
  ),
  create(
    'a region that is a host name',
    { backup: { schedule: '0 * * * *', target: { s3: { ...s3, region: 'example.com/' } } } },
    'must be a region name',
  ),
  update(
    'a symbol is removed',
    { symbols: [symbol, { ...symbol, name: 'ETH-EUR' }] },
    { symbols: [symbol] },
    'a symbol may not be removed',
  ),
  create('a symbol that is also delisted', { delistedSymbols: ['BTC-EUR'] }, 'may not be in both'),
  named('a name that starts with a digit', '1-book', 'starting with a letter'),
];
