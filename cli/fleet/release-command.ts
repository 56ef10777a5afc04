import { AppDeployment, FleetUpgrade, isWaiting } from '@sluice/api';
import { keyOf, pause } from '@sluice/runtime';
import type { Command } from 'commander';
import { DeployError } from '../errors.ts';
import { OptionalReads } from '../inventory/optional-reads.ts';
import { PendingError, UsageError } from '../plugin/errors.ts';
import { timeoutOption } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { planAdmit } from '../rollout/command-plan.ts';
import { executeCommand } from '../rollout/execute.ts';
import { rolloutState } from '../rollout/rollout-line.ts';

const POLL_MS = 500;

export function addReleaseCommand(fleet: Command, action: Plugin['action']): void {
  fleet
    .command('release [app...]')
    .description("Roll out the versions that one namespace's applications hold, in order, without a FleetUpgrade.")
    .addOption(timeoutOption(600))
    .addHelpText(
      'after',
      '\nThe order is that of the arguments, or else that of the newest FleetUpgrade. The timeout applies to each application.',
    )
    .action(
      action(async (session, names: string[], { timeout }: { timeout: number }, command: Command) => {
        if (Object.values(command.parent?.opts() ?? {}).some(Boolean))
          throw new UsageError('"fleet release" acts on one namespace, and accepts none of the flags of "fleet"');
        for (const name of names.length > 0 ? names : await inReleaseOrder(session))
          await release(session, name, timeout);
      }),
    );
}

/** Returns the applications that wait, and those that a FleetUpgrade releases with them. */
async function inReleaseOrder({ client, namespace }: Session): Promise<string[]> {
  const apps = (await client.list(AppDeployment, { namespace })).items;
  const waiting = apps.filter(isWaiting).map(({ metadata }) => metadata.name);
  if (waiting.length === 0) throw new DeployError(`no application in namespace ${namespace} holds a version`);
  const upgrades = await new OptionalReads().attempt('FleetUpgrades', client.list(FleetUpgrade, {}));
  const order = (upgrades?.items ?? [])
    .sort((a, b) => Date.parse(b.metadata.creationTimestamp ?? '') - Date.parse(a.metadata.creationTimestamp ?? ''))
    .map(({ spec }) => spec.applications?.map(({ name }) => name) ?? [])
    .find((named) => waiting.every((name) => named.includes(name)));
  if (order !== undefined) return order.filter((name) => apps.some(({ metadata }) => metadata.name === name));
  if (waiting.length === 1) return waiting;
  throw new UsageError(
    `no FleetUpgrade gives the order of ${waiting.join(', ')}. Name them in the order of their release`,
  );
}

/** Admits the version, and waits until it serves alone. The old pods may still drain. */
async function release(session: Session, name: string, timeoutSeconds: number): Promise<void> {
  const { clock, print, signal } = session;
  const untilMs = clock.monotonic() + timeoutSeconds * 1_000;
  let app = await getNamed(session, AppDeployment, name);
  if (isWaiting(app)) {
    print(`${name}: ${await executeCommand(session, keyOf(app), (current) => planAdmit(current, clock.now()))}`);
  }
  while (app.status?.version !== app.spec.version) {
    if (clock.monotonic() > untilMs)
      throw new PendingError(`timed out after ${timeoutSeconds} s. Run the command again when ${name} is rolled out`);
    await pause(clock, POLL_MS, signal);
    app = await getNamed(session, AppDeployment, name);
    const { kind, line } = rolloutState(app, undefined, clock.now());
    if (kind === 'failed' && app.status?.version !== app.spec.version) throw new DeployError(`${name}: ${line}`);
  }
  print(`${name}: runs version ${app.spec.version}`);
}
