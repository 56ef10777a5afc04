import type { AppDeployment, Gate, Rollout } from '@sluice/api';
import { AWAITS_GATES_ANNOTATION, MIGRATED_ANNOTATION } from '../names.ts';
import type { Observed } from '../observe.ts';
import { codeHash, recordedCodeHash } from '../revisions/code-hash.ts';
import type { Revision } from '../revisions/revisions.ts';
import { type GateRun, runsOf } from './gate-runs.ts';

const MAX_RECORDS = 64;

/**
 * Returns the runs of the gates that precede the pods of the revision `hash`, except those that its code has passed.
 * Code that has been released needs none, even if a gate was added since. `all` starts with that revision.
 */
export function runsBeforePods(
  observed: Observed,
  all: readonly Revision[],
  hash: string,
  incumbent: string | undefined,
  rollout: Rollout | undefined,
): GateRun[] {
  const { app } = observed;
  const gates = migrationsOf(app);
  if (gates.length === 0) return [];
  const released = [incumbent, ...(app.status?.completedRevisions ?? [])];
  const records = storedRecords(all);
  const code = codeHash(app.spec);
  if (records.includes(code) || all.some((one) => one.hasSpecCode && released.includes(one.revision))) return [];
  const due = gates.filter(({ name }) => !records.includes(`${code}/${name}`));
  return runsOf(observed, hash, rollout, due, '');
}

/**
 * Returns the entries of `MIGRATED_ANNOTATION`, newest first. They outlast the status and the Jobs, so no rollback,
 * scale-up, configuration change or restore from a backup repeats a migration.
 */
export function migrationRecords(app: AppDeployment, all: readonly Revision[], runs: readonly GateRun[]): string[] {
  if (migrationsOf(app).length === 0) return storedRecords(all).slice(0, MAX_RECORDS);
  const passed = runs.filter(({ phase }) => phase === 'Passed').map(({ name }) => `${codeHash(app.spec)}/${name}`);
  const completed = all.filter(({ revision }) => app.status?.completedRevisions?.includes(revision));
  const released = completed.flatMap(({ replicaSet }) => recordedCodeHash(replicaSet) ?? []);
  const stored = storedRecords(all);
  const added = [...passed, ...released].filter((record) => !stored.includes(record));
  return [...new Set([...added, ...stored])].slice(0, MAX_RECORDS);
}

function migrationsOf({ spec }: AppDeployment): Gate[] {
  return spec.gates?.filter(({ before }) => before === 'Pods') ?? [];
}

/** Returns the entries of all ReplicaSets, newest first. `revisions` has the current one, followed by the oldest. */
function storedRecords([current, ...others]: readonly Revision[]): string[] {
  const lists = [current, ...others.toReversed()].map(
    (one) => one?.replicaSet?.metadata.annotations?.[MIGRATED_ANNOTATION],
  );
  return [...new Set(lists.flatMap((list) => list?.split(',') ?? []))];
}

export function awaitsGates({ replicaSet }: Revision): boolean {
  return replicaSet?.metadata.annotations?.[AWAITS_GATES_ANNOTATION] !== undefined;
}
