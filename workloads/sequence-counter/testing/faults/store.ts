import { mkdtemp, rename, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { StoreSettings } from '@sluice/contract';
import { startEtcd } from '../../../../test-harness/servers/etcd.ts';
import { startPostgres } from '../../../../test-harness/servers/postgres.ts';
import { startRedis } from '../../../../test-harness/servers/redis.ts';
import type { BrokerServer } from '../../../../test-harness/servers/server.ts';
import type { LedgerRecord } from '../../core/record.ts';
import type { LedgerSnapshot } from '../../core/regression-check.ts';
import { openStore } from '../../ledger/stores.ts';
import { ReplicatedServer, type ReplicatedType } from '../replicated-server.ts';

export const externalStores = ['Postgres', 'Redis', 'Etcd'] as const;

/** A real external store that a ledger can be moved to. */
export interface Store {
  readonly server: BrokerServer;
  readonly settings: StoreSettings;
  /** Reads the store's copy of the ledger directly, bypassing the replicas. */
  read(): Promise<LedgerRecord | undefined>;
  stop(): Promise<void>;
}

export async function startStore(type: StoreSettings['type']): Promise<Store> {
  const server = await { Postgres: startPostgres, Redis: startRedis, Etcd: startEtcd }[type]();
  const { directory: folder, url } = server;
  await writeFile(join(folder, 'url'), type === 'Postgres' ? `${url}/postgres?user=sluice` : url);
  const settings = settingsOf(type, folder);
  const client = openStore(settings);
  return {
    server,
    settings,
    read: async () => (await client.read(AbortSignal.timeout(5_000)))?.record,
    stop: async () => {
      await client.close();
      await server.stop();
    },
  };
}

/** A store whose primary has an asynchronous standby. */
export interface ReplicatedStore extends Store {
  readonly replication: Pick<ReplicatedServer, 'replicate' | 'stall'>;
  /**
   * Kills the primary, promotes the standby and changes the replicas' URL. Resolves to the ledger as the old primary
   * had it just before, and as the new one has it.
   */
  failOver(): Promise<{ readonly before: LedgerSnapshot; readonly after: LedgerSnapshot }>;
}

export async function startReplicatedStore(type: ReplicatedType): Promise<ReplicatedStore> {
  const replication = await ReplicatedServer.start(type);
  const folder = await mkdtemp(join(tmpdir(), 'sluice-store-secret-'));
  const settings = settingsOf(type, folder);

  /** Replaces the file atomically, as the kubelet updates a Secret. */
  async function publishUrl(): Promise<void> {
    await writeFile(join(folder, 'next'), replication.url);
    await rename(join(folder, 'next'), join(folder, 'url'));
  }

  /** Reads from the current primary, even before the replicas know its URL. */
  async function read(): Promise<LedgerSnapshot | undefined> {
    const { directory } = replication.primary;
    await writeFile(join(directory, 'url'), replication.url);
    const client = openStore({ ...settings, folder: directory });
    return client.read(AbortSignal.timeout(5_000)).finally(() => client.close());
  }

  await publishUrl();
  return {
    get server() {
      return replication.primary;
    },
    settings,
    replication,
    read: async () => (await read())?.record,
    failOver: async () => {
      const before = await read();
      await replication.failOver();
      const after = await read();
      if (before === undefined || after === undefined) throw new Error('The ledger was not in both servers.');
      await publishUrl();
      return { before, after };
    },
    stop: async () => {
      await replication.stop();
      await rm(folder, { recursive: true });
    },
  };
}

function settingsOf(type: StoreSettings['type'], folder: string): StoreSettings {
  return { type, place: `${type}/faults`, folder, ledger: crypto.randomUUID(), table: 'ledgers' };
}
