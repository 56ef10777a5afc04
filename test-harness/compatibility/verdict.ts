import { isDeepStrictEqual } from 'node:util';
import { missingFrom } from './compare/breaking-change.ts';
import { compareSurfaces, type Surface, sections } from './compare/surface.ts';

export interface Request {
  readonly update: boolean;
  /**
   * The names of the API items whose breaking changes are intended. They can be accepted only when the API snapshot is
   * updated.
   */
  readonly accept: readonly string[];
}

export interface CheckResult {
  readonly passed: boolean;
  /** Whether to replace the snapshot with the current public API. */
  readonly write: boolean;
  readonly report: string;
}

/** Compares the current public API with its snapshot, and decides whether the API check or snapshot update passes. */
export function decide(snapshot: Surface, current: Surface, { update, accept }: Request): CheckResult {
  const changes = compareSurfaces(snapshot, current);
  const fail = (...paragraphs: string[]): CheckResult => ({
    passed: false,
    write: false,
    report: paragraphs.join('\n\n'),
  });
  const unknown = missingFrom(
    accept,
    changes.map(({ item }) => item),
  );
  if (unknown.length > 0) {
    return fail(
      `--accept names an item without a breaking change: ${unknown.join(', ')}. The snapshot was not updated.`,
    );
  }
  const breaks = changes.filter(({ item }) => !accept.includes(item));
  if (breaks.length > 0) {
    const count = `${breaks.length} breaking API ${breaks.length === 1 ? 'change' : 'changes'}`;
    return fail(
      ...new Set(breaks.map(({ item, problem, remedy }) => `${item}: ${problem}.\n  ${remedy}`)),
      `Found ${count}.${update ? ' The snapshot was not updated.' : ''} If a break is intended, describe it in CHANGELOG.md and run\n` +
        `  node test-harness/compatibility/main.ts --update --accept '<item>'\nwhere <item> is the text before the colon.`,
    );
  }
  const outdated = sections.filter((section) => !isDeepStrictEqual(snapshot[section], current[section])).join(', ');
  if (outdated === '') return { passed: true, write: false, report: 'The API matches the snapshot.' };
  const report = update
    ? `Updated the API snapshot: ${outdated}.`
    : `No breaking API changes. Run \`make api-snapshot\` to record the compatible changes in: ${outdated}.`;
  return { passed: true, write: update, report };
}
