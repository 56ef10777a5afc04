import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { orderBookMetrics } from '../../../workloads/order-book/metrics.ts';
import { counterMetrics } from '../../../workloads/sequence-counter/metrics.ts';
import type { Annotation } from './dashboard.ts';
import { promql, type Query, queriesOf, state } from './promql.ts';
import { bookPods, counterPods } from './sources.ts';

const by = ['cluster', 'namespace', 'name'] as const;
/** How long the epoch of a deleted pod is remembered, so that its replacement has a value to exceed. */
const MEMORY = '10m';

/** Has a result if the epoch increased during the window. The first epoch of a new resource is not a failover. */
function increased(epoch: Query): Query {
  return ({ matchers, window }) =>
    `${epoch({ matchers, window: MEMORY })} > (${epoch({ matchers, window: MEMORY, offset: window })} > 0)`;
}

export const rollouts: Annotation = {
  name: 'Rollouts',
  color: 'blue',
  title: 'Rollout of {{namespace}}/{{name}} to {{version}}',
  query: promql`1000 * ${state(resourceMetrics.rolloutStart, 'max', { by: [...by, 'version'] })}`,
  isValueTime: true,
};

export const bookFailovers: Annotation = {
  name: 'OrderBook failovers',
  color: 'red',
  title: 'Leader of {{namespace}}/{{name}} changed or restarted',
  query: increased(queriesOf(bookPods).seen(orderBookMetrics.epoch, { by })),
};

export const counterFailovers: Annotation = {
  name: 'SequenceCounter failovers',
  color: 'purple',
  title: 'Lease holder of {{namespace}}/{{name}} changed or restarted',
  query: increased(queriesOf(counterPods).seen(counterMetrics.epoch, { by })),
};

export const allAnnotations: readonly Annotation[] = [rollouts, bookFailovers, counterFailovers];
