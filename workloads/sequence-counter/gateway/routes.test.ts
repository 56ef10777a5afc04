import { createHealth, createService } from '@sluice/kit';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, describe, expect, it } from 'vitest';
import type { LedgerRecord } from '../core/record.ts';
import { addCounterRoutes, counterFor } from './routes.ts';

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

  it('give one number of the first counter to a request without a body, as text', async () => {
    const answer = await app.inject({ method: 'POST', url: '/v1/next' });
    expect(answer.statusCode).toBe(200);
    expect(answer.headers['cache-control']).toBe('no-store');
    expect(answer.body).toBe('{"counter":"default","value":"4611686018427387905","epoch":"41"}');
    expect(taken.at(-1)).toEqual(['default', 1]);
  });

  it('give no number to a web page of another origin: a browser would send its request without asking', async () => {
    const before = taken.length;
    const ask = (origin: string) =>
      app.inject({ method: 'POST', url: '/v1/next', headers: { origin, host: 'c:8080' } });
    expect((await ask('https://elsewhere.example')).json()).toMatchObject({
      code: 'SLUICE_FOREIGN_ORIGIN',
      status: 403,
    });
    expect(taken).toHaveLength(before);
    expect((await ask('http://c:8080')).statusCode).toBe(200);
  });

  it('take an empty body of any type for none', async () => {
    const headers = { 'content-type': 'application/json' };
    const answer = await app.inject({ method: 'POST', url: '/v1/next', headers, payload: '' });
    expect([answer.statusCode, answer.json().counter]).toEqual([200, 'default']);
  });

  it('say which cycle a number is of, where a counter begins again', async () => {
    const payload = { counter: 'tickets', count: 4 };
    const answer = await app.inject({ method: 'POST', url: '/v1/next', payload });
    // 2^62 + 1 is …905, and the first cycle is one shorter than the others.
    expect(answer.json()).toMatchObject({ value: '5', values: ['5', '6', '7', '8'], cycle: '461168601842738790' });
  });

  it('give ranges to those who prefer a minimal answer, also over the end of a cycle', async () => {
    const ask = async (payload: object, prefer = 'respond-async, return=minimal') =>
      app.inject({ method: 'POST', url: '/v1/next', headers: { prefer }, payload });
    const answer = await ask({ counter: 'refunds', count: 1_000 });
    expect(answer.headers['preference-applied']).toBe('return=minimal');
    const ranges = [{ first: '4611686018427387905', count: 1_000 }];
    expect(answer.json()).toEqual({ counter: 'refunds', value: ranges[0]?.first, ranges, step: '10', epoch: '41' });
    const around = (await ask({ counter: 'tickets', count: 7 })).json();
    expect(around.ranges).toEqual([
      { first: '5', count: 5 },
      { first: '0', count: 2 },
    ]);
    expect((await ask({ count: 2 }, 'return=representation')).json()).toHaveProperty('values');
  });

  it('write numbers as the format of their counter says', async () => {
    const ask = async (payload: object) => (await app.inject({ method: 'POST', url: '/v1/next', payload })).json();
    expect(await ask({ counter: 'invoices' })).toMatchObject({ text: 'INV-4611686018427387905' });
    const { values, texts } = await ask({ counter: 'invoices', count: 2 });
    expect(texts).toEqual(values.map((value: string) => `INV-${value}`));
  });

  it('give several by the steps of the counter that is named', async () => {
    const payload = { counter: 'refunds', count: 3 };
    const answer = await app.inject({ method: 'POST', url: '/v1/next', payload });
    expect(answer.json()).toEqual({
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
    [{ counter: 'x' }, 404, 'There are: default, refunds, invoices, tickets.'],
    [[], 400, 'must be object,null'],
  ])('reject %j', async (payload, status, sentence) => {
    const before = taken.length;
    const answer = await app.inject({ method: 'POST', url: '/v1/next', payload });
    expect(answer.statusCode).toBe(status);
    expect(answer.json().detail).toContain(sentence);
    expect(taken.length).toBe(before);
  });

  it.each(['?counter=refunds', '?count=3'])('reject what %s says in place of the body', async (query) => {
    const before = taken.length;
    const answer = await app.inject({ method: 'POST', url: `/v1/next${query}` });
    expect([answer.statusCode, answer.json().detail]).toEqual([400, expect.stringContaining('into the body')]);
    expect(taken.length).toBe(before);
  });

  it('give no number to a GET, which others may repeat or keep', async () => {
    expect((await app.inject('/v1/next')).statusCode).toBe(404);
  });

  it('say how far a counter is, without taking from it', async () => {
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

it('a counter with subjects is for them alone', () => {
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

it('readers of a counter look at it, and change nothing', () => {
  const own = [{ name: 'invoices', start: 1n, step: 1n, subjects: new Set(['shop']), readers: new Set(['auditor']) }];
  const ask = (subject: string, method: string) => () => {
    return counterFor({ caller: { subject, scopes: new Set() }, method }, own, undefined).name;
  };
  expect([ask('auditor', 'GET')(), ask('shop', 'GET')()]).toEqual(['invoices', 'invoices']);
  for (const forbidden of [ask('auditor', 'POST'), ask('auditor', 'PUT'), ask('other', 'GET')]) {
    expect(forbidden).toThrow(expect.objectContaining({ code: 'SLUICE_FORBIDDEN' }));
  }
});
