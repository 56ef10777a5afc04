import { createHealth, createService } from '@sluice/kit';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { emptyRecord } from '../core/record.ts';
import type { NumberEntry } from '../gapless/register.ts';
import { applyOperations } from '../gapless/transaction.ts';
import { addNumberRoutes } from './number-routes.ts';

const counters = [{ name: 'default', start: 1n, step: 1n }];
const takenAt = new Date('2026-12-23T10:00:00Z');
let app: FastifyInstance;
let entries: NumberEntry[];
let isUnavailable = false;

beforeAll(() => {
  const log = createLogger('test', 'silent');
  app = createService({ name: 'c', version: '1', log, registry: createRegistry(), health: createHealth() });
  entries = ['', 'alice', ''].map((subject, index) => {
    return {
      counter: 'default',
      part: 0,
      number: BigInt(index + 1),
      state: 'Open',
      note: '',
      takenAt,
      subject,
      key: `order-${index + 1}`,
    };
  });
  addNumberRoutes(
    app,
    { counters },
    {
      listNumbers: async ({ after, limit }) => {
        if (isUnavailable) throw new Error('connect ECONNREFUSED');
        return entries.filter(({ number }) => number > after.number).slice(0, limit);
      },
      settle: async (settlement) => {
        const state = {
          record: emptyRecord(counters, 0),
          origin: '',
          now: takenAt,
          storesResponses: false,
          entries,
          series: new Map(),
        };
        const [result] = applyOperations(state, counters, [settlement]).results;
        if (result === undefined || !('number' in result)) throw result;
        entries = entries.map((one) => (one.number === result.number ? result : one));
        return result;
      },
      listSeries: () => expect.unreachable(),
      updateSeries: () => expect.unreachable(),
    },
  );
});
afterAll(() => app.close());

const setState = (number: string, payload: object) =>
  app.inject({ method: 'PUT', url: `/v1/numbers/${number}`, payload });

it('the state of a number can be set only once, and the list includes it', async () => {
  const response = await setState('1', { state: 'Void', note: 'order was cancelled' });
  const own = {
    number: '1',
    state: 'Void',
    takenAt: takenAt.toISOString(),
    key: 'order-1',
    note: 'order was cancelled',
  };
  expect([response.statusCode, response.json()]).toEqual([200, own]);
  expect((await setState('1', { state: 'Void' })).statusCode).toBe(200);
  expect((await setState('1', { state: 'Used' })).json()).toMatchObject({ status: 409, code: 'SLUICE_NUMBER_SETTLED' });
  const listed = await app.inject('/v1/numbers?limit=2');
  expect(listed.headers['cache-control']).toBe('no-store');
  // For another subject's number, the response omits the key and the note.
  const theirs = { number: '2', state: 'Open', takenAt: takenAt.toISOString() };
  expect(listed.json()).toEqual({ counter: 'default', numbers: [own, theirs] });
  expect((await app.inject('/v1/numbers?after=2')).json().numbers).toHaveLength(1);
});

it.each([
  ['2', { state: 'Used' }, 404, 'SLUICE_UNKNOWN_NUMBER'],
  ['9', { state: 'Used' }, 404, 'SLUICE_UNKNOWN_NUMBER'],
  ['99999999999999999999', { state: 'Used' }, 400, 'SLUICE_INVALID_REQUEST'],
  ['x', { state: 'Used' }, 400, 'SLUICE_INVALID_REQUEST'],
  ['3', { state: 'Open' }, 400, 'SLUICE_INVALID_REQUEST'],
  ['3', { state: 'Used', counter: 'x' }, 404, 'SLUICE_UNKNOWN_COUNTER'],
])('rejects number %s with body %j', async (number, payload, status, code) => {
  expect((await setState(number, payload)).json()).toMatchObject({ status, code });
});

it('an unavailable store returns 503 without connection details', async () => {
  isUnavailable = true;
  const answer = (await app.inject('/v1/numbers')).json();
  expect(answer).toMatchObject({ status: 503, code: 'SLUICE_NO_NUMBERS' });
  expect(JSON.stringify(answer)).not.toContain('ECONNREFUSED');
});
