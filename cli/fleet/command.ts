import { EXIT_FAILURE } from '../plugin/errors.ts';
import { allNamespacesOption, outputOption, type ViewFlags, watchOption } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { Session } from '../plugin/session.ts';
import { showView } from '../plugin/view.ts';
import { type Assessment, hasProblem } from '../status/assess.ts';
import { readUnfinishedUpgrades } from '../status/fleet-upgrade.ts';
import { readAssessments } from '../status/read-assessments.ts';
import { fleetTable } from './fleet-table.ts';
import { addIdleCommand } from './idle-command.ts';
import { addNodeCommands } from './node-commands.ts';
import { addReleaseCommand } from './release-command.ts';

export function addFleetCommand({ program, action }: Plugin): void {
  const fleet = program
    .command('fleet')
    .description('List Sluice resources with their versions and problems. With -A, include unfinished FleetUpgrades.')
    .addOption(allNamespacesOption())
    .option('--unhealthy', 'list only resources with problems')
    .addOption(watchOption())
    .addOption(outputOption())
    .addHelpText('after', '\nExits with 1 if any resource has a problem, and with 0 otherwise.')
    .action(action(showFleet));
  addReleaseCommand(fleet, action);
  addIdleCommand(fleet, action);
  addNodeCommands(fleet, action);
}

function showFleet(session: Session, flags: ViewFlags & { readonly unhealthy?: boolean }): Promise<number> {
  const { allNamespaces, unhealthy = false } = flags;
  const scope = { namespace: allNamespaces ? '' : session.namespace, readsCertificates: true };
  let reported = '';
  return showView(session, flags, async () => {
    const parts = [
      await readUnfinishedUpgrades(session.client, scope.namespace),
      await readAssessments(session, scope),
    ];
    const items = parts.flatMap((part) => part.items);
    const notChecked = parts.flatMap((part) => part.notChecked);
    const skipped = notChecked.join(', ');
    if (skipped !== '' && skipped !== reported) session.progress(`Not checked: ${skipped}`);
    reported = skipped;
    return {
      data: { items: (unhealthy ? items.filter(hasProblem) : items).map(verdictOf), notChecked },
      text: fleetTable(items, unhealthy),
      exitCode: items.some(hasProblem) ? EXIT_FAILURE : 0,
    };
  });
}

/** Omits details such as sequence numbers, so that a watch prints only when a verdict changes. */
function verdictOf({ kind, namespace, name, version, state, details, findings }: Assessment): object {
  return { kind, namespace, name, version, state, release: details.release, findings };
}
