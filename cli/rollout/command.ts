/** The `kubectl sluice rollout` commands. */
import { AppDeployment } from '@sluice/api';
import { rolloutActions } from '@sluice/contract';
import type { Command } from 'commander';
import { heldDrains, lookUpClients } from '../inventory/drain-clients.ts';
import { outputOption, timeoutOption, type ViewFlags, watchOption } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { getNamed, nameOf } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { showView } from '../plugin/view.ts';
import { type CommandPlan, planAction, planPause, planRestart } from './command-plan.ts';
import { executeCommand, listRevisions } from './execute.ts';
import { followRollout } from './follow.ts';
import { historyOf, historyTable, rolloutsTable } from './history.ts';
import { rolloutTree } from './rollout-tree.ts';
import { requireUnshared } from './shared-config.ts';
import { changeStatefulRollout } from './stateful-resources.ts';
import { planUndo } from './undo-plan.ts';

interface ChangeFlags {
  readonly all?: boolean;
  readonly toRevision?: string;
  readonly restoreShared?: boolean;
}

/** A subcommand that changes a rollout. */
interface Change {
  readonly description: string;
  readonly options?: readonly (readonly [flags: string, description: string])[];
  /** If false, the change is written even while the status is out of date. */
  readonly needsStatus?: false;
  readonly plan: (app: AppDeployment, session: Session, flags: ChangeFlags) => CommandPlan | Promise<CommandPlan>;
}

const changes: Readonly<Record<string, Change>> = {
  pause: {
    description: 'Pause the rollout at its current pod counts.',
    needsStatus: false,
    plan: (app) => planPause(app, true),
  },
  resume: { description: 'Resume a paused rollout.', needsStatus: false, plan: (app) => planPause(app, false) },
  promote: {
    description: 'Complete the current canary or blue-green step.',
    options: [['--all', 'skip all remaining steps']],
    plan: (app, { clock }, { all }) =>
      planAction(app, all ? rolloutActions.promoteAll : rolloutActions.promote, clock.now()),
  },
  abort: {
    description: 'Abort the rollout and return to the stable revision.',
    plan: (app, { clock }) => planAction(app, rolloutActions.abort, clock.now()),
  },
  retry: {
    description: 'Start an aborted rollout again.',
    plan: (app, { clock }) => planAction(app, rolloutActions.retry, clock.now()),
  },
  restart: {
    description: 'Replace all pods with new pods of the same version, skipping the rollout steps.',
    plan: (app, { clock }) => planRestart(app, clock.now()),
  },
  undo: {
    description: 'Roll back by restoring the spec of an earlier revision.',
    options: [
      ['--to-revision <hash>', 'revision to restore (default: the previous revision whose rollout completed)'],
      ['--restore-shared', 'restore the content of a ConfigMap even if other workloads use it'],
    ],
    plan: async (app, { client, clock }, { toRevision, restoreShared }) => {
      const plan = planUndo(app, await listRevisions(client, app), toRevision, clock.now());
      if (restoreShared !== true) await requireUnshared(client, app, plan);
      return plan;
    },
  },
};

export function addRolloutCommands(plugin: Plugin): void {
  const rollout = plugin.program
    .command('rollout')
    .description('Manage the rollout of an AppDeployment. pause, resume and restart also take ob/NAME and seqc/NAME.');
  defineStatus(plugin, rollout.command('status <app>'));
  defineHistory(plugin, rollout.command('history <app>'));
  for (const [name, change] of Object.entries(changes)) defineChange(plugin, rollout.command(`${name} <app>`), change);
}

function defineStatus({ action }: Plugin, command: Command): void {
  command
    .description('Show revisions, draining pods and their connections until the rollout completes.')
    .option('-w, --watch', 'follow the rollout until it ends (the default)')
    .option('--no-watch', 'print the status once and exit')
    .addOption(timeoutOption(600))
    .addHelpText(
      'after',
      '\nExits with 0 when the rollout completes, 1 when it fails or severs connections, and 3 after --timeout.',
    )
    .action(
      action(async (session, app: string, { watch = true, timeout }: { watch?: boolean; timeout: number }) => {
        if (watch) return followRollout(session, app, timeout);
        const current = await getNamed(session, AppDeployment, app);
        const names = await lookUpClients(session.client, session.namespace, heldDrains(current.status));
        session.print(rolloutTree(current, session.clock.now(), names).join('\n'));
      }),
    );
}

function defineHistory({ action }: Plugin, command: Command): void {
  command
    .description(
      'List the revisions that "rollout undo --to-revision" can restore, and the recent rollouts with their causes and outcomes. With -o, include the specs.',
    )
    .addOption(watchOption())
    .addOption(outputOption())
    .action(
      action((session, argument: string, flags: ViewFlags) =>
        showView(session, flags, async () => {
          const app = await getNamed(session, AppDeployment, argument);
          const items = historyOf(app, await listRevisions(session.client, app));
          const text = `${historyTable(items, session.clock.now())}\n\n${rolloutsTable(app)}`;
          return { data: { items, rollouts: app.status?.history ?? [] }, text };
        }),
      ),
    );
}

function defineChange({ action }: Plugin, command: Command, change: Change): void {
  const { description, options = [], needsStatus = true, plan } = change;
  for (const option of options) command.option(...option);
  command
    .description(description)
    .addHelpText(
      'after',
      '\nExits with 0 if the command took effect, 1 if not, and 3 if the operator has not handled it yet.',
    )
    .action(
      action(async (session, argument: string, flags: ChangeFlags) => {
        if (await changeStatefulRollout(session, command.name(), argument)) return;
        const key = { namespace: session.namespace, name: nameOf(AppDeployment, argument) };
        const message = await executeCommand(session, key, (app) => plan(app, session, flags), { needsStatus });
        session.print(`${key.name}: ${message}`);
      }),
    );
}
