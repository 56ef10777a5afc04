import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import { errors } from '../../errors.ts';
import { STALL_MS, uploadLimitMs, type Watchdog, withStallTimeout } from '../stall-timeout.ts';
import type { StoredObject, Target } from '../target.ts';
import type { ListPage, ObjectStore, Pause } from './object-store.ts';

/** How to reach a store. All of it is plain data, so that a change can be detected. */
export interface StoreSettings<Credentials> {
  readonly credentials: Credentials;
  /** CA certificates in PEM format that replace those of the system. */
  readonly ca: string | undefined;
}

type Connect<Credentials> = (settings: StoreSettings<Credentials>, pause: Pause) => ObjectStore;

export interface CloudOptions<Credentials> {
  readonly clock: Clock;
  readonly description: string;
  /** The prefix of every object name. It is empty or ends with "/". */
  readonly prefix: string;
  /** Reads the settings. Rejects with SLUICE_BACKUP_SECRET. */
  readonly settings: () => Promise<StoreSettings<Credentials>>;
  /** Loads the SDK, and returns the function that creates its client. */
  readonly load: () => Promise<Connect<Credentials>>;
}

/** The settings are read again after this time and after a failure, so that a changed Secret needs no restart. */
const SETTINGS_MS = 60_000;

/** A backup target in Azure Blob Storage or Google Cloud Storage. */
export class CloudTarget<Credentials> implements Target {
  readonly description: string;
  private readonly options: CloudOptions<Credentials>;
  private current: { readonly store: ObjectStore; readonly settings: string; readonly readMs: number } | undefined;

  constructor(options: CloudOptions<Credentials>) {
    this.options = options;
    this.description = options.description;
  }

  async *list(directory: string): AsyncGenerator<StoredObject[]> {
    const { length } = this.options.prefix + directory;
    for await (const { objects } of this.pages(directory)) {
      yield objects.map(({ name, bytes }) => ({ name: name.slice(length), bytes }));
    }
  }

  async directories(directory: string): Promise<string[]> {
    const { length } = this.options.prefix + directory;
    const names = new Set<string>();
    for await (const { directories } of this.pages(directory)) {
      for (const name of directories) names.add(name.slice(length, -1));
    }
    return [...names].sort();
  }

  read(name: string): Promise<Uint8Array | undefined> {
    return this.request('read from', (store, watchdog) => store.read(this.options.prefix + name, watchdog));
  }

  /** An immutable object that already has this content counts as written, so that a write can be repeated. */
  write(name: string, content: Uint8Array): Promise<void> {
    const path = this.options.prefix + name;
    const send = async (store: ObjectStore, watchdog: Watchdog): Promise<void> => {
      try {
        await store.write(path, content, false, watchdog.signal);
      } catch (error) {
        const stored = store.mayBeImmutable(error)
          ? await store.read(path, watchdog).catch(() => undefined)
          : undefined;
        if (stored === undefined || Buffer.compare(stored, content) !== 0) throw error;
      }
    };
    return this.request('write to', send, uploadLimitMs(content));
  }

  create(name: string, content: Uint8Array): Promise<boolean> {
    return this.request(
      'write to',
      (store, { signal }) => store.write(this.options.prefix + name, content, true, signal),
      uploadLimitMs(content),
    );
  }

  remove(name: string): Promise<void> {
    return this.request('delete from', (store, { signal }) => store.remove(this.options.prefix + name, signal));
  }

  private async *pages(directory: string): AsyncGenerator<ListPage> {
    const prefix = this.options.prefix + directory;
    let token: string | undefined;
    do {
      const page = await this.request('list', (store, { signal }) => store.list(prefix, token, signal));
      yield page;
      token = page.next;
    } while (token);
  }

  private async request<T>(
    action: string,
    send: (store: ObjectStore, watchdog: Watchdog) => Promise<T>,
    limitMs = STALL_MS,
  ): Promise<T> {
    const store = await this.authenticatedStore();
    try {
      return await withStallTimeout(this.options.clock, limitMs, (watchdog) => send(store, watchdog));
    } catch (error) {
      if (this.current?.store === store) this.current = undefined;
      const message = `Cannot ${action} ${this.description}: ${causeOf(error)}. Check the endpoint, the bucket or container, and the credentials.`;
      // The SDK's error is not attached, because it contains the request with its credentials and would be logged.
      throw new CodedError(errors.backupUnavailable, message);
    }
  }

  private async authenticatedStore(): Promise<ObjectStore> {
    const connect = await this.options.load();
    try {
      const store = await this.store(connect);
      await withStallTimeout(this.options.clock, STALL_MS, ({ signal }) => store.authenticate(signal));
      return store;
    } catch (error) {
      this.current = undefined;
      if (error instanceof CodedError) throw error;
      const message = `Cannot get credentials for ${this.description}: ${causeOf(error)}. Check the Secret, or the workload identity of the pod's ServiceAccount.`;
      throw new CodedError(errors.backupSecret, message);
    }
  }

  private async store(connect: Connect<Credentials>): Promise<ObjectStore> {
    const readMs = this.options.clock.monotonic();
    if (this.current !== undefined && readMs - this.current.readMs < SETTINGS_MS) return this.current.store;
    const read = await this.options.settings();
    const settings = JSON.stringify(read);
    const wait: Pause = (ms, signal) => pause(this.options.clock, ms, signal);
    const store = this.current?.settings === settings ? this.current.store : connect(read, wait);
    this.current = { store, settings, readMs };
    return store;
  }
}

/** Returns the first line of an SDK's message. Azure adds a request ID and a time, which would make each report differ. */
function causeOf(error: unknown): string {
  const { message = '', code } = error as { message?: string; code?: string | number };
  const line = (message.split('\n')[0] ?? '').slice(0, 400).replace(/[.\s]+$/, '');
  return code === undefined || line.includes(String(code)) ? line : `${line} (${code})`.trim();
}
