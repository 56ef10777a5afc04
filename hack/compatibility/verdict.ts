import { isDeepStrictEqual } from 'node:util';
import { missingFrom } from './compare/breaking-change.ts';
import { compareSurfaces, type Surface, sections } from './compare/surface.ts';

export interface Request {
  readonly update: boolean;
  /** The items whose breaking changes are intended. Only an update takes them. */
  readonly accept: readonly string[];
}

export interface Verdict {
  readonly passed: boolean;
  /** Whether to replace the snapshot with the current surface. */
  readonly write: boolean;
  readonly report: string;
}

/** Decides the outcome of a check or an update. */
export function decide(snapshot: Surface, current: Surface, { update, accept }: Request): Verdict {
  const changes = compareSurfaces(snapshot, current);
  const fail = (...paragraphs: string[]): Verdict => ({ passed: false, write: false, report: paragraphs.join('\n\n') });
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
        `  node hack/compatibility/main.ts --update --accept '<item>'\nwhere <item> is the text before the colon.`,
    );
  }
  const outdated = sections.filter((section) => !isDeepStrictEqual(snapshot[section], current[section])).join(', ');
  if (outdated === '') return { passed: true, write: false, report: 'The API matches the snapshot.' };
  const report = update
    ? `Updated the API snapshot: ${outdated}.`
    : `No breaking API changes. Run \`make api-snapshot\` to record the compatible changes in: ${outdated}.`;
  return { passed: true, write: update, report };
}
