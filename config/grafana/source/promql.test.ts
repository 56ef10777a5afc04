import { defineMetrics } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import { counterOf, orZero, queriesOf } from './promql.ts';
import { labeledSeries } from './sources.ts';

const { observations, quantile, rate, value } = queriesOf(labeledSeries);

const { orders, open, seconds } = defineMetrics({
  orders: { type: 'counter', name: 'orders_total', help: 'Orders.', labels: ['symbol', 'result'] },
  open: { type: 'gauge', name: 'open_orders', help: 'Open orders.', labels: [] },
  seconds: { type: 'histogram', name: 'order_seconds', help: 'Time.', labels: ['symbol'] },
});

const scope = { matchers: { namespace: '=~"$namespace"' }, window: '$__rate_interval' } as const;

test('a query selects its metric with the matchers of the scope', () => {
  expect(value(open, 'max')(scope)).toBe('max (open_orders{namespace=~"$namespace"})');
  expect(orZero(value(open, 'sum'))({ matchers: {}, window: '1m' })).toBe('sum (open_orders) or vector(0)');
  expect(rate(orders, { by: ['symbol', 'pod'], where: { result: '!="ok"' } })(scope)).toBe(
    'sum by (symbol, pod) (rate(orders_total{namespace=~"$namespace", result!="ok"}[$__rate_interval]))',
  );
  expect(observations(seconds)(scope)).toBe(
    'sum (rate(order_seconds_count{namespace=~"$namespace"}[$__rate_interval]))',
  );
  expect(quantile(0.99, seconds, { by: ['symbol'] })(scope)).toBe(
    'histogram_quantile(0.99, sum by (symbol, le) (rate(order_seconds_bucket{namespace=~"$namespace"}[$__rate_interval])))',
  );
  expect(rate(counterOf('process_cpu_seconds_total'))(scope)).toContain('process_cpu_seconds_total{');
});

test('an unknown label or the wrong metric type is a compile error', () => {
  // @ts-expect-error: no such label
  rate(orders, { by: ['colour'] });
  // @ts-expect-error: no such label
  value(open, 'sum', { where: { symbol: '="A"' } });
  // @ts-expect-error: the rate of a gauge
  rate(open);
  // @ts-expect-error: the quantile of a counter
  quantile(0.5, orders);
});
