import { CodedError, integer } from '@sluice/kit';
import { createLogger } from '@sluice/runtime/telemetry';
import type { Command } from 'commander';
import { reshard, rewind } from '../ingest/rewind.ts';
import type { Database } from '../store/database.ts';
import { describeError } from '../task.ts';
import { addDatabaseOptions, type DatabaseFlags, MAX_SHARDS, openDatabase } from './flags.ts';

const QUERY_TIMEOUT_MS = 60_000;

/** Adds the commands that take the history back to an earlier position. */
export function addRewindCommands(program: Command): void {
  addDatabaseOptions(program.command('rewind'))
    .description('Delete what the order book has lost. By default, it goes to the fork point that ingest has found.')
    .option('--to-sequence <number>', 'the last command to keep', integer(0, Number.MAX_SAFE_INTEGER))
    .action((flags: DatabaseFlags & { toSequence?: number }) =>
      withDatabase(flags, 'Deleting rows and recalculating candles…', async (database) => {
        const { sequence, trades } = await rewind(database, flags.toSequence);
        return `Deleted ${trades} trades.\nThe history now ends at command ${sequence}.`;
      }),
    );
  addDatabaseOptions(program.command('reshard'))
    .description('Change the number of ingest processes that share the symbols.')
    .requiredOption('--shards <number>', 'the new number of shards', integer(1, MAX_SHARDS))
    .action((flags: DatabaseFlags & { shards: number }) =>
      withDatabase(flags, 'Bringing the shards to the same position…', async (database) => {
        await reshard(database, flags.shards);
        return `The history has ${flags.shards} shards.`;
      }),
    );
}

async function withDatabase(
  flags: DatabaseFlags,
  progress: string,
  run: (database: Database) => Promise<string>,
): Promise<void> {
  const database = await openDatabase(flags, createLogger('trade-history', flags.logLevel), QUERY_TIMEOUT_MS);
  try {
    process.stderr.write(`${progress}\n`);
    process.stdout.write(`${await run(database)}\n`);
  } catch (error) {
    if (error instanceof CodedError) error.message = describeError(error);
    throw error;
  } finally {
    database.close();
  }
}
