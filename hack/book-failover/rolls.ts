/**
 * `make book-upgrade`: all members of a book are replaced again and again, one after the other, for another version or configuration, under orders. Prints one
 * line of JSON at its end, and exits with 1 when an order was lost, is there twice, or was not shown.
 */
import { parseArgs } from 'node:util';
import { loadImages } from '../cluster/env.ts';
import { countOf } from '../deploy/ground.ts';
import { installOperator, operatorImages } from '../deploy/operator.ts';
import { gap } from '../deploy/silence.ts';
import { buildImages, defaultVersion } from '../images/build.ts';
import { during } from '../screen/screen.ts';
import { judge, Scene, type Seen } from './scene.ts';

/** The same sources in another image. */
const LATER = defaultVersion.replace(/\d+$/, (patch) => String(Number(patch) + 1));

const { values } = parseArgs({ options: { rolls: { type: 'string', default: '5' } } });
const rolls = countOf('rolls', values.rolls, 1_000);
const scene = await Scene.prepare('book-upgrade');
await during(scene.screen, 'a second version', async (step) => {
  const { 'order-book': image } = await buildImages(['order-book'], { version: LATER, report: () => undefined });
  await loadImages([image]);
  const usual = await operatorImages(step, { load: false });
  await installOperator(scene.kubectl, { ...usual, laterBooks: { [LATER]: image } }, step);
});
let leaderLast = 0;
const seen = await during(scene.screen, 'rolls', async (step) => {
  const found: Seen[] = [];
  while (found.length < rolls) {
    // Another limit is another configuration, and every pod has to be told.
    const limits = { maxOrdersPerAccount: 100_000, ordersPerSecondPerAccount: 100_001 + found.length };
    // Every other roll changes the version too: up, and back.
    const version = found.length % 4 < 2 ? LATER : defaultVersion;
    const leader = await scene.settled();
    const roll = await scene.watch(async () => {
      await scene.change({ version, limits: { ...limits, maxOpenOrders: 250_000, maxPending: 10_000 } });
      await scene.settled();
    });
    found.push(roll);
    if ((await scene.youngest()) === leader) leaderLast++;
    step.update(`${found.length} of ${rolls}: ${roll.silenceMs} ms without an answer; DNS ${roll.controlMs} ms`);
  }
  return found;
});
const handOvers = seen.filter(({ hasNewLeader }) => hasNewLeader).length;
const ledger = await during(scene.screen, 'every order', () => scene.end());
console.log(
  JSON.stringify({
    rolls,
    handOvers,
    leaderLast,
    ...ledger,
    gapMs: gap(seen, 'silenceMs'),
    controlMs: gap(seen, 'controlMs'),
  }),
);
judge(ledger);
