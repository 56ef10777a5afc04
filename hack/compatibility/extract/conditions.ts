import { join } from 'node:path';
import { kinds } from '@sluice/api';
import type { Program } from 'typescript/sync';
import { type Conditions, type NamesByKind, SHARED } from '../compare/conditions.ts';
import { findReasons, type Reason } from './reasons.ts';
import { sortedRecord, sortedSet } from './sorted.ts';

/** Whether a file can set a condition or record an event. The runtime does so for adoption and quarantine. */
export function isControllerSource(path: string): boolean {
  return /^operator\/(controllers\/|runtime\/controller\/|runtime\/watch\/quarantine)/.test(path);
}

export function extractConditions(root: string, program: Program, paths: readonly string[]): Conditions {
  const files = paths.flatMap((path) => program.getSourceFile(join(root, path)) ?? []);
  const reasons = findReasons(program.getProject().checker, files);
  return {
    types: sortedRecord(
      Object.entries(kinds).map(([kind, { conditions }]) => [kind, sortedSet(Object.keys(conditions))]),
    ),
    reasons: byKind(reasons.filter(({ of }) => of === 'condition')),
    eventReasons: byKind(reasons.filter(({ of }) => of === 'event')),
  };
}

function byKind(reasons: readonly Reason[]): NamesByKind {
  const groups = Map.groupBy(reasons, ({ file }) => kindOf(file));
  return sortedRecord(Array.from(groups, ([kind, group]) => [kind, sortedSet(group.map(({ name }) => name))]));
}

/** The controller of `OrderBook` is in `operator/controllers/order-book/`. */
function kindOf(file: string): string {
  const folder = /\/operator\/controllers\/([^/]+)\//.exec(file)?.[1]?.replaceAll('-', '');
  return Object.keys(kinds).find((kind) => kind.toLowerCase() === folder) ?? SHARED;
}
