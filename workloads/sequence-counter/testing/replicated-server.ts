import { createClient } from '@redis/client';
import { eventually } from '@sluice/runtime/clock';
import { type FaultProxy, startFaultProxy } from '../../../operator/runtime/testing/fault-proxy.ts';
import { startPostgres } from '../../../test-harness/servers/postgres.ts';
import { startRedis } from '../../../test-harness/servers/redis.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { configure, rowsOf, urlOf } from './postgres.ts';

export const replicatedStores = ['Postgres', 'Redis'] as const;
export type ReplicatedType = (typeof replicatedStores)[number];

interface Engine {
  startPrimary(): Promise<BrokerServer>;
  /** Starts a standby that reaches `primary` through the local port `linkPort`. */
  startStandby(primary: BrokerServer, linkPort: number): Promise<BrokerServer>;
  urlOf(server: BrokerServer): string;
  /** Returns how many bytes of the replication stream a primary has written, or a standby has applied. */
  position(server: BrokerServer): Promise<number>;
  crash(server: BrokerServer): Promise<void>;
  promote(standby: BrokerServer): Promise<unknown>;
}

const postgres: Engine = {
  startPrimary: async () => {
    const primary = await startPostgres();
    // Standbys inherit this setting. One that has just lost its primary can sleep this long, 5 s by default, before it
    // acts on a promotion.
    await configure(primary, { wal_retrieve_retry_interval: '100ms' });
    return primary;
  },
  startStandby: (primary, linkPort) =>
    startPostgres(undefined, { ...primary, url: `postgres://127.0.0.1:${linkPort}` }),
  urlOf,
  position: async (server) => {
    const lsn = 'CASE WHEN pg_is_in_recovery() THEN pg_last_wal_replay_lsn() ELSE pg_current_wal_flush_lsn() END';
    const [row] = (await rowsOf(server, `SELECT ${lsn} - '0/0' AS bytes`)) as { bytes: string }[];
    return Number(row?.bytes);
  },
  crash: async (server) => {
    // SIGQUIT aborts every backend without a checkpoint. SIGKILL would leak a shared memory segment in each failover.
    process.kill(server.pid, 'SIGQUIT');
    await eventually('PostgreSQL has exited', WAIT_LIMITS, () => server.ended());
  },
  promote: (standby) => rowsOf(standby, 'SELECT pg_promote()'),
};

/** A diskless synchronization would wait five seconds for more replicas. */
const REDIS_FLAGS = ['--repl-diskless-sync', 'no'];

const redis: Engine = {
  startPrimary: () => startRedis(REDIS_FLAGS),
  startStandby: async (_primary, linkPort) => {
    // With `--replicaof`, a promoted server would be a replica again after a restart.
    const standby = await startRedis(REDIS_FLAGS);
    await redisReply(standby, 'REPLICAOF', '127.0.0.1', String(linkPort));
    return standby;
  },
  urlOf: ({ url }) => url,
  position: async (server) => {
    const info = String(await redisReply(server, 'INFO', 'replication'));
    return info.includes('master_link_status:down') ? -1 : Number(/master_repl_offset:(\d+)/.exec(info)?.[1]);
  },
  crash: (server) => server.kill(),
  promote: (standby) => redisReply(standby, 'REPLICAOF', 'NO', 'ONE'),
};

const WAIT_LIMITS = { limitMs: 60_000, everyMs: 20 } as const;

/** Sends a command on a new connection, without product code. */
export async function redisReply({ url }: BrokerServer, ...words: string[]): Promise<unknown> {
  const client = await createClient({ url }).connect();
  return client.sendCommand(words).finally(() => client.destroy());
}

/** A real PostgreSQL or Redis primary with at most one asynchronous standby, whose replication can be stalled. */
export class ReplicatedServer {
  primary: BrokerServer;
  private readonly engine: Engine;
  private link: FaultProxy | undefined;
  private standby: Promise<BrokerServer> | undefined;

  private constructor(engine: Engine, primary: BrokerServer) {
    this.engine = engine;
    this.primary = primary;
  }

  static async start(type: ReplicatedType): Promise<ReplicatedServer> {
    const engine = { Postgres: postgres, Redis: redis }[type];
    return new ReplicatedServer(engine, await engine.startPrimary());
  }

  /** The connection URL of the current primary. */
  get url(): string {
    return this.engine.urlOf(this.primary);
  }

  /** Starts a standby if there is none, and resolves when it has applied every write that preceded the call. */
  async replicate(): Promise<void> {
    const { engine, primary } = this;
    this.link ??= await startFaultProxy({ host: '127.0.0.1', port: primary.port });
    this.standby ??= engine.startStandby(primary, this.link.port);
    const standby = await this.standby;
    const written = await engine.position(primary);
    await eventually('the standby has caught up', WAIT_LIMITS, async () => (await engine.position(standby)) >= written);
  }

  /** Keeps all later writes from the standby. The primary still acknowledges them. */
  stall(): void {
    this.link?.reject(true);
    this.link?.freeze();
  }

  /** Kills the primary and promotes the standby, which leaves the new primary without a standby. */
  async failOver(): Promise<void> {
    const { engine, primary } = this;
    const standby = await this.standby;
    if (standby === undefined) throw new Error('There is no standby to promote. Call replicate() first.');
    await engine.crash(primary);
    await this.link?.stop();
    await Promise.all([engine.promote(standby), primary.stop()]);
    this.primary = standby;
    this.link = undefined;
    this.standby = undefined;
  }

  async stop(): Promise<void> {
    // A standby that failed to start has already been removed.
    const standby = await this.standby?.catch(() => undefined);
    await this.link?.stop();
    await Promise.all([standby?.stop(), this.primary.stop()]);
  }
}
