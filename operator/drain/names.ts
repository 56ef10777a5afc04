import { drainAgent } from '@sluice/contract';

/** The name of the init container that installs the drain agent, and of the volume that it installs it into. */
export const DRAIN_NAME = 'sluice-drain';
export const DRAIN_FOLDER = '/sluice-drain';
export const DRAIN_PROGRAM = `${DRAIN_FOLDER}/${drainAgent.program}`;

/** Pod annotation that requests the drain agent ("true") or declines it ("false"). */
export const DRAIN_ANNOTATION = 'sluice.dev/drain';
/** Pod annotation with the number of seconds after which the pod's drain agent ends the drain. */
export const DEADLINE_ANNOTATION = 'sluice.dev/drain-deadline-seconds';
/** Pod annotation that explains why admission did not add the drain agent. */
export const SKIPPED_ANNOTATION = 'sluice.dev/drain-skipped';
/**
 * Label of the pods that requested the drain agent, with the value `injected` or `skipped`. It lacks the prefix
 * `sluice.dev/`, which marks the pods that the operator's admission policy lets it modify and delete.
 */
export const AGENT_LABEL = 'drain.sluice.dev/agent';
/** Pod annotation with the app's own grace period, to which the pod's grace period adds the deadline. */
export const APP_GRACE_ANNOTATION = 'drain.sluice.dev/app-grace-seconds';
/** The pod annotation that lists the `emptyDir` volumes that do not keep the Cluster Autoscaler from removing a node. */
export const SAFE_TO_EVICT_ANNOTATION = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';

/** By the convention of Prometheus pod discovery, the port with this name serves scrapers and probes. */
export const METRICS_PORT_NAME = 'metrics';
/** The app's time from SIGTERM to SIGKILL if the template specifies none. This is the Kubernetes default. */
export const APP_GRACE_SECONDS = 30;
/** The minimum part of an AppDeployment pod's grace period that the drain agent leaves for the app to shut down. */
export const MIN_APP_GRACE_SECONDS = 10;

/** The reason of the event that reports the outcome of an injected pod's drain. */
export const DRAIN_COMPLETE = 'DrainComplete';
