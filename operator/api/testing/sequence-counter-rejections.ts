import { networkPolicyRejections, podSettingsRejections, type Rejection, rejectionsOf } from './rejections.ts';

const { create, update, named } = rejectionsOf('SequenceCounter', { auth: { allowAnonymous: true } });

const url = 'https://issuer.example/jwks';
const jwt = (change: object) => ({
  auth: { jwt: { issuer: 'https://issuer.example', audience: 'invoices', ...change } },
});
const jwtAnd = (more: object) => ({ auth: { ...jwt({ jwksURL: url }).auth, ...more } });
const rsa = { kty: 'RSA', kid: 'a', n: 'AQAB', e: 'AQAB' };

const family = (parts: readonly object[]): Record<string, unknown> => ({
  ordering: 'Gapless',
  store: { type: 'Postgres', postgres: { secretName: 'a' } },
  counters: [{ name: 'a', series: { parts } }],
});

export const sequenceCounterRejections: readonly Rejection[] = [
  ...networkPolicyRejections(create),
  ...podSettingsRejections(create),
  create('negative replicas', { replicas: -1 }, 'should be greater than or equal to 0'),
  create('eleven replicas', { replicas: 11 }, 'should be less than or equal to 10'),
  create('an unknown ordering', { ordering: 'Random' }, 'supported values: "Unique", "Strict", "Confirmed", "Gapless"'),
  create('an unknown store', { store: { type: 'MySQL' } }, 'supported values: "Lease", "Postgres", "Redis", "Etcd"'),
  create(
    'store Postgres without its block',
    { store: { type: 'Postgres' } },
    'postgres is required when type is Postgres',
  ),
  create(
    'a Redis block with store Lease',
    { store: { redis: { secretName: 'a' } } },
    'redis is required when type is Redis',
  ),
  create(
    'an etcd block with store Lease',
    { store: { etcd: { secretName: 'a' } } },
    'etcd is required when type is Etcd',
  ),
  create(
    'a gapless counter on Redis',
    { ordering: 'Gapless', store: { type: 'Redis', redis: { secretName: 'a' } } },
    'ordering Gapless requires store type Postgres',
  ),
  update(
    'a table change with Gapless ordering',
    { ordering: 'Gapless', store: { type: 'Postgres', postgres: { secretName: 'a' } } },
    { ordering: 'Gapless', store: { type: 'Postgres', postgres: { secretName: 'a', table: 'b' } } },
    'store may not change while ordering is Gapless',
  ),
  create(
    'a secret in another namespace',
    { store: { type: 'Redis', redis: { secretName: 'other/redis' } } },
    'must be the name of an object',
  ),
  create('an invalid version', { version: 'latest' }, 'must be a version such as "1.0.0"'),
  create('no counters', { counters: [] }, 'spec.counters in body should have at least 1 items'),
  create('two counters of one name', { counters: [{ name: 'a' }, { name: 'a' }] }, 'spec.counters[1]: Duplicate value'),
  create('a counter name in capitals', { counters: [{ name: 'NL' }] }, 'must be lower-case letters, digits and "-"'),
  create('a negative start', { counters: [{ name: 'a', start: -1 }] }, 'should be greater than or equal to 0'),
  create(
    'a start above 2^53',
    { counters: [{ name: 'a', start: 2 ** 53 }] },
    'should be less than or equal to 9007199254740991',
  ),
  create('a step of 0', { counters: [{ name: 'a', step: 0 }] }, 'should be greater than or equal to 1'),
  create('min above max', { counters: [{ name: 'a', start: 1, min: 9, max: 2 }] }, 'min must be less than max'),
  create(
    'a cycle without max',
    { counters: [{ name: 'a', cycle: true }] },
    'cycle requires max, and min requires cycle',
  ),
  create(
    'min without a cycle',
    { counters: [{ name: 'a', min: 0, max: 9 }] },
    'cycle requires max, and min requires cycle',
  ),
  update(
    'a change of max in a cycling counter',
    { counters: [{ name: 'a', cycle: true, max: 9 }] },
    { counters: [{ name: 'a', cycle: true, max: 99 }] },
    'numbers of the current cycle could be issued twice',
  ),
  create(
    'a cycle with Gapless ordering',
    {
      ordering: 'Gapless',
      store: { type: 'Postgres', postgres: { secretName: 'a' } },
      counters: [{ name: 'a', cycle: true, max: 9 }],
    },
    'with ordering Gapless no counter may cycle',
  ),
  create(
    'subjects without JWT authentication',
    { counters: [{ name: 'a', subjects: ['shop'] }] },
    'subjects of a counter require auth.jwt',
  ),
  create(
    'a dry run without an external store',
    { store: { type: 'Lease', rehearse: true } },
    'rehearse requires an external store',
  ),
  create('limits without tokens', { limits: { numbersPerSecondPerSubject: 1 } }, 'limits require auth.jwt'),
  create('start above max', { counters: [{ name: 'a', start: 9, max: 2 }] }, 'start must be at most max'),
  create(
    'a padding of 21',
    { counters: [{ name: 'a', format: { padding: 21 } }] },
    'should be less than or equal to 20',
  ),
  create('a lease of 1 s', { leaseDurationSeconds: 1 }, 'should be greater than or equal to 2'),
  create('a lease of 10 min', { leaseDurationSeconds: 600 }, 'should be less than or equal to 60'),
  create('a negative outage budget', { outageBudgetSeconds: -1 }, 'should be greater than or equal to 0'),
  create(
    'no authentication',
    { auth: undefined },
    'spec.auth: Required value: authentication must be configured: set "auth: {jwt:',
  ),
  create(
    'anonymous access through an Ingress',
    { expose: { host: 'a', ingressClassName: 'b' } },
    'allowAnonymousExposure',
  ),
  update(
    'anonymous access through a load balancer',
    {},
    { service: { type: 'LoadBalancer' } },
    'allowAnonymousExposure',
  ),
  create('an empty auth', { auth: {} }, 'must have exactly one of jwt and "allowAnonymous: true"'),
  create('allowAnonymous false without jwt', { auth: { allowAnonymous: false } }, 'must have exactly one of jwt and'),
  create('both jwt and allowAnonymous', jwtAnd({ allowAnonymous: true }), 'must have exactly one of jwt and'),
  update('authentication is removed', {}, { auth: undefined }, '"auth: {allowAnonymous: true}" to allow any client'),
  create('tokens without an issuer', jwt({ issuer: undefined, jwksURL: url }), 'spec.auth.jwt.issuer: Required value'),
  create('tokens without an audience', jwt({ audience: '', jwksURL: url }), 'should be at least 1 chars long'),
  create('tokens without keys', jwt({ issuer: 'shop' }), 'must have jwksURL or jwks, or an https:// URL as issuer'),
  create('an invalid revocation time', jwt({ revoked: { issuedBefore: 'noon' } }), 'must be of type date-time'),
  create('257 revoked tokens', jwt({ revoked: { ids: Array(257).fill('a') } }), 'must have at most 256 items'),
  create(
    'readers without subjects',
    { ...jwt({}), counters: [{ name: 'a', readers: ['b'] }] },
    'readers requires subjects',
  ),
  create('two sources of keys', jwt({ jwksURL: url, jwks: { keys: [rsa] } }), 'may have only one of jwksURL and jwks'),
  create(
    'keys over plain http',
    jwt({ jwksURL: 'http://issuer.example/jwks' }),
    'must be an https:// URL, or an http:// URL',
  ),
  create('keys from a file', jwt({ jwksURL: 'file:///etc/jwks' }), 'must be an https:// URL, or an http:// URL'),
  create(
    'keys from a host that only looks like a Service',
    jwt({ jwksURL: 'http://issuer.auth.svc.evil.example/jwks' }),
    'must be an https:// URL, or an http:// URL',
  ),
  create(
    'an RSA key without a modulus',
    jwt({ jwks: { keys: [{ ...rsa, n: undefined }] } }),
    'a key with kty RSA must have n and e',
  ),
  create(
    'an EC key without a curve',
    jwt({ jwks: { keys: [{ kty: 'EC', kid: 'a' }] } }),
    'a key with kty EC must have crv',
  ),
  create(
    'an OKP key without a point',
    jwt({ jwks: { keys: [{ kty: 'OKP', kid: 'a' }] } }),
    'a key with kty OKP must have crv',
  ),
  create(
    'a symmetric key',
    jwt({ jwks: { keys: [{ kty: 'oct', kid: 'a' }] } }),
    'supported values: "RSA", "EC", "OKP"',
  ),
  update(
    'the start is lowered',
    { counters: [{ name: 'a', start: 5 }] },
    { counters: [{ name: 'a', start: 1 }] },
    'may not change to a lower number: numbers based on the current start may already have been issued',
  ),
  update(
    'the start of a cycling counter is raised',
    { counters: [{ name: 'a', start: 1, max: 9, cycle: true }] },
    { counters: [{ name: 'a', start: 5, max: 9, cycle: true }] },
    'start may not change once cycle is true',
  ),
  update(
    'the parts of a family are reordered',
    family([{ name: 'tenant' }, { name: 'month' }]),
    family([{ name: 'month' }, { name: 'tenant' }]),
    'the names of its parts may not change',
  ),
  update(
    'a family becomes a single series',
    family([{ name: 'year' }]),
    { ...family([]), counters: [{ name: 'a' }] },
    'series may not be added or removed',
  ),
  create(
    'a family without Gapless ordering',
    { counters: [{ name: 'a', series: { parts: [{ name: 'year' }] } }] },
    'series and administrators of a counter require ordering Gapless',
  ),
  create(
    'a series claim without tokens',
    family([{ name: 'tenant', claim: 'tid' }]),
    'administrators and the claims of series require auth.jwt',
  ),
  create(
    'a ledger name with a space',
    { store: { ledgerName: 'my ledger' } },
    'must be letters, digits, "-", ".", "_" and "/"',
  ),
  update(
    'the step changes',
    { counters: [{ name: 'a' }] },
    { counters: [{ name: 'a', step: 2 }] },
    'may not change: numbers based on the current step may already have been issued',
  ),
  update(
    'a cycling counter is removed',
    { counters: [{ name: 'a' }, { name: 'b', max: 9, cycle: true }] },
    { counters: [{ name: 'a' }] },
    'a cycling counter may not be removed',
  ),
  named('a name that is too long', 'c'.repeat(41), 'metadata.name must be at most 40 characters'),
];
