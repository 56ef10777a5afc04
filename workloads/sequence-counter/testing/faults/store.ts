import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { StoreSettings } from '@sluice/contract';
import { startEtcd } from '../../../../hack/test/servers/etcd.ts';
import { startPostgres } from '../../../../hack/test/servers/postgres.ts';
import { startRedis } from '../../../../hack/test/servers/redis.ts';
import type { BrokerServer } from '../../../../hack/test/servers/server.ts';
import type { LedgerRecord } from '../../core/record.ts';
import { openStore } from '../../ledger/stores.ts';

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
  const settings = { type, place: `${type}/faults`, folder, ledger: crypto.randomUUID(), table: 'ledgers' };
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
