import { expect } from 'vitest';
import { deleteCrashLoopingPods } from '../../hack/local/deploy/containers.ts';
import { gap } from '../../test-harness/statistics/statistics.ts';
import { type Fault, faults } from '../fixtures/book-faults.ts';
import { drill } from '../fixtures/drill.ts';
import { noAnomalies, startLoadedBook } from '../fixtures/loaded-book.ts';
import { DEFAULT_RATE } from '../fixtures/order-flow.ts';
import { countVariable, selectOnly } from '../fixtures/variables.ts';

const failures = countVariable('FAILURES', 20, 10_000);
const rate = countVariable('RATE', DEFAULT_RATE, 1_000);
const selected = selectOnly(faults, ({ name }) => name);

drill('a three-member book loses no order while its leader fails', ['order-book'], async (context) => {
  const book = await startLoadedBook(context, { rate });

  const outages = await context.rounds('faults', failures, async (index, step) => {
    const { name, kind, inject } = selected[index % selected.length] as Fault;
    await deleteCrashLoopingPods(context, book.pods);
    const leader = await book.settled();
    const follower = book.pods.find((pod) => pod !== leader) ?? '';
    const seen = await book.watch(() => inject({ ...context, leader, follower }));
    step.update(`${name}; unavailable for ${seen.silenceMs} ms; slowest DNS lookup ${seen.controlMs} ms`);
    return { kind, ...seen };
  });

  const totals = await book.verify();
  const byKind = [...Map.groupBy(outages, ({ kind }) => kind)];
  context.report({
    failures: outages.length,
    ...totals,
    falseFailovers: outages.filter(({ kind, hasNewLeader }) => kind === 'freeze' && hasNewLeader).length,
    gapMs: Object.fromEntries(byKind.map(([kind, seen]) => [kind, gap(seen, 'silenceMs')])),
    controlMs: Object.fromEntries(byKind.map(([kind, seen]) => [kind, gap(seen, 'controlMs')])),
  });
  expect(totals).toMatchObject(noAnomalies);
});
