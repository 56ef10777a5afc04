import type { Edit } from './edit.ts';

/** A mistake that others have made, and the test that finds it here. */
export interface SeededBug {
  readonly name: string;
  /** Which of the nine guarantees of docs/development/runtime.md it breaks, or a promise of the product. */
  readonly guarantee:
    | 1
    | 2
    | 3
    | 4
    | 5
    | 6
    | 7
    | 8
    | 9
    | 'access and secrets'
    | 'what a client can cost'
    | 'rollouts'
    | 'unique numbers'
    | 'orders'
    | 'matching'
    | 'durability'
    | 'members'
    | 'backups'
    | 'published trades'
    | 'market data';
  /** From the root of the checkout, as all paths here. */
  readonly file: string;
  readonly edits: readonly Edit[];
  /** The test that must fail, by its title. */
  readonly caughtBy: { readonly file: string; readonly test: string };
}

/** Whether the test that catches the bug is an integration test. */
export function needsProcesses({ caughtBy }: SeededBug): boolean {
  return caughtBy.file.endsWith('.integration.test.ts');
}
