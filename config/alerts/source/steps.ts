import type { Step } from './alert.ts';

// Runbook steps that several alerts share.

/** Returns a command of the kubectl plugin for the alert's namespace. */
export function sluice(args: string): string {
  return `kubectl sluice ${args} -n "$NAMESPACE"`;
}

/** Returns a command that merges `spec` into the alert's resource. `spec` is YAML, and may contain shell variables. */
export function patchSpec(spec: string): string {
  return `kubectl patch "$KIND/$NAME" -n "$NAMESPACE" --type merge -p "spec: ${spec}"`;
}

export const status: Step = { id: 'status', text: 'Show the cause', command: sluice('status "$KIND/$NAME"') };

export const logs: Step = {
  id: 'logs',
  text: 'Read the recent logs',
  command: sluice('logs "$KIND/$NAME" --since 15m'),
};

export const members: Step = { id: 'members', text: 'Compare the members', command: sluice('book members "$NAME"') };

export const applyManifest: Step = {
  id: 'apply',
  text: 'If the spec is wrong, correct it in the file `MANIFEST` and apply it',
  command: 'kubectl apply -n "$NAMESPACE" -f "$MANIFEST"',
};

export const undoRollout: Step = {
  id: 'undo',
  text: 'If a new version of an AppDeployment is at fault, roll it back',
  command: sluice('rollout undo "$NAME"'),
};

export const deletePod: Step = {
  id: 'delete-pod',
  text: 'If the pod `POD` hangs, or is still in back-off after you fixed the cause, delete it',
  command: 'kubectl delete pod "$POD" -n "$NAMESPACE"',
};

export const uncordon: Step = {
  id: 'uncordon',
  text: 'If a pod is unschedulable because the node `NODE` is cordoned, uncordon it',
  command: 'kubectl uncordon "$NODE"',
};

export const reclone: Step = {
  id: 'reclone',
  text: 'If the volume or node of the member `POD` is faulty, replace its volume with a copy from the other members',
  command: sluice('book reclone "$NAME" "$POD"'),
};
