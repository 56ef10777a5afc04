import type { AppDeployment } from '@sluice/api';
import type { SimulatedCluster } from '../../operator/controllers/app-deployment/testing/simulated-cluster.ts';
import { type Json, mergePatch } from '../../operator/runtime/testing/model/json.ts';
import { DeployError } from '../errors.ts';
import { type CommandPlan, planAction, planPause, planRestart } from '../rollout/command-plan.ts';
import { planUndo } from '../rollout/undo-plan.ts';

export const commands = ['promote', 'promote-all', 'abort', 'retry', 'pause', 'resume', 'restart', 'undo'] as const;
export type CommandName = (typeof commands)[number];

export function planCommand(
  { app, replicaSets, nowMs }: SimulatedCluster,
  name: CommandName,
  revision?: string,
): CommandPlan {
  if (name === 'undo') return planUndo(app, [...replicaSets.values()], revision, nowMs);
  if (name === 'restart') return planRestart(app, nowMs);
  if (name === 'pause' || name === 'resume') return planPause(app, name === 'pause');
  return planAction(app, name, nowMs);
}

export function writeCommand(cluster: SimulatedCluster, { write, restore }: CommandPlan): void {
  const patched = (patch: object) =>
    mergePatch(cluster.app as unknown as Json, patch as Json) as unknown as AppDeployment;
  cluster.app = 'patch' in write ? patched(write.patch) : write.replace;
  cluster.edit({});
  if (restore === undefined) return;
  for (const [name, snapshot] of Object.entries(restore.snapshots)) {
    // The operator may reconcile between any two writes.
    cluster.reconcile();
    cluster.configure(name, { ...cluster.snapshots.get(snapshot)?.data });
  }
  cluster.app = patched(restore.patch);
  cluster.edit({});
}

/** Runs a rollout command and one reconcile. Returns the command's error message, or undefined if it exits with 0. */
export function runCommand(cluster: SimulatedCluster, name: CommandName, revision?: string): string | undefined {
  try {
    const plan = planCommand(cluster, name, revision);
    writeCommand(cluster, plan);
    cluster.reconcile();
    return plan.failureIn(cluster.app);
  } catch (error) {
    if (error instanceof DeployError) return error.message;
    throw error;
  }
}
