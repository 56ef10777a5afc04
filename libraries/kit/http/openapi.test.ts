import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { expect, it } from 'vitest';
import { createHealth } from '../health.ts';
import { createService } from './service.ts';

interface Operation {
  readonly operationId: string;
  readonly parameters: readonly { readonly name: string; readonly in: string; readonly required: boolean }[];
}

it('declares path parameters, unique operation IDs and required inputs', async () => {
  const [log, registry] = [createLogger('test', 'silent'), createRegistry()];
  const app = createService({ name: 'test', version: '1', log, registry, health: createHealth() });
  app.get('/a/:id/b', async () => ({}));
  app.get('/ws', async () => ({}));
  app.get('/ws/*', async () => ({}));
  app.get(
    '/search',
    {
      config: {
        query: { symbol: { type: 'string' }, limit: { type: 'integer' } },
        headers: { key: { type: 'string' } },
        required: ['symbol', 'key'],
      },
    },
    async () => ({}),
  );
  const { paths } = (await app.inject('/openapi.json')).json<{ paths: Record<string, Record<string, Operation>> }>();
  const operations = Object.values(paths).flatMap((methods) => Object.values(methods));
  const ids = operations.map(({ operationId }) => operationId);
  expect(new Set(ids).size).toBe(ids.length);
  for (const [path, methods] of Object.entries(paths)) {
    const named = Array.from(path.matchAll(/\{(\w+)\}/g), ([, name]) => name);
    expect(path).not.toContain('*');
    for (const { parameters } of Object.values(methods)) {
      expect(parameters.filter((parameter) => parameter.in === 'path').map(({ name }) => name)).toEqual(named);
    }
  }
  const { parameters = [] } = paths['/search']?.get ?? {};
  expect(parameters.filter(({ required }) => required).map(({ name }) => name)).toEqual(['symbol', 'key']);
});
