import { describe, expect, test } from 'vitest';
import type { CommandInput } from './compare/commands.ts';
import type { Route } from './compare/routes.ts';
import type { Schema } from './compare/schema.ts';
import type { Surface } from './compare/surface.ts';
import type { Export } from './compare/type-shape.ts';
import { decide } from './verdict.ts';

const port: CommandInput = { value: 'required', short: '-p', env: 'PORT', default: 80 };
const route: Route = {
  scopes: [],
  request: { properties: { 'query.limit': { maximum: 100 } } },
  responses: { '200 application/json': { properties: { id: { type: 'string' } } } },
  errors: ['404 SLUICE_GONE'],
};
const spec: Schema = { properties: { replicas: { type: 'integer' } } };

const packages = (exports: Record<string, Export>) => ({
  packages: { entryPoints: { '@sluice/api': exports }, definitions: {} },
});
const flags = (inputs: Record<string, CommandInput>) => ({ commands: { book: inputs } });
const routes = (change: Partial<Route>) => ({ routes: { 'book GET /orders': { ...route, ...change } } });
const crds = (schema: Schema, traits = ['short name ob']) => ({
  crds: { 'Book/v1': { traits, schema: { properties: { spec: schema } } } },
});
const conditions = { types: { Book: ['Ready'] }, reasons: { Book: ['NoLeader'] }, eventReasons: { Book: ['Moved'] } };

const snapshot: Surface = {
  ...packages({ GROUP: { value: 'string' } }),
  ...flags({ '--port': port }),
  ...routes({}),
  ...crds(spec),
  environment: ['PORT'],
  'error-codes': { SLUICE_GONE: { statuses: [404], binary: 7 } },
  metrics: { orders_total: { type: 'counter', labels: ['symbol'] } },
  conditions,
  'make-targets': ['test'],
};

const check = { update: false, accept: [] };
const update = { update: true, accept: [] };

describe('a breaking change', () => {
  test.for<[string, Partial<Surface>]>([
    ['export @sluice/api GROUP: was removed or renamed', packages({})],
    ['entry point @sluice/api: was removed', { packages: { entryPoints: {}, definitions: {} } }],
    [
      'metric orders_total: was removed or renamed',
      { metrics: { book_orders_total: { type: 'counter', labels: ['symbol'] } } },
    ],
    ['metric orders_total: lost the label symbol', { metrics: { orders_total: { type: 'counter', labels: [] } } }],
    [
      'metric orders_total: changed from a counter to a gauge',
      { metrics: { orders_total: { type: 'gauge', labels: ['symbol'] } } },
    ],
    ['CRD Book/v1.spec.replicas: is now required', crds({ ...spec, required: ['replicas'] })],
    ['CRD Book/v1: lost its short name ob', crds(spec, [])],
    ['CRD Book/v1: is no longer served', { crds: {} }],
    ['command book: was removed or renamed', { commands: {} }],
    ['command book --port: was removed or renamed', flags({})],
    ['command book --port: no longer reads PORT', flags({ '--port': { ...port, env: 'BOOK_PORT' } })],
    ['command book --port: lost its short form -p', flags({ '--port': { ...port, short: '-P' } })],
    ['command book --port: changed its default from 80 to 81', flags({ '--port': { ...port, default: 81 } })],
    ['command book --port: now accepts only 80', flags({ '--port': { ...port, choices: ['80'] } })],
    ['command book --data: is now required', flags({ '--port': port, '--data': { mandatory: true } })],
    ['environment variable PORT: is no longer read', { environment: [] }],
    ['route book GET /orders: was removed', { routes: {} }],
    ['route book GET /orders: now requires the scope admin', routes({ scopes: ['admin'] })],
    ['route book GET /orders: no longer returns 404 SLUICE_GONE', routes({ errors: [] })],
    ['route book GET /orders: no longer returns 200 application/json', routes({ responses: {} })],
    ['route book GET /orders request.query.limit: was removed or renamed', routes({ request: {} })],
    [
      'route book GET /orders response 200.id: was removed or renamed',
      routes({ responses: { '200 application/json': {} } }),
    ],
    ['error code SLUICE_GONE: was removed or renamed', { 'error-codes': {} }],
    [
      'error code SLUICE_GONE: no longer has HTTP status 404',
      { 'error-codes': { SLUICE_GONE: { statuses: [410], binary: 7 } } },
    ],
    [
      'error code SLUICE_GONE: changed its binary protocol number from 7 to 8',
      { 'error-codes': { SLUICE_GONE: { statuses: [404], binary: 8 } } },
    ],
    ['condition type Ready (Book): was removed or renamed', { conditions: { ...conditions, types: {} } }],
    [
      'condition reason NoLeader (Book): was removed or renamed',
      { conditions: { ...conditions, reasons: { Counter: ['NoLeader'] } } },
    ],
    ['event reason Moved (Book): was removed or renamed', { conditions: { ...conditions, eventReasons: {} } }],
    ['make target test: was removed', { 'make-targets': ['tests'] }],
  ])('fails the check and the update: %s', ([message, change]) => {
    for (const request of [check, update]) {
      const { passed, write, report } = decide(snapshot, { ...snapshot, ...change }, request);
      expect({ passed, write }).toEqual({ passed: false, write: false });
      expect(report).toContain(`${message}.\n  `);
      expect(report).toContain('Found 1 breaking API change.');
    }
  });

  test('is recorded only if every broken item is accepted by name', () => {
    const current = { ...snapshot, environment: [], 'make-targets': [] };
    const accepting = (...accept: string[]) => decide(snapshot, current, { update: true, accept });
    expect(accepting('make target test')).toMatchObject({ passed: false, write: false });
    expect(accepting('make target test', 'environment variable PORT')).toMatchObject({ passed: true, write: true });
    expect(accepting('make target tset').report).toContain('without a breaking change: make target tset');
  });
});

describe('a compatible change', () => {
  test.for<[string, Partial<Surface>]>([
    ['an export', packages({ GROUP: { value: 'string' }, VERSION: { value: 'string' } })],
    ['a flag', flags({ '--port': port, '--data': { value: 'required' } })],
    ['a command with a required flag', { commands: { ...snapshot.commands, backup: { '--to': { mandatory: true } } } }],
    [
      'a default that moved into a constant',
      flags({ '--port': { ...port, default: undefined, computedDefault: true } }),
    ],
    ['a variable', { environment: ['HOST', 'PORT'] }],
    ['a route', { routes: { ...snapshot.routes, 'book GET /trades': route } }],
    ['an error of a route', routes({ errors: ['404 SLUICE_GONE', '429 SLUICE_BUSY'] })],
    ['an error code', { 'error-codes': { ...snapshot['error-codes'], SLUICE_BUSY: { statuses: [429] } } }],
    ['a metric', { metrics: { ...snapshot.metrics, trades_total: { type: 'counter', labels: [] } } }],
    ['a label', { metrics: { orders_total: { type: 'counter', labels: ['side', 'symbol'] } } }],
    ['a reason', { conditions: { ...conditions, reasons: { Book: ['Idle', 'NoLeader'] } } }],
    ['a reason that moved into shared code', { conditions: { ...conditions, reasons: { shared: ['NoLeader'] } } }],
    ['an optional CRD field', crds({ properties: { ...spec.properties, paused: { type: 'boolean' } } })],
    ['a make target', { 'make-targets': ['test', 'test-long'] }],
  ])('passes the check and is recorded by an update: %s', ([, change]) => {
    const current = { ...snapshot, ...change };
    const hint = expect.stringContaining('make api-snapshot');
    expect(decide(snapshot, current, check)).toEqual({ passed: true, write: false, report: hint });
    expect(decide(snapshot, current, update)).toMatchObject({ passed: true, write: true });
  });
});

test('an unchanged API passes and is not written again', () => {
  expect(decide(snapshot, structuredClone(snapshot), update)).toMatchObject({ passed: true, write: false });
});
