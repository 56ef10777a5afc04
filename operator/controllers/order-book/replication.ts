import type { OrderBook } from '@sluice/api';
import {
  backupName,
  bookVariables,
  keyFiles,
  LOG_PORT,
  memberName,
  ordinalOf,
  PEER_PORT,
  quorumKeys,
  variables,
} from '@sluice/contract';
import { type ConditionInput, type Lease, type PlannedApply, Pod, type StatefulSet } from '@sluice/runtime';
import { fromField, restrictedContainer } from '../children/pod-security.ts';
import { PLACE } from './members.ts';
import { bookLabels } from './names.ts';
import { cpuRequest } from './settings.ts';

// A book with several members: each pod has a log beside the book, and the logs of all pods agree. docs/development/decisions/0020-replicated-log.md.

/** The first program in the pod to start, and the last one to end. */
const LOG_CONTAINER = 'order-book-log';
const SOCKET = '/run/sluice/log.sock';
const KEYS_FOLDER = '/data/keys';
/** A file of the log; the smallest volume has room for a few. */
const SEGMENT_MIB = 16;

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;
type Container = PodSpec['containers'][number];

/** Whether the members share a log. A book that has come to that stays there: its own journal is gone then. */
export function isReplicated({ spec }: OrderBook, statefulSet: StatefulSet | undefined): boolean {
  const pod = statefulSet?.spec?.template.spec;
  return (
    spec.replicas > 1 ||
    spec.journal.type === 'Replicated' ||
    // Whoever backs it up follows that log.
    spec.backup !== undefined ||
    pod?.initContainers?.some(({ name }) => name === LOG_CONTAINER) === true
  );
}

/** How many members there shall be now, and how many pods. */
export interface Size {
  readonly members: number;
  /** One that the log still counts as a member keeps its pod until the others have let it go. */
  readonly pods: number;
}

export function sizeOf(
  { metadata: { name }, spec }: OrderBook,
  statefulSet: StatefulSet | undefined,
  leaderLease: Lease | undefined,
): Size {
  const known = leaderLease?.metadata.annotations?.[quorumKeys.members]?.split(',') ?? [];
  const ordinals = known.map((pod) => ordinalOf(name, pod)).filter((ordinal) => ordinal !== undefined);
  // A book that was alone brings its journal into the log first: the others could only wait for that.
  const isAlone = ordinals.length === 0 && statefulSet?.spec?.replicas === 1;
  const members = isAlone ? 1 : spec.replicas;
  return { members, pods: Math.max(members, ...ordinals.map((ordinal) => ordinal + 1)) };
}

/** What a Lease says of who belongs to the book. */
export function readQuorum({ metadata: { annotations = {} } }: Lease): readonly (string | undefined)[] {
  const { members, voters, id, follows, divergedAt, diskUsed } = quorumKeys;
  return [members, voters, id, follows, divergedAt, diskUsed].map((key) => annotations[key]);
}

/** Pods whose disks count for an answer; none while that is not known. */
export function votersOf(leaderLease: Lease | undefined): readonly string[] {
  return leaderLease?.metadata.annotations?.[quorumKeys.voters]?.split(',') ?? [];
}

/** Whether all members come to the same state; undefined for a book that has one. */
export function diverged(members: readonly Lease[]): ConditionInput | undefined {
  const type = 'Diverged';
  const told = members.filter(({ metadata }) => metadata.annotations?.[quorumKeys.divergedAt] !== undefined);
  if (told.length === 0) return undefined;
  const wrong = told.filter(({ metadata }) => /^\d{1,16}$/.test(metadata.annotations?.[quorumKeys.divergedAt] ?? ''));
  if (wrong.length === 0) {
    return { type, status: 'False', reason: 'MembersAgree', message: 'All members come to the same state.' };
  }
  const names = wrong.map(({ metadata }) => metadata.name).join(', ');
  const message = `${names} came to another state than the other members, serves no more, and starts again.`;
  return { type, status: 'True', reason: 'MemberDiffers', message };
}

/** Names of the Leases in which members tell the others, and this operator, about themselves. */
export function memberLeases(name: string, count: number): string[] {
  return Array.from({ length: count }, (_, ordinal) => memberName(name, ordinal));
}

/** What the leader is told: how many members there shall be, and who may follow the log. */
export function wantedMembers({ metadata, spec }: OrderBook, { members }: Size): Record<string, string> {
  return {
    [quorumKeys.wanted]: String(members),
    ...(spec.backup !== undefined && { [quorumKeys.backup]: backupName(metadata.name) }),
  };
}

/** On each pod: what it does for the others, for the Service of those that only read. */
const ROLE_LABEL = 'sluice.dev/role';

/** What the Service of readers selects: whoever does not lead, and where nobody else is there, the leader. */
export function readersOf({ pods }: Size): Record<string, string> {
  return pods > 1 ? { [ROLE_LABEL]: 'follower' } : {};
}

/** Labels on the pods that tell the leader from its followers. */
export function markedRoles(statefulSet: StatefulSet, pods: readonly Pod[], leader: string): PlannedApply[] {
  if (leader === '') return [];
  return pods.map(({ metadata: { name, namespace = '' } }) => {
    const labels = { [ROLE_LABEL]: name === leader ? 'leader' : 'follower' };
    const object: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, labels } };
    return { resource: Pod, object, belongs: { through: statefulSet } };
  });
}

/** One label that a spec asks for has to hold; otherwise it is better to have all members than to have them far apart. */
export function spreadOf({ metadata, spec }: OrderBook): NonNullable<PodSpec['topologySpreadConstraints']> {
  const keys = spec.spread === undefined ? [PLACE.region, PLACE.zone] : [spec.spread.topologyKey];
  const labelSelector = { matchLabels: bookLabels(metadata.name) };
  return [...keys, 'kubernetes.io/hostname'].map((topologyKey) => ({
    maxSkew: 1,
    topologyKey,
    whenUnsatisfiable: topologyKey === spec.spread?.topologyKey ? 'DoNotSchedule' : 'ScheduleAnyway',
    labelSelector,
  }));
}

/** Domain of the Service that gives each pod a name. */
function domainOf({ metadata: { name, namespace = '' } }: OrderBook): string {
  return `${name}-members.${namespace}.svc`;
}

export const peerPorts = [LOG_PORT, PEER_PORT];

/** What the book is told of the log beside it. */
export function memberEnvironment(book: OrderBook): NonNullable<Container['env']> {
  return [
    { name: bookVariables.logSocket, value: SOCKET },
    { name: bookVariables.keys, value: KEYS_FOLDER },
    { name: bookVariables.membersDomain, value: domainOf(book) },
    // Kubernetes puts it on pods from 1.35 on; without it the variable is empty.
    fromField(bookVariables.region, `metadata.labels['${PLACE.region}']`),
  ];
}

/** The log, in the image of the book: both are of one version. */
export function logContainer(book: OrderBook, image: string, volumeMounts: NonNullable<Container['volumeMounts']>) {
  const { name } = book.metadata;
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
    // Kubernetes starts it before the book, and ends it after.
    restartPolicy: 'Always',
    command: ['/app/order-book-log'],
    args: Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]),
    env: [
      fromField(variables.podName, 'metadata.name'),
      fromField(variables.podNamespace, 'metadata.namespace'),
      { name: 'GOMEMLIMIT', value: '400MiB' },
    ],
    ports: [{ name: 'log', containerPort: LOG_PORT, protocol: 'TCP' as const }],
    resources: { requests: { cpu: cpuRequest(book), memory: '64Mi' }, limits: { memory: '512Mi' } },
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    volumeMounts,
  };
}
