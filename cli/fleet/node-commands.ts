import { OrderBook } from '@sluice/api';
import type { Command } from 'commander';
import { EXIT_FAILURE, UsageError } from '../plugin/errors.ts';
import { timeoutOption, type ViewFlags } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { Session } from '../plugin/session.ts';
import { showView } from '../plugin/view.ts';
import { type EvacuateFlags, evacuate } from './evacuate.ts';
import { isSuspect, nodeReports, nodeTable } from './node-report.ts';

type FleetFlags = ViewFlags & { readonly unhealthy?: boolean };

/** Adds `fleet nodes` and `fleet evacuate`, which inherit the flags of `fleet`. */
export function addNodeCommands(fleet: Command, action: Plugin['action']): void {
  fleet
    .command('nodes')
    .description('List the nodes of order book members, with the evidence against suspect ones.')
    .addHelpText('after', '\nAccepts -A, -o, -w and --unhealthy, with which it exits with 1 if a node is suspect.')
    .action(action((session, _: unknown, command: Command) => showNodes(session, command.optsWithGlobals())));
  fleet
    .command('evacuate <node>')
    .description('Move order book members off a cordoned node, one at a time. Each gets a new volume.')
    .option('--dry-run', 'list the members without moving them')
    .addOption(timeoutOption(300))
    .addHelpText(
      'after',
      '\nAccepts -A. The timeout applies to each member. Exits with 1 if a member stays on the node.',
    )
    .action(
      action((session, node: string, _: unknown, command: Command) => {
        const flags = command.optsWithGlobals<EvacuateFlags & FleetFlags>();
        if (flags.unhealthy || flags.watch || flags.output)
          throw new UsageError('--unhealthy, --watch and --output cannot be used with "fleet evacuate"');
        return evacuate(session, node.replace(/^(no|nodes?)\//, ''), flags);
      }),
    );
}

function showNodes(session: Session, flags: FleetFlags): Promise<number> {
  const namespace = flags.allNamespaces ? '' : session.namespace;
  return showView(session, flags, async () => {
    const all = nodeReports((await session.client.list(OrderBook, { namespace })).items);
    const items = flags.unhealthy ? all.filter(isSuspect) : all;
    const exitCode = flags.unhealthy && items.length > 0 ? EXIT_FAILURE : 0;
    return { data: { items }, text: nodeTable(all, items, session.clock.now()), exitCode };
  });
}
