import type { Ordering } from '../core/allocator.ts';
import { countDuplicates, findInversions } from './load/checkers.ts';
import type { SimulatedResponse } from './simulation.ts';

/** Returns a description of the first guarantee that the history violates, or undefined if it is valid. */
export function findViolation(answers: readonly SimulatedResponse[], ordering: Ordering): string | undefined {
  if (countDuplicates(answers) > 0) return 'a number was issued twice';
  const pairs = answers.flatMap(({ received }) => (received ? [`${received.cycle} ${received.value}`] : []));
  if (new Set(pairs).size < pairs.length) return 'a number was issued twice in one cycle';
  if (ordering === 'Unique') return undefined;
  // Skip responses that follow a lease renewal lost in a rollback. `Strict` cannot guarantee their order, because to
  // the other replicas a lost renewal looks like a dead holder. Nor can a holder without the store see that a new pod
  // has replaced one that still runs.
  const isCovered = (answer: SimulatedResponse): boolean => !answer.afterLostRenewal && !answer.isBesideDeletedPod;
  const ordered = ordering === 'Strict' ? answers.filter(isCovered) : answers;
  const [inversion] = findInversions(ordered);
  if (inversion !== undefined) {
    return `${inversion.after.value} was issued after ${inversion.before.value} had been returned`;
  }
  if (findInversions(ordered.map(({ epoch, start, end }) => ({ value: epoch, start, end }))).length > 0)
    return 'the epoch decreased';
  const holders = new Map<bigint, string>();
  for (const { epoch, by } of answers) {
    const holder = holders.get(epoch) ?? by;
    if (holder !== by) return `epoch ${epoch} had two holders`;
    holders.set(epoch, holder);
  }
  return undefined;
}
