import type { OrderBook, OrderBookSpec, PodSettings } from '@sluice/api';
import { backupName, backupVariables, METRICS_PORT, paths, variables } from '@sluice/contract';
import { type PlannedApply, type PlannedDelete, type Pod, StatefulSet } from '@sluice/runtime';
import { restrictedContainer, restrictedPod } from '../../children/pod-security.ts';
import { type Container, type PodSpec, withPodSettings } from '../../children/pod-settings.ts';
import { outdatedPods } from '../../children/stateful-set-update.ts';
import { roleAnnotation, targetParts, withIdentityLabel } from '../backup/target.ts';
import { isServing, podDeletion } from '../members/pods.ts';
import type { Observed, ObservedBackup } from '../observed.ts';
import { backupPodLabels, bookChild, historyUid } from '../spec/names.ts';
import { backupResources } from '../spec/resources.ts';
import { variablesOf } from '../spec/settings.ts';
import type { Progress } from '../states/state.ts';
import {
  containerSecurity,
  httpProbe,
  platformOf,
  podNameVariable,
  podSecurity,
  tcpPort,
  type Workload,
} from './workload.ts';

// The backup pod, which follows the members' replicated log. See docs/development/decisions/0028-continuous-backup-pod.md.

const CONTAINER = 'backup';

/** Returns the StatefulSet of the backup pod. After `spec.backup` is removed, an existing one is scaled to zero. */
export function backupStatefulSet(
  observed: Observed,
  { data, recovery }: Progress,
  workload: Workload,
): PlannedApply[] {
  const { book } = observed;
  const { backup } = book.spec;
  if (backup === undefined && observed.backup.statefulSet === undefined) return [];
  const name = backupName(book.metadata.name);
  const labels = backupPodLabels(book.metadata.name);
  const { image, size } = workload;
  // The IAM role is injected when a pod is created, so changing the role must replace the pod.
  const metadata = { labels, annotations: roleAnnotation(backup) };
  const spec = backup === undefined ? stoppedPod(name, image) : podSpec(book, backup, image, data.timeline);
  const template = withPodSettings({ metadata, spec }, backupPodSettings(book), platformOf(observed, image));
  // An order book that is stopped or being restored has nothing to back up.
  const isRunning = backup !== undefined && size.pods > 0 && !recovery.isRunning;
  const object: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: bookChild(book, name),
    spec: {
      replicas: isRunning ? 1 : 0,
      serviceName: name,
      selector: { matchLabels: labels },
      template: withIdentityLabel(template, backup),
    },
  };
  return [{ resource: StatefulSet, object }];
}

/**
 * Returns the settings of the backup pod. It inherits those of the members, so that it can run on the same nodes, except
 * for the settings that size the members or place them relative to other pods.
 */
export function backupPodSettings({ spec: { pod = {}, backup } }: OrderBook): PodSettings {
  const { resources: _book, sidecarResources: _sidecar, topologySpreadConstraints: _spread, affinity, ...shared } = pod;
  const nodeAffinity = affinity?.nodeAffinity;
  return { ...shared, ...(nodeAffinity !== undefined && { affinity: { nodeAffinity } }), ...backup?.pod };
}

/** The template is minimal, because the live one may hold fields that other field managers own. */
function stoppedPod(serviceAccountName: string, image: string): PodSpec {
  const container = { name: CONTAINER, image, securityContext: restrictedContainer };
  return { serviceAccountName, securityContext: restrictedPod, containers: [container] };
}

function podSpec(
  book: OrderBook,
  backup: NonNullable<OrderBookSpec['backup']>,
  image: string,
  timeline: number,
): PodSpec {
  const { name, namespace = '' } = book.metadata;
  const { env, volumes, volumeMounts } = targetParts(backup, { name, namespace, uid: historyUid(book, timeline) });
  const settings = variablesOf({
    [backupVariables.schedule]: backup.schedule,
    [backupVariables.retentionDays]: backup.retentionDays,
    [backupVariables.verify]: String(backup.verify),
    [variables.host]: '0.0.0.0',
    [variables.metricsPort]: METRICS_PORT,
    [variables.logLevel]: 'info',
  });
  const container: Container = {
    name: CONTAINER,
    image,
    imagePullPolicy: 'IfNotPresent',
    command: ['node', '/app/backup-program.js', 'run'],
    env: [podNameVariable, ...settings, ...env],
    ports: [tcpPort('metrics', METRICS_PORT)],
    terminationMessagePolicy: 'FallbackToLogsOnError',
    readinessProbe: { ...httpProbe(paths.ready), periodSeconds: 5 },
    // The liveness probe tolerates many failures, because verifying a large backup can block the event loop.
    livenessProbe: { ...httpProbe(paths.live), periodSeconds: 30, failureThreshold: 10 },
    resources: backupResources(book),
    securityContext: containerSecurity,
    volumeMounts,
  };
  const identity = { serviceAccountName: backupName(name), automountServiceAccountToken: true };
  return { ...identity, securityContext: podSecurity, containers: [container], volumes };
}

/**
 * Plans the deletion of a backup pod that the StatefulSet controller does not replace. A corrected `spec.backup` would
 * never reach one that is outdated and not ready, and one on a lost node would never renew the lease again.
 */
export function stuckBackupPod({ statefulSet: live, pod }: ObservedBackup): PlannedDelete[] {
  if (live === undefined || pod === undefined || isServing(pod)) return [];
  if (isOnLostNode(pod)) return [{ ...podDeletion(pod, live), gracePeriodSeconds: 0 }];
  return outdatedPods(live, [pod]).map((outdated) => podDeletion(outdated, live));
}

/** Kubernetes clears only `Ready` when a node stops reporting. A pod with a backup volume could not move anyway. */
function isOnLostNode({ spec, status }: Pod): boolean {
  const statusOf = (type: string): string | undefined => status?.conditions?.find((one) => one.type === type)?.status;
  const hasClaim = spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined) === true;
  const isGated = (spec?.readinessGates ?? []).length > 0;
  return statusOf('Ready') === 'False' && statusOf('ContainersReady') === 'True' && !hasClaim && !isGated;
}
