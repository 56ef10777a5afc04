import { expect } from 'vitest';
import { withoutNode } from '../../hack/local/deploy/containers.ts';
import { waitFor } from '../fixtures/cluster.ts';
import { drill } from '../fixtures/drill.ts';
import { noAnomalies, startLoadedBook } from '../fixtures/loaded-book.ts';
import { countVariable } from '../fixtures/variables.ts';

const losses = countVariable('LOSSES', 3, 1_000);

type Votes = ReadonlyMap<string, number>;
const isSpread = (votes: Votes) => [...votes.values()].toSorted().join() === '1,2,2';

drill("a nine-member book survives the loss of its leader's region", ['order-book'], async (context) => {
  const book = await startLoadedBook(context, { members: 9 });
  const votes = async (): Promise<Votes> => {
    const regions = Map.groupBy(await book.members(), ({ region = 'unknown' }) => region);
    return new Map(Array.from(regions, ([name, members]) => [name, members.filter((one) => one.votes).length]));
  };
  const secondsUntil = async (what: string, is: (votes: Votes) => boolean) => {
    const startMs = performance.now();
    await waitFor(what, async () => is(await votes()), 300_000, 1_000);
    return Math.round((performance.now() - startMs) / 1_000);
  };

  const seen = await context.rounds('region outages', losses, async (_, step) => {
    const name = await book.settled();
    await secondsUntil('the voters are spread over three regions', isSpread);
    const region = (await book.members()).find((member) => member.name === name)?.region ?? '';
    const seconds = { votesGone: 0, votesBack: 0 };
    const { silenceMs: gapMs } = await book.watch(async () => {
      await withoutNode(context.client, { namespace: context.namespace, name }, async () => {
        seconds.votesGone = await secondsUntil(`${region} has no voter`, (now) => now.get(region) === 0);
      });
      seconds.votesBack = await secondsUntil(`${region} has voters again`, isSpread);
    });
    step.update(`region ${region} failed; unavailable for ${gapMs} ms`);
    return { region, gapMs, ...seconds };
  });

  const totals = await book.verify();
  context.report({ losses: seen, ...totals });
  expect(totals).toMatchObject(noAnomalies);
});
