import { expect } from 'vitest';
import { drill } from '../fixtures/drill.ts';
import { noAnomalies, startLoadedBook } from '../fixtures/loaded-book.ts';
import { choiceVariable, countVariable } from '../fixtures/variables.ts';

const openOrders = countVariable('ORDERS', 100_000, 5_000_000);
/** With JOURNAL=File, the first step also imports the file journal into the replicated log. */
const journal = choiceVariable('JOURNAL', ['Replicated', 'File']);
const sizes = [3, 5, 3, 1, 3];

drill('a book scales up and down under load without losing an order', ['order-book'], async (context) => {
  const book = await startLoadedBook(context, { members: 1, resting: openOrders, startsWithFile: journal === 'File' });
  // A restart is the control for the import of a file journal, which also restarts the only member.
  const restartMember = () =>
    book.watch(async () => {
      await context.kubectl('-n', context.namespace, 'delete', 'pod', ...book.pods);
      await book.settled();
    });
  // The first restart may also wait for a snapshot of the orders that were just placed, so it does not count.
  await restartMember();
  const restart = await restartMember();

  const steps = await context.rounds('scaling', sizes.length, async (index, step) => {
    const to = sizes[index] as number;
    const startMs = performance.now();
    const { silenceMs: gapMs } = await book.watch(async () => {
      await book.change({ replicas: to });
      await book.settled(to);
    });
    step.update(`scaled to ${to} members; unavailable for ${gapMs} ms`);
    return { to, seconds: Math.round((performance.now() - startMs) / 1_000), gapMs };
  });

  const totals = await book.verify();
  context.report({ journal, restartGapMs: restart.silenceMs, steps, openOrders, ...totals });
  expect(totals).toMatchObject(noAnomalies);
});
