import { expect } from 'vitest';
import { drill } from '../fixtures/drill.ts';
import { noAnomalies, startLoadedBook } from '../fixtures/loaded-book.ts';
import { countVariable } from '../fixtures/variables.ts';

const openOrders = countVariable('ORDERS', 100_000, 5_000_000);
const sizes = [3, 5, 3, 1, 3];

drill('a book scales up and down under load without losing an order', ['order-book'], async (context) => {
  const book = await startLoadedBook(context, { members: 1, resting: openOrders });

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
  context.report({ steps, openOrders, ...totals });
  expect(totals).toMatchObject(noAnomalies);
});
