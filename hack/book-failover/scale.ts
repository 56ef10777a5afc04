/**
 * `make book-scale`: a book goes from one member to three, to five, to three and to one, by its field alone, under orders. Prints one
 * line of JSON at its end, and exits with 1 when an order was lost, is there twice, or was not shown.
 */
import { parseArgs } from 'node:util';
import { countOf } from '../deploy/ground.ts';
import { during } from '../screen/screen.ts';
import { judge, Scene } from './scene.ts';

const { values } = parseArgs({ options: { orders: { type: 'string', default: '100000' } } });
const openOrders = countOf('orders', values.orders, 5_000_000);
const scene = await Scene.prepare('book-scale', { members: 1, resting: openOrders });
const steps = await during(scene.screen, 'steps', async (step) => {
  const done: { readonly to: number; readonly seconds: number; readonly gapMs: number }[] = [];
  for (const to of [3, 5, 3, 1]) {
    const from = performance.now();
    const { silenceMs } = await scene.watch(async () => {
      await scene.change({ replicas: to });
      await scene.settled(to);
    });
    done.push({ to, seconds: Math.round((performance.now() - from) / 1_000), gapMs: silenceMs });
    step.update(`${to} members: ${silenceMs} ms without an answer`);
  }
  return done;
});
const ledger = await during(scene.screen, 'every order', () => scene.end());
console.log(JSON.stringify({ steps, openOrders, ...ledger }));
judge(ledger);
