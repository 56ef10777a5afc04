import { ACTIVITY_EXPIRY_MS, ACTIVITY_INTERVAL_MS } from '@sluice/contract';
import { PersistentVolumeClaim } from '@sluice/runtime';
import { type Command, InvalidArgumentError, Option } from 'commander';
import { OptionalReads } from '../inventory/optional-reads.ts';
import { listPods } from '../inventory/pods.ts';
import { listResources } from '../inventory/resources.ts';
import { formatDuration, parseSeconds } from '../plugin/duration.ts';
import { UsageError } from '../plugin/errors.ts';
import type { ViewFlags } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import type { Session } from '../plugin/session.ts';
import { showView } from '../plugin/view.ts';
import { IDLE_AFTER_MS, idleReport } from './idle-report.ts';
import { idleTable } from './idle-table.ts';

/** The longest time for which a resource that is in use can show no activity before it counts as unknown. */
const SHORTEST_PERIOD_MS = ACTIVITY_EXPIRY_MS + ACTIVITY_INTERVAL_MS;

interface IdleFlags extends ViewFlags {
  /** In seconds. */
  readonly for: number;
  readonly unhealthy?: boolean;
}

/** Adds `fleet idle`. Commander gives the flags of `fleet` to that command, even if they follow `idle`. */
export function addIdleCommand(fleet: Command, action: Plugin['action']): void {
  const period = new Option('--for <duration>', 'minimum time without activity, such as 12h or 30d')
    .argParser(parsePeriod)
    .default(IDLE_AFTER_MS / 1_000, formatDuration(IDLE_AFTER_MS));
  fleet
    .command('idle')
    .description('List idle resources with the CPU, memory and storage that they reserve.')
    .addOption(period)
    .addHelpText('after', '\nAccepts -A, -o and -w. A resource whose activity is unknown is never listed as idle.')
    .action(action((session, _: unknown, command: Command) => showIdle(session, command.optsWithGlobals<IdleFlags>())));
}

function parsePeriod(text: string): number {
  const seconds = parseSeconds(text);
  if (seconds * 1_000 >= SHORTEST_PERIOD_MS) return seconds;
  throw new InvalidArgumentError(
    `It must be at least ${formatDuration(SHORTEST_PERIOD_MS)}, because activity is reported hourly.`,
  );
}

function showIdle(session: Session, flags: IdleFlags): Promise<number> {
  if (flags.unhealthy === true) throw new UsageError('--unhealthy cannot be used with "fleet idle"');
  const { client, clock } = session;
  const namespace = flags.allNamespaces ? '' : session.namespace;
  const forMs = flags.for * 1_000;
  return showView(session, flags, async () => {
    const reads = new OptionalReads();
    const resources = await listResources(client, namespace);
    const [pods, claims] = await Promise.all([
      reads.attempt('pods', listPods(client, namespace, resources)),
      reads.attempt('volume claims', client.list(PersistentVolumeClaim, { namespace })),
    ]);
    const nowMs = clock.now();
    const report = idleReport({ resources, pods, claims: claims?.items }, forMs, nowMs);
    const notChecked = reads.failures;
    const footer = notChecked.length === 0 ? '' : `\n\nNot checked: ${notChecked.join(', ')}`;
    return { data: { ...report, notChecked }, text: idleTable(report, resources.length, forMs, nowMs) + footer };
  });
}
