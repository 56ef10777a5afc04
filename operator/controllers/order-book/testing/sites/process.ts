import { backupSecretFiles, backupVariables, PREVIOUS_KEY_PREFIX } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import type { KubeClient, KubeObject, ObjectKey, Pod, Resource } from '@sluice/runtime';
import { type Clock, pause } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { Archive } from '../../../../../workloads/order-book/backup/archive.ts';
import type { EncryptionKey, Keyring } from '../../../../../workloads/order-book/backup/seal.ts';
import { keyFromPassphrase } from '../../../../../workloads/order-book/backup/secrets.ts';
import type { Target } from '../../../../../workloads/order-book/backup/target.ts';
import { errors } from '../../../../../workloads/order-book/errors.ts';
import type { Host } from './host.ts';
import type { Store } from './stores.ts';

type Container = NonNullable<Pod['spec']>['containers'][number];

export const silentLog = createLogger('simulation', 'silent');

/** The programs poll local state every few milliseconds, which would dominate the cost of a run. */
const MIN_TIMER_MS = 250;
const TIMEOUT_MS = 3_000;

/** A running container. Once it is killed, none of its timers fire, so it stops wherever it was waiting. */
export class Process implements Clock {
  isAlive = true;
  readonly site: Host;
  readonly pod: string;
  readonly client: KubeClient;
  private readonly container: Container;
  private readonly volumes: NonNullable<Pod['spec']>['volumes'];
  /** The UID of the OrderBook for which the process was started. */
  private readonly owner: string | undefined;

  constructor(site: Host, pod: Pod, container: Container) {
    this.site = site;
    this.pod = pod.metadata.name;
    this.volumes = pod.spec?.volumes;
    this.owner = site.book?.metadata.uid;
    this.container = container;
    const get = async (resource: Resource, key: ObjectKey): Promise<KubeObject | undefined> => {
      if (site.isDown('api')) await this.timeOut(new Error('the API server is unreachable'));
      return site.model.peek(resource, key);
    };
    const replace = async (resource: Resource, object: KubeObject): Promise<KubeObject> => {
      if (site.isDown('api')) await this.timeOut(new Error('the API server is unreachable'));
      return site.podClient.replace(resource, object);
    };
    this.client = { get, replace } as KubeClient;
  }

  now(): number {
    return this.site.clock.now();
  }

  monotonic(): number {
    return this.site.clock.monotonic();
  }

  setTimer(ms: number, fn: () => void): () => void {
    return this.site.clock.setTimer(Math.max(ms, MIN_TIMER_MS), () => this.isAlive && fn());
  }

  variable(name: string): string | undefined {
    return this.container.env?.find((one) => one.name === name)?.value;
  }

  /** The store that the container's variables name. */
  get store(): Store {
    return this.site.world.stores.at(this.variable(backupVariables.target) ?? '');
  }

  /** Returns the directory of a history of the order book that the container's variables name. */
  folder(uid = this.variable(backupVariables.uid)): string {
    return `${this.variable(backupVariables.namespace)}/${this.variable(backupVariables.book)}/${uid}`;
  }

  /** Opens a history in the backup target. A write takes effect before its response, so a kill can come between them. */
  archive(uid?: string): Archive {
    const { store, owner } = this;
    const reach = async (): Promise<void> => {
      if (!this.site.isDown('target')) return;
      await this.timeOut(new CodedError(errors.backupUnavailable, 'Cannot reach the backup target.'));
    };
    const slowly = async <T>(write: () => Promise<T>): Promise<T> => {
      await reach();
      const result = await write();
      await pause(this, MIN_TIMER_MS);
      return result;
    };
    const target: Target = {
      description: store.description,
      async *list(directory) {
        await reach();
        yield* store.list(directory);
      },
      directories: (directory) => reach().then(() => store.directories(directory)),
      read: (name) => reach().then(() => store.read(name)),
      write: (name, content) => slowly(() => store.write(name, content).then(() => store.written(name, owner))),
      create: (name, content) =>
        slowly(async () => {
          const isCreated = await store.create(name, content);
          if (isCreated) store.written(name, owner);
          return isCreated;
        }),
      remove: (name) => slowly(() => store.remove(name)),
    };
    const keyring = this.keyring();
    return new Archive({ target, folder: `${this.folder(uid)}/`, keys: async () => keyring });
  }

  /** Reads the keys that the pod mounts. The name of each Secret serves as its passphrase. */
  private keyring(): Keyring {
    const secrets =
      this.volumes?.flatMap(({ projected }) => projected?.sources ?? []).map(({ secret }) => secret) ?? [];
    const keysIn = (file: string): EncryptionKey[] =>
      secrets
        .filter((secret) => secret?.items?.some(({ path }) => path.startsWith(file)))
        .map((secret) => keyFromPassphrase(secret?.name ?? ''));
    const current = keysIn(backupSecretFiles.passphrase);
    return { current: current[0], all: [...current, ...keysIn(PREVIOUS_KEY_PREFIX)] };
  }

  private async timeOut(error: Error): Promise<never> {
    await pause(this, TIMEOUT_MS);
    throw error;
  }
}

/** A long-running program in a container. */
export interface Program {
  isReady(): boolean;
  /** Shuts down gracefully. */
  stop(): Promise<void>;
  /** Releases what the program holds outside its process. Called after `stop`, or instead of it. */
  release(): void;
}
