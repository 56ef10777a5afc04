import { join } from 'node:path';
import { allKinds } from '@sluice/api';
import type { Program } from 'typescript/sync';
import { type Conditions, type NamesByKind, SHARED } from '../compare/conditions.ts';
import { findReasons, type Reason } from './reasons.ts';
import { sortedRecord, sortedSet } from './sorted.ts';

/**
 * Whether a source file can set a status condition or record an event. Besides the controllers, this includes the
 * runtime's code for adopting and quarantining objects.
 */
export function isControllerSource(path: string): boolean {
  return /^operator\/(controllers\/|runtime\/controller\/|runtime\/watch\/quarantine)/.test(path);
}

export function extractConditions(root: string, program: Program, paths: readonly string[]): Conditions {
  const files = paths.flatMap((path) => program.getSourceFile(join(root, path)) ?? []);
  const reasons = findReasons(program.getProject().checker, files);
  return {
    types: sortedRecord(
      Object.entries(allKinds).map(([kind, { conditions }]) => [kind, sortedSet(Object.keys(conditions))]),
    ),
    reasons: byKind(reasons.filter(({ of }) => of === 'condition')),
    eventReasons: byKind(reasons.filter(({ of }) => of === 'event')),
  };
}

function byKind(reasons: readonly Reason[]): NamesByKind {
  const groups = Map.groupBy(reasons, ({ file }) => kindOf(file));
  return sortedRecord(Array.from(groups, ([kind, group]) => [kind, sortedSet(group.map(({ name }) => name))]));
}

/**
 * Returns the resource kind whose controller contains `file`, such as `OrderBook` for
 * `operator/controllers/order-book/`, or SHARED for any other file.
 */
function kindOf(file: string): string {
  const folder = /\/operator\/controllers\/([^/]+)\//.exec(file)?.[1]?.replaceAll('-', '');
  return Object.keys(allKinds).find((kind) => kind.toLowerCase() === folder) ?? SHARED;
}
