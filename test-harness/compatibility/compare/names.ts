import { type BreakingChange, missingFrom } from './breaking-change.ts';

export function compareMakeTargets(before: readonly string[], after: readonly string[]): BreakingChange[] {
  return missingFrom(before, after).map((target) => ({
    item: `make target ${target}`,
    problem: 'was removed',
    remedy: 'Restore the target. If it was renamed, keep the old name as an alias.',
  }));
}

export function compareEnvironment(before: readonly string[], after: readonly string[]): BreakingChange[] {
  return missingFrom(before, after).map((name) => ({
    item: `environment variable ${name}`,
    problem: 'is no longer read',
    remedy: 'Keep reading it. If it was renamed, read both names.',
  }));
}
