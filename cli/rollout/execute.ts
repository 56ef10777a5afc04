import { AppDeployment } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import {
  type Clock,
  ConfigMap,
  controllerOf,
  type KubeClient,
  type ObjectKey,
  pause,
  ReplicaSet,
  retryOnConflict,
} from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { messageOf, PendingError } from '../plugin/errors.ts';
import { getNamed } from '../plugin/references.ts';
import type { CommandPlan } from './command-plan.ts';

const POLL_MS = 200;
/** How long a command waits for the operator. This is longer than a leader election takes. */
const OPERATOR_MS = 60_000;
const PROGRESS_MS = 5_000;

export async function listRevisions(client: KubeClient, { metadata }: AppDeployment): Promise<ReplicaSet[]> {
  const { namespace = '', uid } = metadata;
  const { items } = await client.list(ReplicaSet, { namespace, labelSelector: REVISION_LABEL });
  return items.filter((one) => controllerOf(one)?.uid === uid);
}

export interface CommandContext {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly warn: (message: string) => void;
  readonly progress?: (message: string) => void;
}

export type PlanCommand = (app: AppDeployment) => CommandPlan | Promise<CommandPlan>;

/**
 * Plans a command from an up-to-date status, writes it, and waits until the operator has handled it. Resolves to the
 * message to print. Rejects with a DeployError if the command has no effect, and with a PendingError if that is unknown.
 * With `needsStatus: false`, the command is written even while the status is out of date.
 */
export async function executeCommand(
  context: CommandContext,
  key: ObjectKey,
  planCommand: PlanCommand,
  { needsStatus = true } = {},
): Promise<string> {
  const { client, warn } = context;
  const unavailable = `within ${OPERATOR_MS / 1000} s. Check that the operator is running`;
  // Retry on write conflicts, which are likely because the operator updates the status frequently during a rollout.
  const { plan, result } = await retryOnConflict(async () => {
    const app = await waitForApp(context, key, (one) => !needsStatus || hasObserved(one, one));
    if (app === undefined) {
      throw new DeployError(`nothing was changed, because the spec of ${key.name} was not reconciled ${unavailable}`);
    }
    const planned = await planCommand(app);
    const { write } = planned;
    const after = await ('patch' in write
      ? client.mergePatch(AppDeployment, key, write.patch)
      : client.replace(AppDeployment, write.replace));
    return { plan: planned, result: after };
  });
  const written = plan.restore === undefined ? result : await restoreConfigMaps(client, key, plan.restore);
  for (const warning of plan.warnings) warn(warning);
  const after = await waitForApp(context, key, (one) => {
    return hasObserved(one, written) && (plan.request === undefined || one.status?.handledRequest === plan.request);
  });
  if (after === undefined) throw new PendingError(`the request was saved, but was not handled ${unavailable}`);
  const failure = plan.failureIn(after);
  if (failure !== undefined) throw new DeployError(failure);
  return plan.message;
}

/** Copies the content of snapshots back to their ConfigMaps, and then patches the app. */
async function restoreConfigMaps(
  client: KubeClient,
  key: ObjectKey,
  { snapshots, patch }: NonNullable<CommandPlan['restore']>,
): Promise<AppDeployment> {
  const { namespace } = key;
  for (const [name, snapshot] of Object.entries(snapshots)) {
    await retryOnConflict(async () => {
      const [from, to] = await Promise.all(
        [snapshot, name].map((one) => client.get(ConfigMap, { namespace, name: one })),
      );
      if (from === undefined) throw new Error(`its snapshot ${snapshot} was deleted`);
      const { data = {}, binaryData = {} } = from;
      const empty = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name } };
      if (to === undefined) await client.create(ConfigMap, { ...empty, data, binaryData });
      else await client.replace(ConfigMap, { ...to, data, binaryData });
    }).catch((error: unknown) => {
      const next = `Restore it from ConfigMap ${snapshot}, and run "kubectl sluice rollout resume ${key.name}"`;
      throw new DeployError(
        `${key.name} is paused, because ConfigMap ${name} could not be restored: ${messageOf(error)}. ${next}`,
      );
    });
  }
  return client.mergePatch(AppDeployment, key, patch);
}

function hasObserved({ status }: AppDeployment, { metadata }: AppDeployment): boolean {
  return (status?.observedGeneration ?? 0) >= (metadata.generation ?? 0);
}

/** Polls the app until it satisfies `isReady`. Resolves to undefined after `OPERATOR_MS`. */
async function waitForApp(
  { client, clock, progress }: CommandContext,
  key: ObjectKey,
  isReady: (app: AppDeployment) => boolean,
): Promise<AppDeployment | undefined> {
  const untilMs = clock.monotonic() + OPERATOR_MS;
  let reportedMs = clock.monotonic();
  for (;;) {
    const app = await getNamed({ client, namespace: key.namespace }, AppDeployment, key.name);
    if (isReady(app)) return app;
    if (clock.monotonic() >= untilMs) return undefined;
    if (clock.monotonic() - reportedMs >= PROGRESS_MS) {
      progress?.(`Waiting for the operator to reconcile ${key.name}`);
      reportedMs = clock.monotonic();
    }
    await pause(clock, POLL_MS);
  }
}
