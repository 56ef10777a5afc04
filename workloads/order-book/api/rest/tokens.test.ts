import { afterAll, beforeAll, expect, it } from 'vitest';
import { Gateway, good } from './testing/gateway.ts';
import { auth, bearer } from './testing/tokens.ts';

const gateway = new Gateway();
const { call } = gateway;

beforeAll(() => gateway.start({ auth }));
afterAll(async () => {
  await gateway.stop();
  gateway.remove();
});

it('uses the token subject as the account and ignores the account header', async () => {
  const placed = await call('POST', '/v1/orders', good, { ...bearer({ sub: 'alice' }), 'sluice-account': 'bob' });
  expect(placed.status).toBe(201);
  const path = `/v1/orders/${placed.body.id}`;
  expect((await call('GET', path, undefined, bearer({ sub: 'alice' }))).status).toBe(200);
  expect((await call('GET', path, undefined, bearer({ sub: 'bob' }))).body.code).toBe('SLUICE_ORDER_NOT_FOUND');
  const half = await call('POST', '/v1/orders', good, bearer({ sub: 'a\ud800' }));
  expect([half.status, half.body.code]).toEqual([400, 'SLUICE_INVALID_ACCOUNT']);
});

interface Endpoint {
  readonly method: string;
  readonly path: string;
  /** The scopes that the OpenAPI document requires, or undefined if the endpoint needs no token. */
  readonly scopes: readonly string[] | undefined;
}

/** Returns every endpoint in the OpenAPI document, with a dummy value for each path parameter. */
async function endpoints(): Promise<Endpoint[]> {
  const { paths } = (await call('GET', '/openapi.json')).body;
  return Object.entries<Record<string, { security?: { bearer: string[] }[] }>>(paths).flatMap(([path, operations]) =>
    Object.entries(operations).map(([method, { security }]) => {
      return { method: method.toUpperCase(), path: path.replace(/\{\w+\}/g, '1'), scopes: security?.[0]?.bearer };
    }),
  );
}

it('every endpoint rejects a request without a valid token and reveals no data', async () => {
  const all = await endpoints();
  expect(all.length).toBeGreaterThan(10);
  const bad = [
    {},
    bearer({ sub: 'a', exp: 1 }),
    bearer({ sub: 'a', aud: 'other' }),
    bearer({ iss: 'x', sub: 'a' }),
    bearer({}),
  ];
  const open = all.filter(({ scopes }) => scopes === undefined);
  // The WebSocket API authenticates each message, and a listen key in the path is a credential.
  expect(open.map(({ path }) => path)).toEqual(['/ws-api/v3', '/ws/1']);
  for (const { method, path } of all.filter((endpoint) => !open.includes(endpoint))) {
    const isOwn = path.startsWith('/v1/');
    for (const headers of bad) {
      const reply = await call(method, path, undefined, headers);
      // The Binance- and Coinbase-compatible endpoints have their own error codes.
      expect([path, reply.status, isOwn && reply.body.code]).toEqual([path, 401, isOwn && 'SLUICE_UNAUTHENTICATED']);
    }
  }
});

it('only the administrative endpoints require the admin scope', async () => {
  const ruled = (await endpoints()).filter(({ scopes = [] }) => scopes.length > 0);
  expect(ruled.map(({ method, path }) => `${method} ${path}`)).toEqual([
    'PUT /v1/symbols/1/phase',
    'PUT /v1/symbols/1/band',
    'PUT /v1/accounts/1/kill-switch',
    'GET /v1/accounts/1/balances',
    'GET /v1/assets',
    'GET /v1/accounts',
    'POST /v1/transfers',
    'GET /v1/transfers/1',
    'POST /v1/api-keys',
    'GET /v1/api-keys',
    'DELETE /v1/api-keys/1',
  ]);
  for (const { method, path } of ruled) {
    for (const scope of [undefined, '', 'order-book', 'order-book.admin.not', 'x-order-book.admin']) {
      const reply = await call(method, path, method === 'GET' ? undefined : {}, bearer({ sub: 'alice', scope }));
      expect([path, reply.status, reply.body.code]).toEqual([path, 403, 'SLUICE_FORBIDDEN']);
    }
  }
  const admin = bearer({ sub: 'boss', scope: 'openid order-book.admin' });
  expect((await call('PUT', '/v1/symbols/BIG/phase', { phase: 'halted' }, admin)).status).toBe(200);
  expect((await call('PUT', '/v1/accounts/any one/kill-switch', { on: true }, admin)).body.account).toBe('any one');
  expect((await call('POST', '/v1/orders', good, bearer({ sub: 'any one' }))).body.code).toBe('SLUICE_ACCOUNT_BLOCKED');
});

it.each(['ß'.repeat(256), '🦊'.repeat(128), '../../x?y#z%', `system:serviceaccount:${'n'.repeat(200)}`])(
  'an account can trade and be blocked regardless of its name: %s',
  async (sub) => {
    const { id } = (await call('POST', '/v1/orders', good, bearer({ sub }))).body;
    const admin = bearer({ sub: 'boss', scope: 'order-book.admin' });
    const path = `/v1/accounts/${encodeURIComponent(sub)}/kill-switch`;
    expect((await call('PUT', path, { on: true }, admin)).body).toEqual({ account: sub, on: true });
    expect((await call('GET', `/v1/orders/${id}`, undefined, bearer({ sub }))).body.status).toBe('cancelled');
  },
);
