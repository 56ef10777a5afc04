import { createHealth, createService } from '@sluice/kit';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { afterAll, expect, it } from 'vitest';
import { addCounterRoutes } from './routes.ts';

const log = createLogger('test', 'silent');
const app = createService({ name: 'c', version: '1', log, registry: createRegistry(), health: createHealth() });
addCounterRoutes(app, {
  counters: ['tickets', 'refunds'].map((name) => ({ name, start: 1n, step: 1n })),
  next: async ({ count }) => ({ ranges: [{ first: 1n, count }], epoch: 1n }),
  record: () => undefined,
});
afterAll(() => app.close());

it.for(['?_=1700000000', '?x', '?counter=tickets', '?count=1'])('POST /v1/next%s returns a number', async (query) => {
  const response = await app.inject({ method: 'POST', url: `/v1/next${query}` });
  expect([response.statusCode, response.json().counter]).toEqual([200, 'tickets']);
});

it('a query may repeat the body, but not contradict it', async () => {
  const next = (query: string) =>
    app.inject({ method: 'POST', url: `/v1/next?${query}`, payload: { counter: 'refunds', count: 2 } });
  expect((await next('counter=refunds&count=2')).json().values).toEqual(['1', '2']);
  expect((await next('counter=tickets')).statusCode).toBe(400);
  expect((await next('count=3')).statusCode).toBe(400);
});
