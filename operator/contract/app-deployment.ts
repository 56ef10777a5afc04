/**
 * AppDeployment annotation that requests an action on the current rollout. Its first word is one of `rolloutActions`. Each
 * value is handled once, so any further text distinguishes repeated requests: `promote 14:05`. The words
 * `revision=<hash>` and `step=<number>` restrict the action to that revision and step, counted from 1. The word
 * `version=<version>` also admits that version if `spec.upgrade` holds it.
 */
export const ROLLOUT_ACTION_ANNOTATION = 'sluice.dev/rollout';

export const rolloutActions = {
  /** Ends the current step of the rollout, so that the rollout continues. */
  promote: 'promote',
  /** Skips all remaining steps of the rollout. */
  promoteAll: 'promote-all',
  /** Rolls back to the previous revision. */
  abort: 'abort',
  /** Restarts an aborted rollout. */
  retry: 'retry',
  /** Only admits the version that the request names. */
  admit: 'admit',
} as const;
export type RolloutAction = (typeof rolloutActions)[keyof typeof rolloutActions];

/** Label on the pods of an AppDeployment. Its value is the AppDeployment's name. */
export const APP_LABEL = 'sluice.dev/app-deployment';

/** Label of a release gate's pod. Its value is the AppDeployment's name. */
export const GATE_OF_LABEL = 'sluice.dev/gate-of';
/** Label on every object that belongs to a revision. Its value is the revision hash. */
export const REVISION_LABEL = 'sluice.dev/revision';
/**
 * Annotation on a revision's ReplicaSet that holds, as JSON, the spec fields that define the revision (`revisionSpecFields`).
 * Rollbacks read it. It is omitted if the JSON is too long.
 */
export const REVISION_SPEC_ANNOTATION = 'sluice.dev/asked';

/** Annotation on a revision's ReplicaSet that maps each name in `spec.configMaps` to the name of its snapshot, as JSON. */
export const SNAPSHOTS_ANNOTATION = 'sluice.dev/config-snapshots';

/** The spec fields that define a revision. */
export const revisionSpecFields = ['version', 'image', 'ports', 'template'] as const;

/**
 * The pod template annotation that `kubectl rollout restart` sets on Deployments. A rollout that changes nothing but
 * this annotation skips all canary and blue-green steps.
 */
export const RESTARTED_ANNOTATION = 'kubectl.kubernetes.io/restartedAt';

/**
 * AppDeployment annotation with an RFC 3339 time. The operator replaces the pods of every revision that were created
 * before that time, without starting or advancing a rollout.
 */
export const RESTART_AT_ANNOTATION = 'sluice.dev/restart-at';
