import { needsProcesses, type SeededBug } from './seeded-bug.ts';

/** The bugs of the short tier: for each guarantee, the first bug that a unit test catches, or else its first bug. */
export function onePerGuarantee(bugs: readonly SeededBug[]): SeededBug[] {
  const groups = Map.groupBy(bugs, ({ guarantee }) => guarantee).values();
  return [...groups].flatMap((group) => group.find((bug) => !needsProcesses(bug)) ?? group.slice(0, 1));
}
