import { randomUUID } from 'node:crypto';
import { createHealth, createTokenVerifier } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import type { FastifyInstance, LightMyRequestResponse } from 'fastify';
import { afterAll, beforeAll, onTestFinished } from 'vitest';
import { run } from '../../../hack/local/cluster/command.ts';
import { startPgBouncer } from '../../../test-harness/servers/pgbouncer.ts';
import { postgresProgram, startPostgres } from '../../../test-harness/servers/postgres.ts';
import { startRedis } from '../../../test-harness/servers/redis.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { auth, bearer } from '../../order-book/api/rest/testing/tokens.ts';
import { type AppOptions, createApp } from '../api/app.ts';
import { Redis } from '../connections/redis.ts';
import { EventsTask } from '../ingest/events-task.ts';
import { backups } from '../ingest/sources.ts';
import { Database, type Shard } from '../store/database.ts';
import type { Task } from '../task.ts';
import { ArchivedBook } from './archived-book.ts';

export const log = createLogger('history', process.env.SLUICE_TEST_LOG ?? 'silent');

/** Runs the task until it has no more work. */
export async function drain(task: Task): Promise<void> {
  while (await task.step());
}

/** One history in its own schema, whose tasks a test steps by hand. */
export class HistoryRig {
  readonly book = new ArchivedBook();
  readonly clock = new VirtualClock();
  readonly database: Database;
  /** Opens another pool for the same schema. */
  readonly connect: (timeoutMs: number, shard?: Shard) => Database;
  readonly redisUrl: string;
  readonly redis: Redis;
  readonly backups: EventsTask;
  private app: FastifyInstance | undefined;

  constructor(databaseUrl: string, redisUrl: string, schema = `h-${randomUUID()}`) {
    this.connect = (timeoutMs, shard) => new Database({ url: async () => databaseUrl, schema, timeoutMs, shard });
    this.database = this.connect(60_000);
    this.redisUrl = redisUrl;
    this.redis = new Redis({ url: redisUrl }, systemClock);
    this.backups = this.newBackupsTask();
  }

  newBackupsTask({ book = this.book, database = this.database, accepted = [] as string[] } = {}): EventsTask {
    return new EventsTask(
      database,
      backups(async () => book.archive),
      { accepted, hasTradeStream: false },
    );
  }

  /** Reads the backups. */
  ingest(): Promise<void> {
    return drain(this.backups);
  }

  /** Creates the API that `request` calls. By default, it requires tokens. */
  serve(overrides: Partial<AppOptions> = {}): FastifyInstance {
    const { clock, database } = this;
    const registry = createRegistry();
    const service = {
      version: 'test',
      log,
      registry,
      health: createHealth(),
      auth: createTokenVerifier({ config: auth.jwt, registry }),
    };
    this.app = createApp({ ...service, clock, database, requestsPerSecond: 1e6, ...overrides });
    return this.app;
  }

  request(url: string, account = 'alice', headers = {}): Promise<LightMyRequestResponse> {
    return (this.app ?? this.serve()).inject({ url, headers: { ...bearer({ sub: account }), ...headers } });
  }

  /** Returns the body of a response of the native API. */
  async get(path: string, account?: string): Promise<ReturnType<typeof JSON.parse>> {
    return (await this.request(`/v1/history/${path}`, account)).json();
  }

  /** Returns a function that resets the database to its current contents, as a failover to a lagging replica does. */
  async checkpoint(): Promise<() => Promise<unknown>> {
    const tables = ['state', 'trades', 'fills', 'orders', 'candles', 'positions', 'transfers'];
    const forAll = (statement: (table: string) => string) => this.database.query(tables.map(statement).join(';'));
    await forAll((table) => `CREATE TABLE history.old_${table} AS TABLE history.${table}`);
    return () =>
      forAll((table) => `TRUNCATE history.${table}; INSERT INTO history.${table} TABLE history.old_${table}`);
  }

  async close(): Promise<void> {
    await this.app?.close();
    this.redis.close();
    this.database.close();
  }
}

/**
 * Starts Redis, and PostgreSQL behind PgBouncer, for a test file. Returns a function that creates an empty history. The
 * database publishes all its tables for logical replication, so every table that a test changes needs a replica identity.
 */
export function useHistories(): () => Promise<HistoryRig> {
  const servers: BrokerServer[] = [];
  beforeAll(async () => {
    const postgres = await startPostgres();
    await run(postgresProgram('psql'), [
      '-c',
      'CREATE PUBLICATION everything FOR ALL TABLES',
      `${postgres.url}/postgres?user=sluice`,
    ]);
    servers.push(await startRedis(), await startPgBouncer(postgres), postgres);
  }, 600_000);
  afterAll(async () => {
    for (const server of servers) await server.stop();
  });
  return async () => {
    const [redis, pooler] = servers;
    const rig = new HistoryRig(`${pooler?.url}/postgres?user=sluice`, redis?.url ?? '');
    onTestFinished(() => rig.close());
    await Promise.all([rig.database.create(), rig.database.create()]);
    await rig.book.snapshot();
    return rig;
  };
}
