import { LOG_PORT, PEER_PORT } from '@sluice/contract';
import { type ShutdownStep, UsageError } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { KubeClient } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import type { ReplicatedStore } from '../log/replicated/replicated-store.ts';
import { MemberAgent } from './agent.ts';
import { CommandGate } from './command-gate.ts';
import { MemberKeys } from './keys.ts';
import { MemberRegistry, type RegistryOptions } from './registry.ts';
import { textsIn } from './volume-file.ts';

export interface JoinOptions extends Pick<RegistryOptions, 'onLeaderLease'> {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly version: string;
  readonly namespace: string;
  readonly pod: string;
  /** The name of the leader Lease: `<book>-leader`. */
  readonly lease: string;
  readonly keysFolder: string | undefined;
  readonly domain: string | undefined;
  /** The region of the node, or empty if it is unknown. */
  readonly region: string;
}

/**
 * Creates the components that a pod needs to be a member of its order book. Throws a UsageError if a flag is missing.
 */
export function joinMembers({ client, clock, log, version, keysFolder, domain, region, ...where }: JoinOptions) {
  if (keysFolder === undefined || domain === undefined) {
    throw new UsageError('in a pod, --log-socket requires --keys and --members-domain');
  }
  const book = where.lease.replace(/-leader$/, '');
  const keys = new MemberKeys(keysFolder, where.pod);
  const hostOf = (member: string): string => `${member}.${domain}`;
  const addressOf = (member: string): string => `${hostOf(member)}:${LOG_PORT}`;
  const registry = new MemberRegistry({ ...where, client, clock, book, addressOf });
  const gate = new CommandGate({ open: textsIn(keysFolder), clock, log });
  const agent = new MemberAgent({ clock, log, registry, keys, gate, version, region });
  const stopStep: ShutdownStep = { name: 'members', run: () => agent.stop() };
  return {
    onStart: (store: ReplicatedStore): void => agent.start(store),
    hasOwnLog: (): boolean => agent.hasOwnLog,
    readiness: (): string | undefined => agent.readiness(),
    peers: { keys, port: PEER_PORT, hostOf },
    gate,
    stopStep,
  };
}
