import { addBackupCommands } from './backup/command.ts';
import { addBookCommands } from './book/command.ts';
import { addCompletionCommands } from './completion/command.ts';
import { addConvertCommand } from './convert/command.ts';
import { addCounterCommands } from './counter/command.ts';
import { addDashboardCommand } from './dashboard/command.ts';
import { addFleetCommand } from './fleet/command.ts';
import { addInjectCommands } from './inject/command.ts';
import { addLogsCommand } from './logs/command.ts';
import type { CommandGroup } from './plugin/plugin.ts';
import { addReportCommand } from './report/command.ts';
import { addRolloutCommands } from './rollout/command.ts';
import { addSetCommands } from './rollout/set-command.ts';
import { addStatusCommand } from './status/command.ts';
import { addTenantCommands } from './tenant/command.ts';
import { addVersionCommand } from './version/command.ts';

/** The commands of `kubectl sluice`, in the order of its help and of the command reference. */
export const commandGroups: readonly CommandGroup[] = [
  addStatusCommand,
  addFleetCommand,
  addDashboardCommand,
  addLogsCommand,
  addRolloutCommands,
  addSetCommands,
  addBookCommands,
  addBackupCommands,
  addCounterCommands,
  addTenantCommands,
  addInjectCommands,
  addConvertCommand,
  addReportCommand,
  addVersionCommand,
  addCompletionCommands,
];
