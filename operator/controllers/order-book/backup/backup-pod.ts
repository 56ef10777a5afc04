import type { OrderBook, PodSettings } from '@sluice/api';
import { backupDirectives, backupName, backupVariables, METRICS_PORT, paths, variables } from '@sluice/contract';
import { type PlannedApply, type PlannedDelete, Pod, StatefulSet } from '@sluice/runtime';
import { Cron } from 'croner';
import { emptyLease, leaseRule, podIdentity, readLeases } from '../../children/identity.ts';
import { podLabels } from '../../children/labels.ts';
import { networkPolicy } from '../../children/network-policy.ts';
import { accountPullSecrets, type Platform, type TemplatePlatform } from '../../children/platform.ts';
import { fromField, restrictedContainer, restrictedPod, USER } from '../../children/pod-security.ts';
import { withPodSettings } from '../../children/pod-settings.ts';
import { outdatedPods } from '../../children/stateful-set-update.ts';
import type { Rejection } from '../../framework/acceptance.ts';
import { isServing } from '../members/members.ts';
import { bookChild, historyUid } from '../names.ts';
import { backupResources } from '../resources.ts';
import { roleAnnotation, targetParts, withIdentityLabel, withRole } from './backup-target.ts';

// The backup pod, which follows the members' replicated log. See docs/development/decisions/0028-continuous-backup-pod.md.

const CONTAINER = 'backup';
type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

/** Labels of the backup pod. No Service selects them. */
export function backupPods(book: string): Record<string, string> {
  return podLabels('order-book-backup', book);
}

/** Rejects a schedule that never fires. The CRD validates only its syntax. */
export function scheduleRejection({ spec: { backup } }: OrderBook): Rejection | undefined {
  if (backup === undefined || fires(backup.schedule)) return undefined;
  const message = `spec.backup.schedule "${backup.schedule}" never fires. Use five cron fields, such as "0 * * * *" for every hour.`;
  return { reason: 'InvalidSchedule', message };
}

/** The last schedule that fires. Most order books share a schedule, and parsing it costs a tenth of a plan. */
let firingSchedule: string | undefined;

function fires(schedule: string): boolean {
  if (schedule === firingSchedule) return true;
  try {
    if (new Cron(schedule, { timezone: 'UTC', paused: true }).nextRun(new Date(0)) === null) return false;
  } catch {
    return false;
  }
  firingSchedule = schedule;
  return true;
}

export interface BackupInput {
  readonly image: string;
  readonly platform: Platform | undefined;
  /** The platform settings of the members' template, which the backup pod shares. */
  readonly templatePlatform: TemplatePlatform;
  /** Leases of the leader and of all members. */
  readonly leases: readonly string[];
  readonly isIsolated: boolean;
  /** The existing StatefulSet of the backup pod. */
  readonly live: StatefulSet | undefined;
  /**
   * Whether backups are paused because the order book is hibernated or being restored, which leaves nothing to back up.
   */
  readonly isPaused: boolean;
  readonly timeline: number;
  /** UIDs of the pending Backup resources. */
  readonly requests: readonly string[];
  /** Further annotations for the backup Lease. */
  readonly annotations?: Readonly<Record<string, string>>;
}

/** The backup pod and its supporting objects. After `spec.backup` is removed, the StatefulSet is scaled to zero. */
export function backupChildren(book: OrderBook, input: BackupInput): PlannedApply[] {
  const { live, requests } = input;
  if (book.spec.backup === undefined) return live === undefined ? [] : [stopped(book, input)];
  const name = backupName(book.metadata.name);
  const metadata = bookChild(book, name);
  const annotations = { ...input.annotations, ...(requests.length > 0 && backupDirectives.write({ requests })) };
  const policy = networkPolicy({
    metadata,
    name,
    version: book.spec.version,
    pods: backupPods(book.metadata.name),
    clientPorts: [],
    peerPorts: [],
    clients: [],
    scraperPeers: input.platform?.scraperPeers,
  });
  return [
    emptyLease(Object.keys(annotations).length === 0 ? metadata : { ...metadata, annotations }),
    ...withRole(
      podIdentity(
        metadata,
        [leaseRule([name]), readLeases(input.leases)],
        book.spec.backup.serviceAccount,
        accountPullSecrets(backupPodSettings(book), input.platform),
      ),
      book.spec.backup,
    ),
    ...(input.isIsolated ? [policy] : []),
    statefulSet(book, book.spec.backup, input),
  ];
}

/**
 * Plans the deletion of a backup pod that the StatefulSet controller does not replace. A corrected `spec.backup` would
 * never reach one that is outdated and not ready, and one on a lost node would never renew the lease again.
 */
export function stuckBackupPod(live: StatefulSet | undefined, pod: Pod | undefined): PlannedDelete[] {
  if (live === undefined || pod === undefined || isServing(pod)) return [];
  if (isOnLostNode(pod)) return [{ resource: Pod, object: pod, belongs: { through: live }, gracePeriodSeconds: 0 }];
  return outdatedPods(live, [pod]).map((object) => ({ resource: Pod, object, belongs: { through: live } }));
}

/** Kubernetes clears only `Ready` when a node stops reporting. A pod with a backup volume could not move anyway. */
function isOnLostNode({ spec, status }: Pod): boolean {
  const statusOf = (type: string): string | undefined => status?.conditions?.find((one) => one.type === type)?.status;
  const hasClaim = spec?.volumes?.some(({ persistentVolumeClaim }) => persistentVolumeClaim !== undefined) === true;
  const isGated = (spec?.readinessGates ?? []).length > 0;
  return statusOf('Ready') === 'False' && statusOf('ContainersReady') === 'True' && !hasClaim && !isGated;
}

/**
 * Returns the backup StatefulSet scaled to zero. The pod template is minimal, because the live one may hold fields that
 * other field managers own.
 */
function stopped(book: OrderBook, { image, templatePlatform: platform }: BackupInput): PlannedApply {
  const container = { name: CONTAINER, image, securityContext: restrictedContainer };
  const serviceAccountName = backupName(book.metadata.name);
  return setOf(book, platform, 0, { serviceAccountName, securityContext: restrictedPod, containers: [container] });
}

/**
 * Returns the settings of the backup pod. It inherits those of the members, so that it can run on the same nodes, except
 * for the settings that size the members or place them relative to other pods.
 */
function backupPodSettings({ spec: { pod = {}, backup } }: OrderBook): PodSettings {
  const { resources: _book, sidecarResources: _sidecar, topologySpreadConstraints: _spread, affinity, ...shared } = pod;
  const nodeAffinity = affinity?.nodeAffinity;
  return { ...shared, ...(nodeAffinity !== undefined && { affinity: { nodeAffinity } }), ...backup?.pod };
}

function setOf(book: OrderBook, platform: TemplatePlatform, replicas: number, pod: PodSpec): PlannedApply {
  const name = backupName(book.metadata.name);
  const labels = backupPods(book.metadata.name);
  // The IAM role is injected when a pod is created, so changing the role must replace the pod.
  const annotations = roleAnnotation(book.spec.backup);
  const template = withPodSettings({ metadata: { labels, annotations }, spec: pod }, backupPodSettings(book), platform);
  const object: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: bookChild(book, name),
    spec: {
      replicas,
      serviceName: name,
      selector: { matchLabels: labels },
      template: withIdentityLabel(template, book.spec.backup),
    },
  };
  return { resource: StatefulSet, object };
}

function statefulSet(
  book: OrderBook,
  backup: NonNullable<OrderBook['spec']['backup']>,
  { image, templatePlatform: platform, isPaused, timeline }: BackupInput,
): PlannedApply {
  const { name: bookName, namespace = '' } = book.metadata;
  const name = backupName(bookName);
  const place = targetParts(backup, { name: bookName, namespace, uid: historyUid(book, timeline) });
  const probe = (path: string) => ({ httpGet: { path, port: 'metrics' }, timeoutSeconds: 3 });
  const settings = {
    [backupVariables.schedule]: backup.schedule,
    [backupVariables.retentionDays]: String(backup.retentionDays),
    [backupVariables.verify]: String(backup.verify),
    [variables.host]: '0.0.0.0',
    [variables.metricsPort]: String(METRICS_PORT),
    [variables.logLevel]: 'info',
  };
  return setOf(book, platform, isPaused ? 0 : 1, {
    serviceAccountName: name,
    automountServiceAccountToken: true,
    securityContext: {
      ...restrictedPod,
      runAsGroup: USER,
      fsGroup: USER,
      fsGroupChangePolicy: 'OnRootMismatch',
    },
    containers: [
      {
        name: CONTAINER,
        image,
        imagePullPolicy: 'IfNotPresent',
        command: ['node', '/app/backup-program.js', 'run'],
        env: [
          fromField(variables.podName, 'metadata.name'),
          ...Object.entries(settings).map(([key, value]) => ({ name: key, value })),
          ...place.env,
        ],
        ports: [{ name: 'metrics', containerPort: METRICS_PORT, protocol: 'TCP' }],
        terminationMessagePolicy: 'FallbackToLogsOnError',
        readinessProbe: { ...probe(paths.ready), periodSeconds: 5 },
        // The liveness probe tolerates many failures, because verifying a large backup can block the event loop.
        livenessProbe: { ...probe(paths.live), periodSeconds: 30, failureThreshold: 10 },
        resources: backupResources(book),
        securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
        volumeMounts: [...place.volumeMounts],
      },
    ],
    volumes: [...place.volumes],
  });
}
