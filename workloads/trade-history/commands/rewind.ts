import { integer } from '@sluice/kit';
import type { Command } from 'commander';
import { reshard, rewind } from '../ingest/rewind.ts';
import { readUndoneTransfers } from '../ledger/transfers.ts';
import { readStatus } from '../store/status.ts';
import { addDatabaseOptions, type DatabaseFlags, MAX_SHARDS } from './flags.ts';
import { printProgress, withDatabase } from './with-database.ts';

/** Adds the commands that take the history back to an earlier position. */
export function addRewindCommands(program: Command): void {
  addDatabaseOptions(program.command('rewind'))
    .description('Delete what the order book has lost. By default, it goes to the fork point that ingest has found.')
    .option('--to-sequence <number>', 'the last command to keep', integer(0, Number.MAX_SAFE_INTEGER))
    .action((flags: DatabaseFlags & { toSequence?: number }) =>
      withDatabase(flags, async (database) => {
        printProgress('Deleting rows and recalculating candles…');
        const { stops } = await readStatus(database.query);
        const { sequence, trades } = await rewind(database, flags.toSequence);
        process.stdout.write(`Deleted ${trades} trades.\nThe history now ends at command ${sequence}.\n`);
        const { length: undone } = await readUndoneTransfers(database.query);
        if (undone > 0) printProgress(`${undone} transfers are undone. "sluice-history reconcile" lists them.`);
        if (flags.toSequence === undefined && stops.length > 0 && stops.every(({ fork }) => fork === undefined))
          printProgress(
            'No command was deleted, because ingest has found no fork point. If it stays stopped, pass --to-sequence.',
          );
      }),
    );
  addDatabaseOptions(program.command('reshard'))
    .description('Change the number of ingest processes that share the symbols.')
    .requiredOption('--shards <number>', 'the new number of shards', integer(1, MAX_SHARDS))
    .action((flags: DatabaseFlags & { shards: number }) =>
      withDatabase(flags, async (database) => {
        printProgress('Bringing the shards to the same position…');
        await reshard(database, flags.shards);
        process.stdout.write(`The history has ${flags.shards} shards.\n`);
      }),
    );
}
