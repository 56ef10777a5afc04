import { Option } from 'commander';
import { allNamespacesOption, outputOption, timeoutOption, watchOption } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { createBackup } from './create.ts';
import { listBackups } from './list.ts';
import { restore } from './restore.ts';

export function addBackupCommands({ program, action }: Plugin): void {
  const group = program.command('backup').description('Back up and restore an OrderBook.');
  group
    .command('create <book>')
    .description('Take a snapshot and wait until it is stored.')
    .option('--name <name>', 'name of the Backup (default: the name of the book and the time)')
    .addOption(timeoutOption(300))
    .action(action(createBackup));
  group
    .command('list [book]')
    .description('List restorable ranges and snapshots.')
    .addOption(allNamespacesOption())
    .addOption(outputOption())
    .addOption(watchOption())
    .action(action(listBackups));
  group
    .command('restore <book> [new-name]')
    .description('Create a new order book from the backups of another, by default at the latest archived command.')
    .option('--in-place', 'return the order book itself to the given state, after backing up its current one')
    .addOption(new Option('--to-time <time>', 'RFC 3339 time to restore to').conflicts(['toSequence', 'fromBackup']))
    .addOption(new Option('--to-sequence <number>', 'last command to restore').conflicts('fromBackup'))
    .option('--from-backup <backup>', 'Backup whose snapshot to restore')
    .option(
      '--dry-run',
      'print the manifest or the annotation instead of applying it, and run the checks of --in-place',
    )
    .option('--force', 'restore in place even if that undoes a promotion, or cancels orders that predate the balances')
    .addOption(timeoutOption(600))
    .action(action(restore));
}
