import { expect, test } from 'vitest';
import { LONG_TAG } from '../../tier.ts';
import { CONTROL } from './inputs.ts';
import { runTrial } from './search.ts';

test('the control makes a million trades with one order', { tags: LONG_TAG }, async () => {
  expect(await runTrial(CONTROL, 1_000, 1_000_000)).toMatchObject({ trades: 1_000_000 });
});
