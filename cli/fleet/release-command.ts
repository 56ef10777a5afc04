import { AppDeployment, FleetUpgrade, isWaiting, releaseOrder, selectionOf } from '@sluice/api';
import { keyOf } from '@sluice/runtime';
import type { Command } from 'commander';
import { DeployError } from '../errors.ts';
import { OptionalReads } from '../inventory/optional-reads.ts';
import { UsageError } from '../plugin/errors.ts';
import { timeoutOption } from '../plugin/flags.ts';
import type { Plugin } from '../plugin/plugin.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { waitFor } from '../plugin/wait.ts';
import { planAdmit } from '../rollout/command-plan.ts';
import { executeCommand } from '../rollout/execute.ts';
import { rolloutState } from '../rollout/rollout-line.ts';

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
  const waiting = apps.filter(isWaiting);
  const namesOf = (list: readonly AppDeployment[]) => list.map(({ metadata }) => metadata.name);
  if (waiting.length === 0) throw new DeployError(`no application in namespace ${namespace} holds a version`);
  const upgrades = await new OptionalReads().attempt('FleetUpgrades', client.list(FleetUpgrade, {}));
  const newest = (upgrades?.items ?? [])
    .sort((a, b) => Date.parse(b.metadata.creationTimestamp ?? '') - Date.parse(a.metadata.creationTimestamp ?? ''))
    .find((one) => one.spec.applications !== undefined && waiting.every(selectionOf(one.spec).selects))?.spec;
  if (newest !== undefined) return namesOf(apps.filter(selectionOf(newest).selects).sort(releaseOrder(newest)));
  if (waiting.length === 1) return namesOf(waiting);
  throw new UsageError(
    `no FleetUpgrade gives the order of ${namesOf(waiting).join(', ')}. Name them in the order of their release`,
  );
}

/** Admits the version, and waits until it serves alone. The old pods may still drain. */
async function release(session: Session, name: string, timeoutSeconds: number): Promise<void> {
  const { clock, print } = session;
  const held = await getNamed(session, AppDeployment, name);
  if (isWaiting(held))
    print(`${name}: ${await executeCommand(session, keyOf(held), (app) => planAdmit(app, clock.now()))}`);
  await waitFor<void>(session, `appd/${name}`, timeoutSeconds, async () => {
    const app = await getNamed(session, AppDeployment, name);
    if (app.status?.version === app.spec.version) return { done: print(`${name}: runs version ${app.spec.version}`) };
    const { kind, line } = rolloutState(app, undefined, clock.now());
    if (kind === 'failed') throw new DeployError(`${name}: ${line}`);
    return { waiting: line };
  });
}
