import { hash } from 'node:crypto';
import type { Gate } from '@sluice/api';
import { canonicalJson } from '@sluice/runtime';

/** Label of a Job and its pod with the gate's name. */
export const GATE_LABEL = 'sluice.dev/gate';
/** Job label with the gate's `before` field. */
export const BEFORE_LABEL = 'sluice.dev/gate-before';
/** Job label with the code hash of its revision. */
export const CODE_LABEL = 'sluice.dev/code';
/** Job annotation with the result of `gateDigest`. */
export const DIGEST_ANNOTATION = 'sluice.dev/gate-digest';
/** Job annotation with the gate's `timeoutSeconds`. */
export const TIMEOUT_ANNOTATION = 'sluice.dev/gate-timeout-seconds';
/** Job annotation with the `startTime` of the rollout that created it. */
export const ROLLOUT_ANNOTATION = 'sluice.dev/rollout-start';

/** Returns the Job's name, which is the same in every reconcile. `step` is the hash of the step that runs the gate, or ''. */
export function gateJobName(app: string, revision: string, { name, before }: Gate, step: string): string {
  const digest = hash('sha256', JSON.stringify([app, revision, name, before, step]));
  return `${`${app}-${name}`.slice(0, 52)}-${digest.slice(0, 10)}`;
}

/** Returns a digest that changes whenever a user edits the gate. */
export function gateDigest(gate: Gate): string {
  return hash('sha256', canonicalJson(gate)).slice(0, 10);
}
