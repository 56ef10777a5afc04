/**
 * `make book-upgrade`: runs repeated rolling updates of an order book under load, changing its version or
 * configuration. Prints one line of JSON at the end, and exits with 1 if an order was lost, duplicated or missing from
 * a read.
 */
import { parseArgs } from 'node:util';
import { during } from '../../../cli/screen/screen.ts';
import { buildImages, defaultVersion } from '../../build/images/build.ts';
import { loadImages } from '../../local/cluster/env.ts';
import { installOperator, operatorImages } from '../../local/deploy/operator.ts';
import { countOf } from '../../test/flags.ts';
import { gap } from '../../test/statistics/statistics.ts';
import { BookEnvironment, type ClientObservation, setExitCode } from './book-environment.ts';

/** The next patch version, for a second image built from the same sources. */
const LATER = defaultVersion.replace(/\d+$/, (patch) => String(Number(patch) + 1));

const { values } = parseArgs({ options: { rolls: { type: 'string', default: '5' } } });
const rolls = countOf('rolls', values.rolls, 1_000);
const environment = await BookEnvironment.prepare('book-upgrade');
await during(environment.screen, 'build a second version', async (step) => {
  const { 'order-book': image } = await buildImages(['order-book'], { version: LATER, report: () => undefined });
  await loadImages([image]);
  const usual = await operatorImages(step, { load: false });
  await installOperator(environment.kubectl, { ...usual, laterBooks: { [LATER]: image } }, step);
});
let leaderLast = 0;
const seen = await during(environment.screen, 'rolling updates', async (step) => {
  const found: ClientObservation[] = [];
  while (found.length < rolls) {
    // Changing a limit changes the configuration, which forces an update of every pod.
    const limits = { maxOrdersPerAccount: 100_000, ordersPerSecondPerAccount: 100_001 + found.length };
    // Every second update also changes the version, alternating between upgrade and downgrade.
    const version = found.length % 4 < 2 ? LATER : defaultVersion;
    const leader = await environment.settled();
    const roll = await environment.watch(async () => {
      await environment.change({ version, limits: { ...limits, maxOpenOrders: 250_000, maxPending: 10_000 } });
      await environment.settled();
    });
    found.push(roll);
    if ((await environment.newestPod()) === leader) leaderLast++;
    step.update(
      `${found.length} of ${rolls}: unavailable for ${roll.silenceMs} ms; slowest DNS lookup ${roll.controlMs} ms`,
    );
  }
  return found;
});
const handOvers = seen.filter(({ hasNewLeader }) => hasNewLeader).length;
const totals = await during(environment.screen, 'verify all orders', () => environment.end());
console.log(
  JSON.stringify({
    rolls,
    handOvers,
    leaderLast,
    ...totals,
    gapMs: gap(seen, 'silenceMs'),
    controlMs: gap(seen, 'controlMs'),
  }),
);
setExitCode(totals);
