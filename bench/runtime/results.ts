import { existsSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { cpus, release, totalmem } from 'node:os';
import { join } from 'node:path';
import { writeWhole } from '../../hack/local/cluster/files.ts';
import type { IdleFigures } from './idle.ts';
import { currentCommit, places } from './layout.ts';
import { type OperatorName, operatorNames } from './operators.ts';
import type { TrialFigures } from './trial.ts';

/** The environment in which a benchmark ran. */
export interface Conditions {
  readonly date: string;
  readonly commit: string;
  readonly version: string;
  readonly machine: string;
}

export interface Trials extends Conditions {
  readonly rounds: readonly TrialFigures[];
  /** Error messages of the rounds that failed. */
  readonly failures: readonly string[];
}

export interface OperatorResults {
  /** The operator's trial results, keyed by the number of resources in the trial. */
  readonly trials: Readonly<Record<string, Trials>>;
  readonly idle?: Conditions & { readonly figures: IdleFigures };
}

/**
 * The latest results for each operator and size. A run of `make bench-runtime` replaces only the entries that it
 * measures.
 */
export type Results = Partial<Record<OperatorName, OperatorResults>>;

const path = join(places.results, 'results.json');

export async function readResults(): Promise<Results> {
  if (!existsSync(path)) return {};
  const parsed: unknown = JSON.parse(await readFile(path, 'utf8'));
  if (typeof parsed !== 'object' || parsed === null)
    throw new Error(`${path} does not contain a JSON object: delete the file`);
  for (const name of Object.keys(parsed)) {
    if (!operatorNames.some((known) => known === name))
      throw new Error(`${path} has results for the unknown operator ${name}: delete the file`);
  }
  return parsed;
}

/** Saves the results. Called after every round, so that an interrupted run keeps its completed rounds. */
export async function saveResults(results: Results): Promise<void> {
  await writeWhole(path, `${JSON.stringify(results, undefined, 2)}\n`);
}

export async function conditions(version: string): Promise<Conditions> {
  const commit = await currentCommit();
  const memory = `${Math.round(totalmem() / 2 ** 30)} GB`;
  const machine = `${cpus().length} × ${cpus()[0]?.model ?? 'CPU'}, ${memory}, Linux ${release().split('-')[0]}`;
  return { date: new Date().toISOString(), commit, version, machine };
}
