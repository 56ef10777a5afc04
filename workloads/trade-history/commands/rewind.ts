import { CodedError } from '@sluice/kit';
import { createLogger } from '@sluice/runtime/telemetry';
import type { Command } from 'commander';
import { rewindTrades } from '../store/trades.ts';
import { describeError } from '../task.ts';
import { addDatabaseOptions, type DatabaseFlags, openDatabase } from './flags.ts';

/** The candles of a whole day are recalculated in one statement. */
const QUERY_TIMEOUT_MS = 3_600_000;

export function addRewindCommand(program: Command): void {
  addDatabaseOptions(program.command('rewind'))
    .description('Delete the trades that were published but not backed up. Use it after the order book was restored.')
    .action(rewind);
}

async function rewind(flags: DatabaseFlags): Promise<void> {
  const database = await openDatabase(flags, createLogger('trade-history', flags.logLevel), QUERY_TIMEOUT_MS);
  try {
    process.stderr.write('Deleting trades and recalculating candles…\n');
    process.stdout.write(`Deleted ${await rewindTrades(database)} trades.\n`);
  } catch (error) {
    if (error instanceof CodedError) error.message = describeError(error);
    throw error;
  } finally {
    database.close();
  }
}
