import { globSync, readFileSync } from 'node:fs';
import { resolve } from 'node:path';
import { sortedSet } from './sorted.ts';
import { captures } from './sources.ts';

/** Matches the names of a rule, but not of a target-specific variable such as `target: NAME = value`. */
const RULE = /^([a-z0-9][\w -]*):(?!=|\s*(?:export\s+)?\w+\s*[:?+]?=)/gm;

/** The named targets of the Makefile and its includes. Special targets, pattern rules and file targets are left out. */
export function extractMakeTargets(root: string): string[] {
  const makefiles = globSync(['Makefile', 'make/*.mk'], { cwd: root });
  const rules = makefiles.flatMap((path) => captures(readFileSync(resolve(root, path), 'utf8'), RULE));
  return sortedSet(rules.flatMap((names) => names.trim().split(/ +/)));
}
