import { setTimeout as pause } from 'node:timers/promises';
import type { KubeClient } from '@sluice/runtime';
import {
  cutOffPod,
  freezeContainer,
  killContainer,
  killerOf,
  killNode,
  rejectWrites,
  withoutApiServer,
  withoutNode,
} from '../deploy/containers.ts';
import type { Kubectl } from '../deploy/kubectl.ts';
import { withoutOperator } from '../deploy/operator.ts';

export interface Target {
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  readonly namespace: string;
  readonly leader: string;
  /** One that does not lead. */
  readonly follower: string;
}

/** `noOperator` and `noApiServer`: a process is killed meanwhile. Without the API server the operator can do nothing either. */
export const kinds = [
  'process',
  'noOperator',
  'noApiServer',
  'disk',
  'pod',
  'network',
  'node',
  'freeze',
  'follower',
] as const;

/** Something that goes wrong in a book with three members. */
export interface Fault {
  readonly name: string;
  /** What the silence behind it is counted as. */
  readonly kind: (typeof kinds)[number];
  befall(target: Target): Promise<void>;
}

const LOG = 'order-book-log';
const BOOK = 'order-book';

const kill =
  (who: 'leader' | 'follower', container: string) =>
  ({ client, namespace, ...target }: Target): Promise<void> =>
    killContainer(client, { namespace, name: target[who] }, container);

/** Nobody may take over within this: a virtual machine that is moved, or a long collection of garbage, takes as long. */
const FREEZE_MS = 300;
/** Long enough for another leader, and for clients to go to it. */
const AWAY_MS = 8_000;

export const faults: readonly Fault[] = [
  { name: 'kill -9 of the log of the leader', kind: 'process', befall: kill('leader', LOG) },
  { name: 'kill -9 of the book of the leader', kind: 'process', befall: kill('leader', BOOK) },
  {
    name: 'the book of the leader hangs',
    kind: 'process',
    befall: ({ client, namespace, leader: name }) => freezeContainer(client, { namespace, name }, BOOK, AWAY_MS),
  },
  { name: 'kill -9 of the log of a follower', kind: 'follower', befall: kill('follower', LOG) },
  {
    name: 'the disk of the leader takes no more bytes',
    kind: 'disk',
    befall: ({ client, namespace, leader: name }) => rejectWrites(client, { namespace, name }, LOG),
  },
  {
    name: 'the pod of the leader deleted without grace',
    kind: 'pod',
    befall: async ({ kubectl, namespace, leader }) => {
      await kubectl('-n', namespace, 'delete', 'pod', leader, '--grace-period=0', '--force');
    },
  },
  {
    name: 'the pod and the volume of the leader deleted',
    kind: 'pod',
    befall: async ({ kubectl, namespace, leader }) => {
      await kubectl('-n', namespace, 'delete', 'pvc', `data-${leader}`, '--wait=false');
      await kubectl('-n', namespace, 'delete', 'pod', leader, '--grace-period=0', '--force');
    },
  },
  {
    name: 'kill -9 of the log of the leader, while there is no operator',
    kind: 'noOperator',
    befall: (target) =>
      withoutOperator(target.kubectl, async () => {
        await kill('leader', LOG)(target);
        await pause(AWAY_MS);
      }),
  },
  {
    name: 'kill -9 of the log of the leader, while the API server stands still',
    kind: 'noApiServer',
    befall: async ({ client, namespace, leader: name }) => {
      const killLog = await killerOf(client, { namespace, name }, LOG);
      await withoutApiServer(AWAY_MS, killLog);
    },
  },
  {
    name: 'the leader cut off from the network',
    kind: 'network',
    befall: ({ client, namespace, leader: name }) => cutOffPod(client, { namespace, name }, AWAY_MS, true),
  },
  {
    name: 'nobody hears the leader, which hears all others',
    kind: 'network',
    befall: ({ client, namespace, leader: name }) => cutOffPod(client, { namespace, name }, AWAY_MS, false),
  },
  {
    name: 'the node of the leader hangs',
    kind: 'node',
    befall: ({ client, namespace, leader: name }) => withoutNode(client, { namespace, name }, () => pause(AWAY_MS)),
  },
  {
    name: 'the node of the leader killed',
    kind: 'node',
    befall: ({ client, namespace, leader: name }) => killNode(client, { namespace, name }),
  },
  {
    name: `the log of the leader frozen for ${FREEZE_MS} ms`,
    kind: 'freeze',
    befall: ({ client, namespace, leader: name }) => freezeContainer(client, { namespace, name }, LOG, FREEZE_MS),
  },
];
