import { createHealth, createService } from '@sluice/kit';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LedgerRecord } from '../core/record.ts';
import { counterFor } from './access.ts';
import { addCounterRoutes } from './routes.ts';

const counters = [
  { name: 'default', start: 1n, step: 1n },
  { name: 'refunds', start: 100n, step: 10n },
  { name: 'invoices', start: 1n, step: 1n, format: { prefix: 'INV-', padding: 3, encoding: 'Decimal' as const } },
  { name: 'tickets', start: 1n, step: 1n, cycle: { min: 0n, max: 9n } },
];

describe('the routes of a counter', () => {
  let app: FastifyInstance;
  let record: LedgerRecord | undefined;
  const taken: [string, number][] = [];

  beforeAll(() => {
    const log = createLogger('test', 'silent');
    app = createService({ name: 'c', version: '1', log, registry: createRegistry(), health: createHealth() });
    addCounterRoutes(app, {
      counters,
      next: async ({ counter, count }) => {
        taken.push([counter, count]);
        return { ranges: [{ first: 2n ** 62n + 1n, count }], epoch: 41n };
      },
      record: () => record,
    });
  });
  afterAll(() => app.close());

  it('return one number of the default counter, as a string, for a request without a body', async () => {
    const response = await app.inject({ method: 'POST', url: '/v1/next' });
    expect(response.statusCode).toBe(200);
    expect(response.headers['cache-control']).toBe('no-store');
    expect(response.body).toBe('{"counter":"default","value":"4611686018427387905","epoch":"41"}');
    expect(taken.at(-1)).toEqual(['default', 1]);
  });

  it('reject a cross-origin request, which a browser would send without a preflight', async () => {
    const before = taken.length;
    const send = (origin: string) =>
      app.inject({ method: 'POST', url: '/v1/next', headers: { origin, host: 'c:8080' } });
    expect((await send('https://elsewhere.example')).json()).toMatchObject({
      code: 'SLUICE_FOREIGN_ORIGIN',
      status: 403,
    });
    expect(taken).toHaveLength(before);
    expect((await send('http://c:8080')).statusCode).toBe(200);
  });

  it('treat an empty body of any content type as no body', async () => {
    const headers = { 'content-type': 'application/json' };
    const response = await app.inject({ method: 'POST', url: '/v1/next', headers, payload: '' });
    expect([response.statusCode, response.json().counter]).toEqual([200, 'default']);
  });

  it('return the cycle of a number if the counter wraps around', async () => {
    const payload = { counter: 'tickets', count: 4 };
    const response = await app.inject({ method: 'POST', url: '/v1/next', payload });
    // 2^62 + 1 ends in 905, and the first cycle is one number shorter than the others.
    expect(response.json()).toMatchObject({ value: '5', values: ['5', '6', '7', '8'], cycle: '461168601842738790' });
  });

  it('return ranges for Prefer: return=minimal, including across a wraparound', async () => {
    const send = async (payload: object, prefer = 'respond-async, return=minimal') =>
      app.inject({ method: 'POST', url: '/v1/next', headers: { prefer }, payload });
    const response = await send({ counter: 'refunds', count: 1_000 });
    expect(response.headers['preference-applied']).toBe('return=minimal');
    const ranges = [{ first: '4611686018427387905', count: 1_000 }];
    expect(response.json()).toEqual({ counter: 'refunds', value: ranges[0]?.first, ranges, step: '10', epoch: '41' });
    const around = (await send({ counter: 'tickets', count: 7 })).json();
    expect(around.ranges).toEqual([
      { first: '5', count: 5, cycle: '461168601842738790' },
      { first: '0', count: 2, cycle: '461168601842738791' },
    ]);
    expect((await send({ count: 2 }, 'return=representation')).json()).toHaveProperty('values');
  });

  it('format numbers with the format of their counter', async () => {
    const send = async (payload: object) => (await app.inject({ method: 'POST', url: '/v1/next', payload })).json();
    expect(await send({ counter: 'invoices' })).toMatchObject({ text: 'INV-4611686018427387905' });
    const { values, texts } = await send({ counter: 'invoices', count: 2 });
    expect(texts).toEqual(values.map((value: string) => `INV-${value}`));
  });

  it('return several numbers with the step of the requested counter', async () => {
    const payload = { counter: 'refunds', count: 3 };
    const response = await app.inject({ method: 'POST', url: '/v1/next', payload });
    expect(response.json()).toEqual({
      counter: 'refunds',
      value: '4611686018427387905',
      values: ['4611686018427387905', '4611686018427387915', '4611686018427387925'],
      epoch: '41',
    });
  });

  it.each([
    [{ count: 0 }, 400, 'must be >= 1'],
    [{ count: 1001 }, 400, 'must be <= 1000'],
    [{ count: 1.5 }, 400, 'must be integer'],
    [{ count: '3' }, 400, 'must be integer'],
    [{ counters: 'x' }, 400, 'must NOT have additional properties'],
    [{ counter: 'x' }, 404, 'Available counters: default, refunds, invoices, tickets.'],
    [[], 400, 'must be object,null'],
  ])('reject %j', async (payload, status, message) => {
    const before = taken.length;
    const response = await app.inject({ method: 'POST', url: '/v1/next', payload });
    expect(response.statusCode).toBe(status);
    expect(response.json().detail).toContain(message);
    expect(taken.length).toBe(before);
  });

  it.each(['?counter=refunds', '?count=3'])('reject the query %s, which belongs in the body', async (query) => {
    const before = taken.length;
    const response = await app.inject({ method: 'POST', url: `/v1/next${query}` });
    expect([response.statusCode, response.json().detail]).toEqual([400, expect.stringContaining('into the body')]);
    expect(taken.length).toBe(before);
  });

  it('issue no number for a GET, which proxies may retry or cache', async () => {
    expect((await app.inject('/v1/next')).statusCode).toBe(404);
  });

  it('report the high-water mark without issuing a number', async () => {
    expect((await app.inject('/v1/peek')).json()).toMatchObject({ status: 503, code: 'SLUICE_NO_NUMBERS' });
    const marks = new Map([['default', { high: 101n, rest: 43n }]]);
    record = { formatVersion: 1, epoch: 3n, holder: 'c-1/uid/nonce', leaseMs: 3_000, nonce: '', marks };
    const before = taken.length;
    expect((await app.inject('/v1/peek')).json()).toEqual({
      counter: 'default',
      highWater: '42',
      epoch: '3',
      holder: 'c-1',
    });
    expect((await app.inject('/v1/peek?counter=refunds')).json()).toMatchObject({ highWater: '0' });
    expect((await app.inject('/v1/peek?counter=x')).statusCode).toBe(404);
    expect(taken.length).toBe(before);
  });
});

it('a counter that lists subjects rejects all other callers', () => {
  const own = [{ name: 'invoices', start: 1n, step: 1n, subjects: new Set(['shop']) }];
  const of = (subject?: string) => () => {
    const caller = subject === undefined ? undefined : { subject, scopes: new Set<string>() };
    return counterFor({ caller, method: 'POST' }, own, undefined).name;
  };
  expect(of('shop')()).toBe('invoices');
  for (const other of ['', 'shop2', undefined]) {
    expect(of(other)).toThrow(expect.objectContaining({ code: 'SLUICE_FORBIDDEN', status: 403 }));
  }
});

it('readers of a counter have read-only access', () => {
  const own = [{ name: 'invoices', start: 1n, step: 1n, subjects: new Set(['shop']), readers: new Set(['auditor']) }];
  const send = (subject: string, method: string) => () => {
    return counterFor({ caller: { subject, scopes: new Set() }, method }, own, undefined).name;
  };
  expect([send('auditor', 'GET')(), send('shop', 'GET')()]).toEqual(['invoices', 'invoices']);
  for (const forbidden of [send('auditor', 'POST'), send('auditor', 'PUT'), send('other', 'GET')]) {
    expect(forbidden).toThrow(expect.objectContaining({ code: 'SLUICE_FORBIDDEN' }));
  }
});

it('a mistyped counter name lists only the counters that the caller may use', () => {
  const own = ['acme', 'globex', 'initech'].map((name) => ({ name, start: 1n, step: 1n, subjects: new Set([name]) }));
  const request = { caller: { subject: 'globex', scopes: new Set<string>() }, method: 'POST' };
  expect(() => counterFor(request, own, 'glbex')).toThrow(
    'Counter "glbex" does not exist. Available counters: globex.',
  );
  // The name of the default counter is not revealed either.
  expect(() => counterFor(request, own, undefined)).toThrow(/not allowed to use the default counter/);
});
