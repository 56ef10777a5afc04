import { hash } from 'node:crypto';
import { readFileSync } from 'node:fs';
import { bookPhases } from '@sluice/api';
import type { Verdict } from '@sluice/runtime/testing';
import { play } from './play.ts';
import { describeScript, scriptOf, shrink } from './script.ts';

export interface LifecycleVerdict extends Verdict {
  /** The phases that the run reached, and its changes of phase as `from -> to`. */
  readonly reached: readonly string[];
}

/** Returns every phase, and every transition in the manual's state diagram. */
export function lifecycleGoals(): string[] {
  const page = readFileSync(new URL('../../../../../docs/order-book/lifecycle.md', import.meta.url), 'utf8');
  return [...bookPhases, ...Array.from(page.matchAll(/(\w+) --> (\w+)/g), ([, from, to]) => `${from} -> ${to}`)];
}

/** Runs the script of `seed`. If it fails, the verdict describes the shortest script that breaks the same assertion. */
export async function runLifecycle(seed: number): Promise<LifecycleVerdict> {
  const assertionOf = (failure: string | undefined): string | undefined => failure?.split(':')[0];
  let script = scriptOf(seed);
  const first = (await play(script)).record;
  const broken = assertionOf(first.failure);
  if (broken !== undefined)
    script = await shrink(script, async (shorter) => assertionOf((await play(shorter)).record.failure) === broken);
  const { failure, trace } = broken === undefined ? first : (await play(script)).record;
  return {
    seed,
    scenario: 'lifecycle',
    failures: failure === undefined ? [] : [`${describeScript(script)}\n  ${failure}`],
    faults: {},
    digest: hash('sha256', trace.join('\n')),
    trace: [describeScript(script), ...trace],
    reached: [...first.reached],
  };
}
