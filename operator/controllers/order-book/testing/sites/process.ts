import { CodedError } from '@sluice/kit';
import type { KubeClient, KubeObject, ObjectKey, Pod, Resource } from '@sluice/runtime';
import { type Clock, pause } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { Archive } from '../../../../../workloads/order-book/backup/archive.ts';
import type { Target } from '../../../../../workloads/order-book/backup/target.ts';
import { errors } from '../../../../../workloads/order-book/errors.ts';
import type { Host } from './host.ts';

type Container = NonNullable<Pod['spec']>['containers'][number];

export const silentLog = createLogger('simulation', 'silent');

/** The programs poll local state every few milliseconds, which would dominate the cost of a run. */
const MIN_TIMER_MS = 250;
const TIMEOUT_MS = 3_000;
const noKeys = { current: undefined, all: [] };

/** A running container. Once it is killed, none of its timers fire, so it stops wherever it was waiting. */
export class Process implements Clock {
  isAlive = true;
  readonly site: Host;
  readonly pod: string;
  readonly client: KubeClient;
  private readonly container: Container;

  constructor(site: Host, pod: string, container: Container) {
    this.site = site;
    this.pod = pod;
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

  /** Opens a history in the backup target. A write takes effect before its response, so a kill can come between them. */
  archive(folder: string): Archive {
    const { target: store } = this.site.world;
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
      write: (name, content) => slowly(() => store.write(name, content)),
      create: (name, content) => slowly(() => store.create(name, content)),
      remove: (name) => slowly(() => store.remove(name)),
    };
    return new Archive({ target, folder: `${folder}/`, keys: async () => noKeys });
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
