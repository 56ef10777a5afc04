import { Pod } from '@sluice/runtime';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { defaultVersion, laterVersion, withLaterVersion } from '../../hack/build/images/build.ts';
import { loadImages } from '../../hack/local/cluster/env.ts';
import { installOperator } from '../../hack/local/deploy/operator.ts';
import { gap } from '../../test-harness/statistics/statistics.ts';
import { drill } from '../fixtures/drill.ts';
import { noAnomalies, startLoadedBook } from '../fixtures/loaded-book.ts';
import { countVariable } from '../fixtures/variables.ts';

const rolls = countVariable('ROLLS', 5, 1_000);
const limits = { maxOrdersPerAccount: 100_000, maxOpenOrders: 250_000, maxPending: 10_000 };

drill('rolling updates of a book lose no order', ['order-book'], async (context) => {
  const { client, kubectl, namespace, images, screen } = context;
  const book = await startLoadedBook(context);
  await during(screen, 'a second version', async (step) => {
    const image = await withLaterVersion(images['order-book']);
    await loadImages([image]);
    await installOperator(kubectl, { ...images, laterBooks: { [laterVersion]: image } }, step);
  });
  const newestPod = async () => {
    const { items } = await client.list(Pod, { namespace });
    const members = items.map(({ metadata }) => metadata).filter(({ name }) => book.pods.includes(name));
    return members.toSorted((a, b) => `${a.creationTimestamp}`.localeCompare(`${b.creationTimestamp}`)).at(-1)?.name;
  };

  const seen = await context.rounds('rolling updates', rolls, async (index, step) => {
    const leader = await book.settled();
    const roll = await book.watch(async () => {
      // Changing a limit replaces every pod. Every second update also upgrades or downgrades the version.
      const version = index % 4 < 2 ? laterVersion : defaultVersion;
      await book.change({ version, limits: { ...limits, ordersPerSecondPerAccount: 100_001 + index } });
      await book.settled();
    });
    step.update(`unavailable for ${roll.silenceMs} ms; slowest DNS lookup ${roll.controlMs} ms`);
    return { ...roll, isLeaderLast: (await newestPod()) === leader };
  });

  const totals = await book.verify();
  context.report({
    rolls: seen.length,
    handOvers: seen.filter(({ hasNewLeader }) => hasNewLeader).length,
    leaderLast: seen.filter(({ isLeaderLast }) => isLeaderLast).length,
    ...totals,
    gapMs: gap(seen, 'silenceMs'),
    controlMs: gap(seen, 'controlMs'),
  });
  expect(totals).toMatchObject(noAnomalies);
});
