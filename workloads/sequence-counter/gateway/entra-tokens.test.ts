import { createHealth, createService, createTokenVerifier } from '@sluice/kit';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import { entraAuth, entraToken } from '../../../libraries/kit/testing/entra-issuer.ts';
import { addCounterRoutes } from './routes.ts';

test.for([170, 200])('an Entra token with %i groups gets a number', async (groups) => {
  const registry = createRegistry();
  const auth = createTokenVerifier({ config: entraAuth.jwt, registry });
  const log = createLogger('test', 'silent');
  const app = createService({ name: 'counter', version: '1', log, registry, health: createHealth(), auth });
  onTestFinished(() => app.close());
  addCounterRoutes(app, {
    counters: [{ name: 'default', start: 1n, step: 1n, subjects: new Set(['billing']) }],
    next: async ({ count }) => ({ ranges: [{ first: 1n, count }], epoch: 1n }),
    record: () => undefined,
  });
  // Use a real connection, because Fastify's `inject` bypasses the header size limit.
  const address = await app.listen({ host: '127.0.0.1', port: 0 });
  const headers = { authorization: `Bearer ${entraToken(groups, { sub: 'billing' })}` };
  const response = await fetch(`${address}/v1/next`, { method: 'POST', headers });
  expect(await response.json()).toMatchObject({ value: '1' });
});
