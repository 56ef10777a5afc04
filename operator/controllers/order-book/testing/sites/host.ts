import type { KubeClient, ObjectKey } from '@sluice/runtime';
import type { Clock, Random } from '@sluice/runtime/clock';
import type { ApiServerModel, ModelWrite } from '@sluice/runtime/testing';
import type { MemoryTarget } from '../../../../../workloads/order-book/backup/testing/memory-target.ts';
import type { Log, Sidecars, Volume } from './raft.ts';

export const BOOK = 'spot';

/** What can become unavailable at a site. `api` is the pods' link to the API server, and `power` is the whole site. */
export const OUTAGES = ['target', 'api', 'broker', 'operator', 'power'] as const;
export type Outage = (typeof OUTAGES)[number];

/** A site, as the programs that run there see it. */
export interface Host {
  /** The name of the site, and of the OrderBook's namespace there. */
  readonly name: string;
  readonly world: Environment;
  readonly clock: Clock;
  readonly key: ObjectKey;
  readonly model: ApiServerModel;
  /** The clients of the built-in controllers and of the pods. */
  readonly client: KubeClient;
  readonly podClient: KubeClient;
  readonly sidecars: Sidecars;
  readonly kubelet: { member(pod: string): { readonly volume: Volume; isReady(): boolean } | undefined };
  /** The number of orders whose trades the broker has not acknowledged. */
  unpublished: number;
  /** The bytes that each volume needs. A volume that has no more is full. */
  usedBytes: number;
  isDown(outage: Outage): boolean;
  /** Schedules a pass of the built-in controllers and the kubelet. `wakeIn` returns its time. */
  wake(): void;
  wakeIn(ms: number): number;
}

/** What both sites share. */
export interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly target: MemoryTarget;
  /** How long each reconcile waits in the queue. A busy operator sees several changes at once. */
  readonly operatorDelayMs: number;
  readonly record: {
    fail(message: string): void;
    written(site: Host, write: ModelWrite): void;
    startedLog(site: Host, log: Log): void;
    backsUp(log: Log, folder: string): void;
    promoted(site: Host): void;
  };
  nextId(): string;
}
