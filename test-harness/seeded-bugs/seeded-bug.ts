/** Replaces `from`, which must occur exactly once in the file, with `to`. */
export type Edit = readonly [from: string, to: string];

/** A mistake known from other projects, and the test that detects it in this one. */
export interface SeededBug {
  readonly name: string;
  /** The guarantee that the bug breaks: one of the nine in docs/development/runtime.md, or a product guarantee. */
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
    | 'connection limits'
    | 'rollouts'
    | 'unique numbers'
    | 'orders'
    | 'matching'
    | 'durability'
    | 'high availability'
    | 'backups'
    | 'published trades'
    | 'market data';
  /** The file to edit. All paths in this interface are relative to the repository root. */
  readonly file: string;
  readonly edits: readonly Edit[];
  /** The unit test that must fail, identified by its file and title. */
  readonly caughtBy: { readonly file: string; readonly test: string };
}

/**
 * Returns `source` with the edits applied. Throws unless each edit has exactly one match, because a failing test would
 * prove nothing about a bug in the wrong place.
 */
export function applyEdits(source: string, edits: readonly Edit[], file: string): string {
  let text = source;
  for (const [from, to] of edits) {
    const parts = text.split(from);
    if (parts.length !== 2) {
      throw new Error(
        `${file} has ${parts.length - 1} matches for "${from}". Update test-harness/seeded-bugs/bugs.ts.`,
      );
    }
    text = parts.join(to);
  }
  return text;
}
