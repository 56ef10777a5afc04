import type { Gauge } from 'prom-client';
import { expect, it } from 'vitest';
import { countWith, createMetrics, createRegistry, defineMetrics, observeMany, observeWith } from './metrics.ts';

const seconds = (name: string) =>
  defineMetrics({ seconds: { type: 'histogram', name, help: 'Seconds.', labels: [], buckets: [0.1, 1, 10] } });

it.each([0.05, 0.1, 5, 99])('observeMany of %s is equivalent to repeated observations', async (value) => {
  const registry = createRegistry();
  const [one, many] = [createMetrics(seconds('one'), registry), createMetrics(seconds('many'), registry)];
  for (let count = 0; count < 9; count++) one.seconds.observe(value);
  observeMany(many.seconds, value, 4);
  observeMany(many.seconds, value, 0);
  observeMany(many.seconds, value, 5);
  const values = async (metric: typeof one) =>
    (await metric.seconds.get()).values.map(({ labels, value: found }) => [
      JSON.stringify(labels),
      Number(found.toFixed(9)),
    ]);
  expect(await values(many)).toEqual(await values(one));
});

it('updating a metric with fixed labels is equivalent to the public API', async () => {
  const definitions = (prefix: string) =>
    defineMetrics({
      count: { type: 'counter', name: `${prefix}_total`, help: 'All.', labels: ['kind', 'code'] },
      seconds: { type: 'histogram', name: `${prefix}_seconds`, help: 'Seconds.', labels: ['kind'], buckets: [0.1, 1] },
    });
  const registry = createRegistry();
  const [slow, fast] = [createMetrics(definitions('a'), registry), createMetrics(definitions('a_fast'), registry)];
  for (const kind of ['x', 'y']) {
    const labels = { kind, code: '200' };
    // Other code may increment the same series directly.
    fast.count.inc({ ...labels }, 2);
    slow.count.inc(labels, 2);
    const [count, observe] = [countWith(fast.count, labels), observeWith(fast.seconds, { kind })];
    for (const value of [0.1, 0.5, 7, 0.05]) {
      count();
      count(3);
      observe(value);
      slow.count.inc(labels, 4);
      slow.seconds.observe({ kind }, value);
    }
  }
  const text = await registry.metrics();
  const linesOf = (prefix: string) =>
    text.split('\n').filter((line) => new RegExp(`^${prefix}_(total|seconds)`).test(line));
  expect(linesOf('a').length).toBeGreaterThan(10);
  expect(linesOf('a_fast').map((line) => line.replace('a_fast', 'a'))).toEqual(linesOf('a'));
});

it('the event loop lag excludes the interval between samples', async () => {
  const gauge = createRegistry().getSingleMetric('nodejs_eventloop_lag_p99_seconds') as Gauge;
  // prom-client reports a sample that came 50 ms late in this way.
  gauge.set({}, 0.25);
  expect((await gauge.get()).values).toMatchObject([{ value: expect.closeTo(0.05) }]);
});

it('a scrape without a new sample of the event loop reports no invalid lag', async () => {
  const lines = (await createRegistry().metrics()).match(/^nodejs_eventloop_lag_\w+_seconds .*/gm) ?? [];
  expect(lines.map((line) => line.split(' ')[1])).toEqual(Array(7).fill('0'));
});
