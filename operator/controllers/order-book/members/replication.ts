import type { OrderBook } from '@sluice/api';
import {
  backupName,
  bookVariables,
  keyFiles,
  LOG_PORT,
  leaderDirectives,
  leaderReport,
  MAX_MEMBERS,
  memberName,
  memberReport,
  ordinalOf,
  podOf,
  variables,
} from '@sluice/contract';
import type { ConditionInput, Lease, StatefulSet } from '@sluice/runtime';
import type { ContainerResources } from '../../children/container-resources.ts';
import { fromField, restrictedContainer } from '../../children/pod-security.ts';
import type { EffectiveBook, Observed } from '../observed.ts';
import { quantityBytes } from '../quantity.ts';
import { TOPOLOGY_LABELS } from './members.ts';

// Each pod of an OrderBook runs a Raft sidecar next to the order-book container, and the sidecars agree on
// one replicated log. See docs/development/decisions/0020-replicated-log.md.

/** Name of the Raft sidecar container, which starts first and stops last. */
const LOG_CONTAINER = 'order-book-log';
const SOCKET = '/run/sluice/log.sock';
const KEYS_FOLDER = '/data/keys';
/** Size of one segment file of the replicated log. The smallest volume has room for a few segments. */
const SEGMENT_MIB = 16;
/** The share of the sidecar's memory limit at which Go's garbage collector starts to work harder. */
const GO_MEMORY_SHARE = 400 / 512;

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;
type Container = PodSpec['containers'][number];

/** Reports whether a pod or a pod template has the Raft sidecar. */
export function hasRaftSidecar(pod: { readonly spec?: PodSpec } | undefined): boolean {
  return pod?.spec?.initContainers?.some(({ name }) => name === LOG_CONTAINER) === true;
}

/** The desired number of members and pods. */
export interface Size {
  readonly members: number;
  /** A member that is still in the Raft configuration keeps its pod until the other members have removed it. */
  readonly pods: number;
}

export function sizeOf(observed: Pick<Observed, 'book' | 'statefulSet' | 'lease' | 'members'>): Size {
  const { book, statefulSet, lease } = observed;
  const podsFor = (names: readonly string[]): number =>
    Math.max(0, ...names.map((pod) => (ordinalOf(book.metadata.name, pod) ?? -1) + 1));
  const { replicas } = book.spec;
  const reported = podsFor(leaderReport.read(lease).members ?? []);
  if (reported > 0) return { members: replicas, pods: Math.max(replicas, reported) };

  // A single-member OrderBook first imports its journal into the replicated log. New members cannot join before that,
  // so the OrderBook stays at one member.
  const running = statefulSet?.spec?.replicas ?? 0;
  const members = running === 1 ? 1 : replicas;
  // The volumes can be older than the Lease, and have more voters than the spec. Those must elect a leader first.
  const voters = observed.members.flatMap((member) => memberReport.read(member).knownVoters ?? []).map(podOf);
  const hasLog = observed.members.some((member) => memberReport.read(member).hasLog === true);
  return { members, pods: Math.max(members, podsFor(voters), hasLog ? running : 0) };
}

/** Returns the names of the pods that are Raft voters, or an empty list if they are not known. */
export function votersOf(leaderLease: Lease | undefined): readonly string[] {
  return leaderReport.read(leaderLease).voters ?? [];
}

/**
 * Returns the `Diverged` condition, which reports whether a member's state differs from that of the others. Returns
 * undefined if no member reports on divergence.
 */
export function diverged(members: readonly Lease[]): ConditionInput | undefined {
  const type = 'Diverged';
  const reported = members.filter((member) => memberReport.has(member, 'divergedAt'));
  if (reported.length === 0) return undefined;
  const divergent = reported.filter((member) => memberReport.read(member).divergedAt !== undefined);
  if (divergent.length === 0) {
    return {
      type,
      status: 'False',
      reason: 'MembersAgree',
      message: 'No member has diverged: all members compute the same state from the replicated log.',
    };
  }
  const names = divergent.map(({ metadata }) => metadata.name).join(', ');
  const message = `The state of ${names} differs from that of the majority. A diverged member stops serving and restarts to rebuild its state.`;
  return { type, status: 'True', reason: 'MemberDiffers', message };
}

/** Returns the names of the Leases through which members report their state to each other and to the operator. */
export function memberLeases(name: string, count: number): string[] {
  return Array.from({ length: Math.min(count, MAX_MEMBERS) }, (_, ordinal) => memberName(name, ordinal));
}

/**
 * Returns the annotations that give the members the desired member count and the settings of the backups, if any.
 */
export function wantedMembers(
  { metadata, spec, status, state }: EffectiveBook,
  { members }: Size,
): Record<string, string> {
  const { recovery } = spec.bootstrap ?? {};
  // A transition replaces the data of the bootstrap, and starts a later timeline.
  const hasInitialData = (status?.timeline ?? 1) === 1 || (state.step === 'Steady' && status?.sequence === undefined);
  const isBootstrapped = recovery !== undefined && recovery.standby !== true && hasInitialData;
  const backupLease = spec.backup === undefined ? undefined : backupName(metadata.name);
  return leaderDirectives.write({
    wanted: members,
    backupLease,
    // The user may remove `spec.bootstrap` afterward.
    isRecovered: (spec.bootstrap ?? status?.recovery) === undefined ? undefined : true,
    bootstrappedFrom: isBootstrapped ? (recovery.uid ?? status?.recovery?.uid ?? 'unknown') : undefined,
    fenceTimeoutSeconds: spec.backup?.fenceTimeoutSeconds || undefined,
    isFenceTimeoutOff: spec.backup?.fenceTimeoutSeconds === 0 || undefined,
  });
}

/** Returns the DNS domain of the headless Service that gives each pod a hostname. */
function domainOf({ metadata: { name, namespace = '' } }: OrderBook): string {
  return `${name}-members.${namespace}.svc`;
}

/**
 * Returns the environment variables that connect the order-book container to its Raft sidecar and to the other members.
 */
export function memberEnvironment(book: OrderBook): NonNullable<Container['env']> {
  return [
    { name: bookVariables.logSocket, value: SOCKET },
    { name: bookVariables.keys, value: KEYS_FOLDER },
    { name: bookVariables.membersDomain, value: domainOf(book) },
    // Kubernetes 1.35 and later set this label on pods. Without the label, the variable is empty.
    fromField(bookVariables.region, `metadata.labels['${TOPOLOGY_LABELS.region}']`),
  ];
}

/** Returns the Raft sidecar container. It uses the order book's image, so both always run the same version. */
export function logContainer(
  book: OrderBook,
  image: string,
  volumeMounts: NonNullable<Container['volumeMounts']>,
  resources: ContainerResources,
) {
  const { name } = book.metadata;
  const limitMib = (quantityBytes(resources.limits.memory ?? '') ?? 0) / 2 ** 20;
  const flags = {
    book: `$(${variables.podNamespace})/${name}`,
    name: `$(${variables.podName})`,
    data: '/data/log',
    socket: SOCKET,
    listen: `:${LOG_PORT}`,
    advertise: `$(${variables.podName}).${domainOf(book)}:${LOG_PORT}`,
    cert: `${KEYS_FOLDER}/${keyFiles.certificate}`,
    key: `${KEYS_FOLDER}/${keyFiles.key}`,
    pins: `${KEYS_FOLDER}/${keyFiles.pins}`,
    'segment-mib': String(SEGMENT_MIB),
  };
  return {
    name: LOG_CONTAINER,
    image,
    imagePullPolicy: 'IfNotPresent',
    // As a native sidecar, it starts before the order-book container and stops after it.
    restartPolicy: 'Always',
    command: ['/app/order-book-log'],
    args: Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]),
    env: [
      fromField(variables.podName, 'metadata.name'),
      fromField(variables.podNamespace, 'metadata.namespace'),
      { name: 'GOMEMLIMIT', value: `${Math.floor(limitMib * GO_MEMORY_SHARE)}MiB` },
    ],
    ports: [{ name: 'log', containerPort: LOG_PORT, protocol: 'TCP' as const }],
    resources,
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    volumeMounts,
  };
}
