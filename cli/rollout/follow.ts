import { AppDeployment, isWaiting } from '@sluice/api';
import { ConfigMap, type KubeClient, pause } from '@sluice/runtime';
import { DeployError } from '../errors.ts';
import { type ClientNames, heldDrains, lookUpClients } from '../inventory/drain-clients.ts';
import { PendingError } from '../plugin/errors.ts';
import { getNamed } from '../plugin/references.ts';
import type { Session } from '../plugin/session.ts';
import { rolloutState } from './rollout-line.ts';
import { rolloutLog, rolloutTree } from './rollout-tree.ts';

const POLL_MS = 500;

/** Shows the rollout tree and its changes until the rollout completes. Rejects if it fails or times out. */
export async function followRollout(session: Session, name: string, timeoutSeconds: number): Promise<void> {
  const { clock, canRedraw, redraw, print, signal } = session;
  const untilMs = clock.monotonic() + timeoutSeconds * 1_000;
  const names: ClientNames = new Map();
  const changedLines = rolloutLog(names);
  let shown = '';
  for (;;) {
    const app = await getNamed(session, AppDeployment, name);
    await lookUpClients(session.client, session.namespace, heldDrains(app.status), names);
    if (canRedraw) {
      const tree = rolloutTree(app, clock.now(), names).join('\n');
      if (tree !== shown) redraw(tree);
      shown = tree;
    } else for (const line of changedLines(app, clock.now())) print(line);
    const state = rolloutState(app, undefined, clock.now());
    if (state.kind !== 'running' && (await hasObservedConfig(session.client, app))) {
      if (state.kind === 'succeeded') return;
      throw new DeployError(state.line);
    }
    if (clock.monotonic() > untilMs)
      throw new PendingError(`timed out after ${timeoutSeconds} s. The rollout continues`);
    await pause(clock, POLL_MS, signal);
  }
}

/** Whether the status reflects the app's ConfigMaps, which change without a new generation. Assumed if they cannot be read. */
export async function hasObservedConfig(
  client: KubeClient,
  { metadata: { namespace = '' }, spec, status }: AppDeployment,
): Promise<boolean> {
  if (isWaiting({ spec, status })) return true;
  const checks = (spec.configMaps ?? []).map(async ({ name }) => {
    const live = await client.get(ConfigMap, { namespace, name }).catch(() => undefined);
    return (
      live === undefined ||
      status?.configMaps?.some((one) => one.name === name && one.resourceVersion === live.metadata.resourceVersion)
    );
  });
  return (await Promise.all(checks)).every(Boolean);
}
