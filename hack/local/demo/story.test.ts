import { expect, test } from 'vitest';
import { longestPause } from './story.ts';

test('the longest pause counts only the time within the step, including a wait that its end interrupts', () => {
  const responsesMs = [0, 900, 1_010, 1_400, 1_450, 3_000];
  expect(longestPause(responsesMs, 1_000, 1_500)).toBe(390);
  expect(longestPause(responsesMs, 1_000, 2_000)).toBe(550);
  expect(longestPause([], 1_000, 2_000)).toBe(1_000);
});
