import { expect, test } from 'vitest';
import type { Input } from './inputs.ts';
import { search } from './search.ts';

test('the search is seeded, and climbs to the worst input of each goal', async () => {
  const measure = async (input: Input) => ({
    input,
    trades: 0,
    commandMs: input.portions,
    replayMs: input.earlierFills,
    memoryMiB: input.symbols * input.clientIdLength,
  });
  const worst = await search(1, 200, measure);
  expect([worst.commandMs.commandMs, worst.replayMs.replayMs, worst.memoryMiB.memoryMiB]).toEqual([
    100_000,
    4,
    256 * 64,
  ]);
  expect(await search(1, 200, measure)).toEqual(worst);
});
