import { eventually } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import type { Kubectl } from './kubectl.ts';

const DEADLINE_MS = 180_000;
const POLL_MS = 1_000;

interface Deployment {
  metadata: { generation: number };
  spec: { replicas: number };
  status?: { observedGeneration?: number; replicas?: number; updatedReplicas?: number; availableReplicas?: number };
}

/**
 * Waits until all pods of a Deployment are updated and available. Rejects after three minutes with the last log lines
 * of one of its pods.
 */
export async function rolledOut(kubectl: Kubectl, namespace: string, name: string, step: Step): Promise<void> {
  let lastProgress = '';
  const look = async (): Promise<boolean> => {
    const deployment = JSON.parse(await kubectl('get', name, '-n', namespace, '-o', 'json')) as Deployment;
    const { done, text } = progress(deployment);
    lastProgress = text;
    step.update(`${name}: ${text}`);
    return done;
  };
  try {
    await eventually(`${name} is available`, { limitMs: DEADLINE_MS, everyMs: POLL_MS }, look);
  } catch (error) {
    const logs = await kubectl('logs', name, '-n', namespace, '--tail=5').catch((failure: Error) => failure.message);
    throw new Error(`${(error as Error).message} (${lastProgress}); last log lines:\n${logs}`);
  }
}

/** Checks whether a rollout is complete, by the same rule as `kubectl rollout status`. */
function progress({ metadata, spec, status = {} }: Deployment): { done: boolean; text: string } {
  const { observedGeneration = 0, replicas = 0, updatedReplicas = 0, availableReplicas = 0 } = status;
  const done =
    observedGeneration >= metadata.generation &&
    updatedReplicas === spec.replicas &&
    replicas === spec.replicas &&
    availableReplicas === spec.replicas;
  return { done, text: `${updatedReplicas} of ${spec.replicas} pods updated, ${availableReplicas} available` };
}
