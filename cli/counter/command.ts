import { STORE_KEY } from '@sluice/api';
import { Option } from 'commander';
import { outputOption, timeoutOption, type ViewFlags, watchOption } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { showView } from '../plugin/view.ts';
import { advance } from './advance.ts';
import { readLiveCounter } from './high-water.ts';
import { move, storeTypes } from './move.ts';
import { peekView } from './peek.ts';

export function addCounterCommands({ program, action }: Plugin): void {
  const group = program.command('counter').description('Operate a SequenceCounter.');
  group
    .command('peek <counter>')
    .description('Show the highest reserved numbers without consuming one.')
    .addOption(outputOption())
    .addOption(watchOption())
    .action(
      action((session, counter: string, flags: ViewFlags) =>
        showView(session, flags, async () => peekView(await readLiveCounter(session, counter))),
      ),
    );
  group
    .command('advance <counter> [name=number...]')
    .description('Resume after a ledger regression, above the given numbers.')
    .requiredOption('--reason <text>', 'why the ledger is advanced, which is recorded in an event')
    .addOption(timeoutOption(300))
    .action(action(advance));
  group
    .command('move <counter>')
    .description('Migrate the ledger to another store without downtime.')
    .addOption(
      new Option('--to <store>', 'type of the new store').choices(Object.keys(storeTypes)).makeOptionMandatory(),
    )
    .option('--secret <name>', `Secret with the URL of the store in the key ${STORE_KEY}`)
    .option('--table <name>', 'PostgreSQL table (default: the current one, or sluice_ledger)')
    .option('--check-only', 'restart the replicas to test the store, but do not migrate')
    .addOption(timeoutOption(300))
    .action(action(move));
}
