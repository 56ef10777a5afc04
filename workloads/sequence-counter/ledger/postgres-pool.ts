import { readFile } from 'node:fs/promises';
import type { ConnectionOptions } from 'node:tls';
import type { Logger } from '@sluice/runtime/telemetry';
import { Pool, type PoolClient, type PoolConfig } from 'pg';
import { type PostgresSettings, parsePostgresUrl } from './postgres-url.ts';

const TIMEOUT_MS = 5_000;
const COUNTER_OPTIONS: PoolOptions = { max: 2, query_timeout: TIMEOUT_MS, application_name: 'sluice-counter' };
const TLS_NOT_SUPPORTED = 'The server does not support SSL connections';

export type PoolOptions = Pick<PoolConfig, 'max' | 'query_timeout' | 'application_name' | 'types'>;

interface Pools {
  readonly url: string;
  readonly settings: PostgresSettings;
  /** The TLS options as text, to detect a renewed certificate. */
  readonly tls: string;
  /** One pool for each of `settings.transports`. */
  readonly all: readonly Pool[];
}

/**
 * Connections to the PostgreSQL server at a URL that may change. They carry no session state and no startup parameters of
 * their own except `application_name`, so they work through a pooler in transaction mode.
 */
export class PostgresPool {
  private readonly url: () => Promise<string>;
  private readonly log: Logger | undefined;
  private readonly options: PoolOptions;
  private current: Pools | undefined;

  constructor(url: () => Promise<string>, log?: Logger, options = COUNTER_OPTIONS) {
    this.options = options;
    this.url = url;
    this.log = log;
  }

  /** Returns an idle connection, or opens one with the current certificate files. The caller must release it. */
  async connect(): Promise<[PoolClient, PostgresSettings]> {
    const url = await this.url();
    const { current } = this;
    const idle = current?.url === url ? current.all.find(({ idleCount }) => idleCount > 0) : undefined;
    if (current !== undefined && idle !== undefined) return [await idle.connect(), current.settings];
    const { all, settings } = await this.poolsFor(url);
    return [await connectInOrder(all), settings];
  }

  /** Closes the connection pools. Connections that are in use are closed when they are released. */
  close(): void {
    for (const pool of this.current?.all ?? []) void pool.end();
    this.current = undefined;
  }

  private async poolsFor(url: string): Promise<Pools> {
    const settings = parsePostgresUrl(url, process.env);
    const options = settings.transports.includes('tls') ? await readTlsOptions(settings) : {};
    const tls = JSON.stringify(options);
    if (this.current?.url === url && this.current.tls === tls) return this.current;
    if (this.current?.url !== url) for (const warning of settings.warnings) this.log?.warn(warning);
    this.close();
    const all = settings.transports.map((transport) =>
      createPool(settings, transport === 'tls' && options, this.options),
    );
    this.current = { url, settings, tls, all };
    return this.current;
  }
}

async function readTlsOptions({ files, tlsOptions, verification }: PostgresSettings): Promise<ConnectionOptions> {
  const options: Record<string, string> = {};
  for (const [name, path] of Object.entries(files))
    if (path !== undefined) options[name] = await readFile(path, 'utf8');
  for (const [name, value] of Object.entries(tlsOptions)) if (value !== undefined) options[name] = value;
  return {
    ...options,
    rejectUnauthorized: verification !== 'none',
    ...(verification === 'ca' && { checkServerIdentity: () => undefined }),
  };
}

function createPool(
  { connectionString, directTls }: PostgresSettings,
  ssl: ConnectionOptions | false,
  options: PoolOptions,
): Pool {
  const pool = new Pool({
    connectionString,
    ssl,
    ...(directTls && { sslnegotiation: 'direct' }),
    connectionTimeoutMillis: TIMEOUT_MS,
    ...options,
  });
  // The pool discards an idle connection that fails, and the next call opens another one.
  pool.on('error', () => undefined);
  return pool;
}

/** Like libpq, tries the second transport if the server rejected the first one, but not if it is unreachable. */
async function connectInOrder([preferred, fallback]: readonly Pool[]): Promise<PoolClient> {
  if (preferred === undefined) throw new Error('A PostgreSQL connection needs at least one transport.');
  try {
    return await preferred.connect();
  } catch (error) {
    if (fallback === undefined || isUnreachable(error)) throw error;
    const { message } = error as Error;
    return fallback.connect().catch((cause: Error) => {
      if (message === TLS_NOT_SUPPORTED || message === cause.message) throw cause;
      throw new Error(`${message}; ${cause.message}`, { cause });
    });
  }
}

function isUnreachable(error: unknown): boolean {
  const { syscall = '', message } = error as NodeJS.ErrnoException;
  return error instanceof AggregateError || ['connect', 'getaddrinfo'].includes(syscall) || message.includes('timeout');
}
