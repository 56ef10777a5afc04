import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { noConnections } from '@sluice/drain';
import { eventually, systemClock } from '@sluice/runtime/clock';
import { afterAll, beforeAll, expect, it } from 'vitest';
import { startPrometheus } from '../../../../test-harness/servers/prometheus.ts';
import type { BrokerServer } from '../../../../test-harness/servers/server.ts';
import { sampleApp } from '../testing/samples.ts';
import { type Measure, measureAll, noPrometheus, prometheus } from './prometheus.ts';

/** The metrics that two revisions of an app expose, and those of other namespaces. */
const metrics = `
errors{namespace="demo",pod="shop-new-1"} 3
errors{namespace="demo",pod="shop-old-1"} 1
errors{namespace="demo",pod="shop-old-2"} 1
nothing{namespace="demo",pod="shop-new-1"} NaN
errors{namespace="other",pod="shop-new-1"} 100
price{namespace="other"} 4711
unlabeled 7
`;

let app: Server;
let server: BrokerServer;
let measure: Measure;

beforeAll(async () => {
  app = createServer((_request, response) => response.setHeader('content-type', 'text/plain').end(metrics));
  await new Promise<void>((resolve) => app.listen(0, '127.0.0.1', resolve));
  server = await startPrometheus([`127.0.0.1:${(app.address() as AddressInfo).port}`]);
  measure = prometheus(server.url.replace('prometheus:', 'http:'), systemClock);
  // Results are cached briefly, so each attempt uses a different query.
  let requested = 0;
  await eventually('the first metrics', { limitMs: 30_000 }, async () => {
    return 'number' in (await measure('demo', `errors{pod="shop-new-1"} + ${requested++}`));
  });
});
afterAll(async () => {
  await server.stop();
  app.close();
});

it('a query returns one number, or the reason why it has none', async () => {
  expect(await measure('demo', 'sum(errors)')).toEqual({ number: 5 });
  expect(await measure('demo', 'scalar(sum(errors)) * 2')).toEqual({ number: 10 });
  expect(await measure('demo', 'errors')).toEqual({ why: 'the query returned more than one series' });
  expect(await measure('demo', 'requests')).toEqual({ why: 'the query returned no data' });
  expect(await measure('demo', 'nothing')).toEqual({ why: 'the query returned no data' });
  expect(await measure('demo', 'sum(')).toEqual({ why: expect.stringContaining('parse error') });
  expect(await noPrometheus('demo', 'up')).toEqual({ why: 'the operator was started without --prometheus-url' });
});

it.for([
  'price',
  'sum({__name__=~"pr.*"})',
  '{"price"}',
  'price{}',
  'price{namespace=~".+"}',
  'price{namespace!="demo",}',
  'price{ # }\n}',
  'max_over_time(price[1m:1s] @ end())',
  'label_replace(price, "namespace", "demo", "", "")',
  'sum(errors) * on() group_left() price',
  'requests # \r or price',
  'unlabeled',
])('a query reads only its own namespace: %j', async (query) => {
  expect(await measure('demo', query)).toEqual({ why: 'the query returned no data' });
});

it('a query for another namespace is refused, unless the administrator allows it', async () => {
  const refused = { why: expect.stringContaining('--allow-cross-namespace-queries') };
  const query = 'price{namespace="other"} or vector(0)';
  expect(await measure('demo', query)).toEqual(refused);
  expect(await measure('demo', 'info(errors)')).toEqual(refused);
  expect(await measure('other', 'price{namespace="other"}')).toEqual({ number: 4711 });
  const url = server.url.replace('prometheus:', 'http:');
  const allowed = prometheus(url, systemClock, { allowCrossNamespaceQueries: true });
  expect(await allowed('demo', 'price')).toEqual({ number: 4711 });
});

it('the new and the stable revision are queried only during a rollout', async () => {
  const query = 'sum(errors{pod=~"shop-$revision-.*"})';
  const shop = sampleApp({
    analysis: [{ name: 'errors', query, maxOfStable: '1.5', samplesQuery: query, minimumSamples: 1 }],
    strategy: {
      type: 'Canary',
      rolling: { maxSurge: 1, maxUnavailable: 0 },
      canary: { steps: [{ weight: 10, pauseSeconds: 0, autoPromote: true, analysis: [] }] },
    },
  });
  expect(await measureAll(shop, 'new', 'old', measure)).toEqual(new Map());
  const lastRollout = { to: 'v2', startTime: '2026-01-01T00:00:00Z', connections: noConnections };
  const underWay = { ...shop, status: { currentRevision: 'new', lastRollout } };
  expect(await measureAll(underWay, 'new', 'old', measure)).toEqual(
    new Map([['errors', { value: { number: 3 }, stable: { number: 2 }, samples: { number: 3 } }]]),
  );
});

it('an infinite result is a number, and a result with a warning is inconclusive', async () => {
  expect(await measure('demo', 'sum(errors) / 0')).toEqual({ number: Number.POSITIVE_INFINITY });
  expect(await measure('demo', '-sum(errors) / 0')).toEqual({ number: Number.NEGATIVE_INFINITY });
  // Prometheus warns about the missing `le` label, and returns the other operand.
  expect(await measure('demo', 'histogram_quantile(0.9, errors) or vector(0)')).toEqual({
    why: expect.stringContaining('the data may be incomplete'),
  });
});
