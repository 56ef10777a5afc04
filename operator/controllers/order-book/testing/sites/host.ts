import type { KubeClient, KubeObject, ObjectKey } from '@sluice/runtime';
import type { Clock, Random } from '@sluice/runtime/clock';
import type { ApiServerModel, ModelWrite } from '@sluice/runtime/testing';
import type { Log, Sidecars, Volume } from './raft.ts';
import type { Store, Stores } from './stores.ts';

export const BOOK = 'spot';

/** What can become unavailable at a site. `api` is the pods' link to the API server, and `power` is the whole site. */
export const OUTAGES = ['target', 'api', 'broker', 'operator', 'power'] as const;
export type Outage = (typeof OUTAGES)[number];

interface Member {
  readonly volume: Volume;
  isReady(): boolean;
  awaitRenewal(): (seconds: number) => void;
}

/** A site, as the programs that run there see it. */
export interface Host {
  readonly name: string;
  readonly world: Environment;
  readonly clock: Clock;
  /** The namespace and name of the OrderBook. */
  readonly key: ObjectKey;
  readonly book: KubeObject | undefined;
  readonly model: ApiServerModel;
  /** The clients of the built-in controllers and of the pods. */
  readonly client: KubeClient;
  readonly podClient: KubeClient;
  readonly sidecars: Sidecars;
  readonly kubelet: { member(pod: string): Member | undefined };
  /** The number of orders whose trades the broker has not acknowledged. */
  unpublished: number;
  /** The bytes that each volume needs. A volume that has no more is full. */
  usedBytes: number;
  isDown(outage: Outage): boolean;
  /** Schedules a pass of the built-in controllers and the kubelet. `wakeIn` returns its time. */
  wake(): void;
  wakeIn(ms: number): number;
}

/** What an init container has restored. */
export interface Restore {
  readonly namespace: string | undefined;
  readonly history: string;
  readonly store: Store;
  /** The last command that it has taken from the backups. */
  readonly sequence: number;
  readonly isPromotion: boolean;
}

/** What all sites share. */
export interface Environment {
  readonly clock: Clock;
  readonly random: Random;
  readonly stores: Stores;
  /** How long each reconcile waits in the queue. A busy operator sees several changes at once. */
  readonly operatorDelayMs: number;
  readonly record: {
    fail(message: string): void;
    written(site: Host, write: ModelWrite): void;
    startedLog(site: Host, log: Log): void;
    backsUp(log: Log, folder: string): void;
    archived(log: Log, sequence: number, store: Store): void;
    left(site: Host, store: Store): void;
    restored(site: Host, restore: Restore): void;
  };
  nextId(): string;
}
