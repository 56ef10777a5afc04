import type { Ordering } from '../core/allocator.ts';
import { countDuplicates, findInversions } from '../load/checkers.ts';
import type { SimulatedAnswer } from './simulation.ts';

/** What is wrong with a history, or undefined. */
export function verdictOn(answers: readonly SimulatedAnswer[], ordering: Ordering): string | undefined {
  if (countDuplicates(answers) > 0) return 'a number was given twice';
  if (ordering === 'Unique') return undefined;
  // No lease outlives a store that forgets its renewal: to a challenger that looks just like a holder that died.
  const ordered = ordering === 'Strict' ? answers.filter((answer) => answer.afterLostRenewal !== true) : answers;
  const [inversion] = findInversions(ordered);
  if (inversion !== undefined) {
    return `${inversion.after.value} was given after ${inversion.before.value} had been answered`;
  }
  if (findInversions(ordered.map(({ epoch, start, end }) => ({ value: epoch, start, end }))).length > 0)
    return 'an epoch fell';
  const holders = new Map<bigint, string>();
  for (const { epoch, by } of answers) {
    const holder = holders.get(epoch) ?? by;
    if (holder !== by) return `epoch ${epoch} had two holders`;
    holders.set(epoch, holder);
  }
  return undefined;
}
