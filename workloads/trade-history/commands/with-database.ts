import { CodedError } from '@sluice/kit';
import { type Database, MAINTENANCE_MS } from '../store/database.ts';
import { describeError } from '../task.ts';
import { type DatabaseFlags, openDatabase } from './flags.ts';

const PROGRESS_SECONDS = 10;

export function printProgress(line: string): void {
  process.stderr.write(`${line}\n`);
}

/** Runs a command whose queries can read whole tables. */
export async function withDatabase(flags: DatabaseFlags, run: (database: Database) => Promise<void>): Promise<void> {
  const database = await openDatabase(flags, MAINTENANCE_MS);
  using _ = setInterval(
    () => printProgress(`Still working after ${Math.round(process.uptime())} s…`),
    PROGRESS_SECONDS * 1_000,
  );
  try {
    await run(database);
  } catch (error) {
    if (error instanceof CodedError) error.message = describeError(error);
    throw error;
  } finally {
    database.close();
  }
}
