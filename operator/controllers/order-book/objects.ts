import type { OrderBook } from '@sluice/api';
import {
  BINARY_PORT,
  backupName,
  bookVariables,
  claimRecords,
  LOG_PORT,
  METRICS_PORT,
  PEER_PORT,
  paths,
  SERVICE_PORT,
  variables,
} from '@sluice/contract';
import { type ImpliedName, PersistentVolumeClaim, type PlannedApply, StatefulSet } from '@sluice/runtime';
import { certificateParts } from '../children/certificate.ts';
import type { ContainerResources } from '../children/container-resources.ts';
import { emptyLease, leaseRule, podIdentity, readLeases } from '../children/identity.ts';
import { ISOLATION_ANNOTATION, isolationOf, networkPolicy } from '../children/network-policy.ts';
import {
  accountPullSecrets,
  type Platform,
  settingsAnnotations,
  type TemplatePlatform,
  templatePlatform,
} from '../children/platform.ts';
import { fromField, restrictedContainer, restrictedPod, USER } from '../children/pod-security.ts';
import { evictableVolumes, type PodTemplate, withPodSettings } from '../children/pod-settings.ts';
import { CONFIG_ANNOTATION, configMap, disruptionBudget, httpService, peerPort } from '../children/service.ts';
import { IMAGE_ANNOTATION, requestedImage } from '../children/workload-container.ts';
import { type BackupInput, backupChildren, backupPods } from './backup/backup-pod.ts';
import { roleAnnotation, withIdentityLabel, withRole } from './backup/backup-target.ts';
import { type RecoverySource, recoverParts } from './backup/recover-container.ts';
import { lifecycleRecord } from './lifecycle/records.ts';
import { logContainer, memberEnvironment, memberLeases, type Size, wantedMembers } from './members/replication.ts';
import { readServiceSelector } from './members/roles.ts';
import { antiAffinityOf, spreadOf } from './members/spread.ts';
import { bookChild, bookLabels, claimName, leaseName } from './names.ts';
import type { EffectiveBook } from './observed.ts';
import { previousReleaseAnnotations } from './previous-release.ts';
import { memberResources } from './resources.ts';
import {
  adminSocketVariable,
  apiKeysVolume,
  configText,
  containerPorts,
  environment,
  extraPorts,
  secretsVolume,
  settingsDigest,
  socketFolder,
} from './settings.ts';
import { LEAST_SIZE_ANNOTATION, TEMPLATE_ANNOTATION, type TemplateStorage } from './volumes/claims.ts';

const CONFIG_FOLDER = '/etc/sluice';
const CONFIG_FILE = 'symbols.yaml';
const DATA_FOLDER = '/data';
const BOOK_FOLDER = `${DATA_FOLDER}/book`;

/** The inputs that determine an OrderBook's children, in addition to the resource itself. */
export interface ChildrenInput {
  readonly image: string;
  readonly platform?: Platform | undefined;
  /** The existing StatefulSet of the members. */
  readonly live?: StatefulSet | undefined;
  /** The size and class in the StatefulSet's volume claim template, which may differ from the spec. */
  readonly templateStorage: TemplateStorage;
  /** The name of the pod that accepts orders. */
  readonly leader: string;
  readonly size: Size;
  /** Whether separate nodes are only preferred. */
  readonly mayShareNodes?: boolean;
  /** The template of a member that keeps running with a file journal. */
  readonly keptTemplate?: PodTemplate | undefined;
  readonly backup: Pick<BackupInput, 'live' | 'isPaused' | 'timeline' | 'requests' | 'annotations'>;
  /** The backups to restore from. Set only while the first member must be restored. */
  readonly recovery: RecoverySource | undefined;
  /** The history whose data the claims are waiting for. */
  readonly awaitedHistory?: string | undefined;
  /** The annotations that the operator sets on the leader Lease for data loss, promotion and suspect nodes. */
  readonly leaseAnnotations: Readonly<Record<string, string>>;
}

/** Returns the children of an OrderBook in dependency order. */
export function childrenOf(book: EffectiveBook, input: ChildrenInput): PlannedApply[] {
  const { name } = book.metadata;
  const { tls, backup, service, serviceAccount } = book.spec;
  const selector = bookLabels(name);
  const isIsolated = isolationOf(book) === 'Managed';
  const hasFileJournal = input.keptTemplate !== undefined;
  const members = hasFileJournal ? [] : memberLeases(name, input.size.pods);
  const readSelector = { ...selector, ...readServiceSelector(input.size) };
  const readService = httpService(bookChild(book, `${name}-read`), { selector: readSelector }, { tls });
  const annotations = { ...wantedMembers(book, input.size), ...input.leaseAnnotations };
  const rules = [
    leaseRule([leaseName(name), ...members]),
    ...(backup === undefined ? [] : [readLeases([backupName(name)])]),
  ];
  return [
    emptyLease({ ...bookChild(book, leaseName(name)), annotations }),
    ...members.map((member) => emptyLease(bookChild(book, member))),
    configMap(bookChild(book, name), { [CONFIG_FILE]: configText(book) }),
    ...withRole(
      podIdentity(bookChild(book, name), rules, serviceAccount, accountPullSecrets(book.spec.pod, input.platform)),
      input.recovery?.place,
    ),
    httpService(bookChild(book, name), { selector }, { tls, more: extraPorts(book), settings: service }),
    httpService(
      bookChild(book, leaseName(name)),
      { selector: { ...selector, 'statefulset.kubernetes.io/pod-name': input.leader } },
      { tls, more: extraPorts(book) },
    ),
    httpService(
      bookChild(book, `${name}-members`),
      { clusterIP: 'None', publishNotReadyAddresses: true, selector },
      { tls, more: [peerPort('raft', LOG_PORT), peerPort('peers', PEER_PORT)] },
    ),
    ...(hasFileJournal ? [] : [readService, disruptionBudget(bookChild(book, name), selector)]),
    ...(isIsolated ? [networkPolicyOf(book, input.platform)] : []),
    ...backupChildren(book, {
      image: input.image,
      platform: input.platform,
      templatePlatform: platformOf(book, input),
      leases: [leaseName(name), ...members],
      isIsolated,
      ...input.backup,
    }),
    statefulSet(book, input),
  ];
}

function networkPolicyOf(book: OrderBook, platform: Platform | undefined): PlannedApply {
  const { name } = book.metadata;
  return networkPolicy({
    metadata: bookChild(book, name),
    name,
    version: book.spec.version,
    pods: bookLabels(name),
    clientPorts: [SERVICE_PORT, ...(book.spec.binary === undefined ? [] : [BINARY_PORT])],
    peerPorts: [LOG_PORT, PEER_PORT],
    reader: book.spec.backup === undefined ? undefined : { pods: backupPods(name), port: PEER_PORT },
    clients: book.spec.networkPolicy?.clients ?? [],
    scraperPeers: platform?.scraperPeers,
  });
}

/**
 * Reports whether the StatefulSet's template matches the current spec and `image`. Until it does, the StatefulSet's
 * status describes an earlier spec.
 */
export function matchesSpec(book: OrderBook, image: string | undefined, statefulSet: StatefulSet | undefined): boolean {
  const template = statefulSet?.spec?.template;
  return (
    template?.metadata?.annotations?.[CONFIG_ANNOTATION] === settingsDigest(book) &&
    requestedImage(statefulSet) === image
  );
}

/**
 * The update strategy with which the operator replaces the members itself; see members/rolling-update.ts. `rollingUpdate` is null so
 * that server-side apply removes the settings of a previous strategy.
 */
const onDeleteStrategy = { type: 'OnDelete', rollingUpdate: null } as unknown as { type: string };

function statefulSet(book: EffectiveBook, input: ChildrenInput): PlannedApply {
  const { templateStorage, size, awaitedHistory } = input;
  const { name } = book.metadata;
  const { deletionPolicy } = book.spec;
  const { requested, least } = templateStorage;
  const annotations = {
    [ISOLATION_ANNOTATION]: isolationOf(book),
    [IMAGE_ANNOTATION]: input.image,
    ...lifecycleRecord(book),
    // `lostLeases` restores the leader Lease from this copy.
    ...(book.spec.backup !== undefined && wantedMembers(book, size)),
    ...claimRecords.write({ awaitedHistory }),
    ...(requested !== undefined && { [TEMPLATE_ANNOTATION]: requested }),
    ...(least !== undefined && { [LEAST_SIZE_ANNOTATION]: least }),
  };
  const object: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { ...bookChild(book, name), annotations },
    spec: {
      replicas: size.pods,
      serviceName: `${name}-members`,
      // With Parallel, a corrected template replaces a member that cannot start. With OrderedReady, that member blocks
      // the update.
      podManagementPolicy: 'Parallel',
      updateStrategy: onDeleteStrategy,
      persistentVolumeClaimRetentionPolicy: { whenDeleted: deletionPolicy, whenScaled: 'Retain' },
      selector: { matchLabels: bookLabels(name) },
      template: input.keptTemplate ?? podTemplate(book, input),
      volumeClaimTemplates: [claimTemplate(book, templateStorage)],
    },
  };
  return { resource: StatefulSet, object, implies: claimsOf(book, size.pods) };
}

/**
 * Returns the PersistentVolumeClaims that the StatefulSet will use by name, regardless of who created them. Only claims
 * of this OrderBook, or of an earlier one with the same name, may have these names.
 */
function claimsOf({ metadata: { name, namespace = '' } }: OrderBook, pods: number): ImpliedName[] {
  return Array.from({ length: pods }, (_, ordinal) => ({
    resource: PersistentVolumeClaim,
    key: { namespace, name: claimName(name, ordinal) },
    labels: bookLabels(name),
  }));
}

type StatefulSetSpec = NonNullable<StatefulSet['spec']>;
type ClaimTemplate = NonNullable<StatefulSetSpec['volumeClaimTemplates']>[number];
type PodSpec = NonNullable<StatefulSetSpec['template']['spec']>;
type Container = PodSpec['containers'][number];

function claimTemplate({ metadata }: OrderBook, { size, storageClassName }: TemplateStorage): ClaimTemplate {
  return {
    apiVersion: 'v1',
    kind: 'PersistentVolumeClaim',
    metadata: { name: 'data', labels: bookLabels(metadata.name) },
    spec: {
      accessModes: ['ReadWriteOnce'],
      resources: { requests: { storage: size } },
      ...(storageClassName !== undefined && { storageClassName }),
    },
  };
}

function platformOf(book: EffectiveBook, { live, image, platform }: ChildrenInput): TemplatePlatform {
  return templatePlatform(live, book.spec.pod, platform, matchesSpec(book, image, live));
}

function podTemplate(book: EffectiveBook, input: ChildrenInput): PodTemplate {
  const { pod } = book.spec;
  const platform = platformOf(book, input);
  const spec = podSpec(book, input);
  const annotations = {
    // The digest makes a configuration change replace the pods.
    [CONFIG_ANNOTATION]: settingsDigest(book),
    ...roleAnnotation(input.recovery?.place),
    ...previousReleaseAnnotations(book, input.live),
    ...settingsAnnotations(pod, platform),
    ...evictableVolumes(spec),
  };
  const labels = bookLabels(book.metadata.name);
  const template = withPodSettings({ metadata: { labels, annotations }, spec }, pod, platform);
  return withIdentityLabel(template, input.recovery?.place);
}

function podSpec(book: EffectiveBook, input: ChildrenInput): PodSpec {
  const { image } = input;
  // The socket is the only administrative access to an order book without token authentication.
  const hasAdminSocket = book.spec.auth?.allowAnonymous === true;
  const { name } = book.metadata;
  const data = { name: 'data', mountPath: DATA_FOLDER };
  const resources = memberResources(book, input.live);
  const recovery =
    input.recovery &&
    recoverParts(book, input.recovery, { image, dataFolder: BOOK_FOLDER, mount: data, resources: resources.book });
  const { volumes, volumeMounts } = secretsVolume(book);
  const certificate = certificateParts(book.spec.tls);
  const apiKeys = apiKeysVolume(book);
  const mounts = [...volumeMounts, ...certificate.volumeMounts, ...apiKeys.volumeMounts, ...socketFolder.volumeMounts];
  const env = [...environment(book), ...(hasAdminSocket ? [adminSocketVariable] : []), ...memberEnvironment(book)];
  const logMounts = [data, ...socketFolder.volumeMounts];
  const initContainers = [
    ...(recovery === undefined ? [] : [recovery.container]),
    logContainer(book, image, logMounts, resources.sidecar),
  ];
  const affinity = { ...recovery?.affinity, ...antiAffinityOf(book) };
  return {
    serviceAccountName: name,
    automountServiceAccountToken: true,
    terminationGracePeriodSeconds: 30,
    securityContext: {
      ...restrictedPod,
      runAsGroup: USER,
      fsGroup: USER,
      fsGroupChangePolicy: 'OnRootMismatch',
    },
    initContainers,
    ...(Object.keys(affinity).length > 0 && { affinity }),
    topologySpreadConstraints: spreadOf(book, input.mayShareNodes),
    containers: [container(book, image, env, mounts, resources.book)],
    volumes: [
      { name: 'config', configMap: { name } },
      ...volumes,
      ...certificate.volumes,
      ...apiKeys.volumes,
      ...socketFolder.volumes,
      ...(recovery?.volumes ?? []),
    ],
  };
}

function container(
  book: OrderBook,
  image: string,
  env: NonNullable<Container['env']>,
  mounts: NonNullable<Container['volumeMounts']>,
  resources: ContainerResources,
): Container {
  const probe = (path: string) => ({ httpGet: { path, port: 'metrics' }, timeoutSeconds: 3 });
  return {
    name: 'order-book',
    image,
    imagePullPolicy: 'IfNotPresent',
    env: [
      fromField(variables.podName, 'metadata.name'),
      fromField(variables.podNamespace, 'metadata.namespace'),
      { name: bookVariables.symbols, value: `${CONFIG_FOLDER}/${CONFIG_FILE}` },
      { name: variables.data, value: BOOK_FOLDER },
      { name: variables.host, value: '0.0.0.0' },
      { name: variables.port, value: String(SERVICE_PORT) },
      { name: variables.metricsPort, value: String(METRICS_PORT) },
      { name: bookVariables.lease, value: leaseName(book.metadata.name) },
      { name: variables.logLevel, value: 'info' },
      ...env,
    ],
    ports: containerPorts(book),
    // Copies the program's exit message to the pod status, from which the operator reports it in the OrderBook status.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // Replaying a long journal can take minutes. The liveness probe starts only after that.
    startupProbe: { ...probe(paths.ready), periodSeconds: 1, failureThreshold: 600 },
    readinessProbe: { ...probe(paths.ready), periodSeconds: 2 },
    livenessProbe: { ...probe(paths.live), periodSeconds: 10, failureThreshold: 6 },
    resources,
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    volumeMounts: [
      { name: 'config', mountPath: CONFIG_FOLDER, readOnly: true },
      { name: 'data', mountPath: DATA_FOLDER },
      ...mounts,
    ],
  };
}
