/**
 * `make book-scale`: scales an order book under load from one member to three, five, three, one and three, by changing only
 * `spec.replicas`. The first step starts from a file journal, and the last from a replicated log. Prints one line of JSON
 * at the end, and exits with 1 if an order was lost, duplicated or missing from a read.
 */
import { parseArgs } from 'node:util';
import { during } from '../../../cli/screen/screen.ts';
import { countOf } from '../../test/flags.ts';
import { BookEnvironment, setExitCode } from './book-environment.ts';

const { values } = parseArgs({ options: { orders: { type: 'string', default: '100000' } } });
const openOrders = countOf('orders', values.orders, 5_000_000);
const environment = await BookEnvironment.prepare('book-scale', { members: 1, resting: openOrders });
// The control for the first step, which also restarts the only member.
const restart = await during(environment.screen, 'restart', () =>
  environment.watch(async () => {
    await environment.kubectl('-n', environment.namespace, 'delete', 'pod', ...environment.pods);
    await environment.settled();
  }),
);
const steps = await during(environment.screen, 'scaling', async (step) => {
  const done: { readonly to: number; readonly seconds: number; readonly gapMs: number }[] = [];
  for (const to of [3, 5, 3, 1, 3]) {
    const from = performance.now();
    const { silenceMs } = await environment.watch(async () => {
      await environment.change({ replicas: to });
      await environment.settled(to);
    });
    done.push({ to, seconds: Math.round((performance.now() - from) / 1_000), gapMs: silenceMs });
    step.update(`scaled to ${to} members; unavailable for ${silenceMs} ms`);
  }
  return done;
});
const totals = await during(environment.screen, 'verify all orders', () => environment.end());
console.log(JSON.stringify({ restartGapMs: restart.silenceMs, steps, openOrders, ...totals }));
setExitCode(totals);
