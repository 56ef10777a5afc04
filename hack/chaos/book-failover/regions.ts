/**
 * `make book-regions`: runs an order book with nine members, five of them voters, in three regions. Under load, it
 * repeatedly takes down the leader's region until its votes have moved elsewhere, and then restores it. Prints one line
 * of JSON at the end, and exits with 1 if an order was lost, duplicated or missing from a read.
 */
import { parseArgs } from 'node:util';
import { eventually } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { withoutNode } from '../../local/deploy/containers.ts';
import { countOf } from '../../test/flags.ts';
import { BookEnvironment, setExitCode } from './book-environment.ts';

const MOVE_MS = 300_000;

/** Returns the number of voters in each region. */
async function votes(environment: BookEnvironment): Promise<ReadonlyMap<string, number>> {
  const members = await environment.members();
  const regions = Map.groupBy(members, ({ region = 'unknown' }) => region);
  return new Map(Array.from(regions, ([name, there]) => [name, there.filter((one) => one.votes === true).length]));
}

/** Waits until the distribution of voters satisfies `are`, and resolves to the seconds that took. */
async function waitForVoters(
  environment: BookEnvironment,
  are: (votes: ReadonlyMap<string, number>) => boolean,
): Promise<number> {
  const from = performance.now();
  await eventually(
    'the voting members have the expected distribution across regions',
    { limitMs: MOVE_MS, everyMs: 1_000 },
    async () => are(await votes(environment)),
  );
  return Math.round((performance.now() - from) / 1_000);
}

const isSpread = (found: ReadonlyMap<string, number>): boolean => [...found.values()].toSorted().join() === '1,2,2';

const { values } = parseArgs({ options: { losses: { type: 'string', default: '3' } } });
const losses = countOf('losses', values.losses, 1_000);
const environment = await BookEnvironment.prepare('book-regions', { members: 9 });
const seen = await during(environment.screen, 'region outages', async (step) => {
  const found: object[] = [];
  while (found.length < losses) {
    const name = await environment.settled();
    await waitForVoters(environment, isSpread);
    const region = (await environment.members()).find((member) => member.name === name)?.region ?? '';
    const { client, namespace } = environment;
    const seconds = { votesGone: 0, votesBack: 0 };
    const { silenceMs: gapMs } = await environment.watch(async () => {
      await withoutNode(client, { namespace, name }, async () => {
        seconds.votesGone = await waitForVoters(environment, (now) => now.get(region) === 0);
      });
      seconds.votesBack = await waitForVoters(environment, isSpread);
    });
    found.push({ region, gapMs, ...seconds });
    step.update(`${found.length} of ${losses}: region ${region} failed; unavailable for ${gapMs} ms`);
  }
  return found;
});
const totals = await during(environment.screen, 'verify all orders', () => environment.end());
console.log(JSON.stringify({ losses: seen, ...totals }));
setExitCode(totals);
