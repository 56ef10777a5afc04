import { Pool, type PoolClient, type PoolConfig } from 'pg';
import { type PostgresSettings, parsePostgresUrl } from './postgres-url.ts';

const TIMEOUT_MS = 5_000;
const COUNTER_OPTIONS: PoolOptions = { max: 2, query_timeout: TIMEOUT_MS, application_name: 'sluice-counter' };
const TLS_FAILURE = /does not support SSL|self-signed|unable to (verify|get .*issuer)|altnames/;
const TLS_REMEDY =
  "Provide the server's CA as ca.crt or sslrootcert, or consent to less with sslmode=require or sslmode=disable in the URL";

export type PoolOptions = Pick<PoolConfig, 'max' | 'query_timeout' | 'application_name' | 'types'>;

interface Connections {
  readonly url: string;
  readonly settings: PostgresSettings;
  readonly pool: Pool;
}

/**
 * Connections to the PostgreSQL server at a URL that may change. They carry no session state and no startup parameters of
 * their own except `application_name`, so they work through a pooler in transaction mode.
 */
export class PostgresPool {
  private readonly url: () => Promise<string>;
  private readonly options: PoolOptions;
  private current: Connections | undefined;

  constructor(url: () => Promise<string>, options = COUNTER_OPTIONS) {
    this.options = options;
    this.url = url;
  }

  /** Returns an idle connection, or opens one with the current certificate files. The caller must release it. */
  async connect(): Promise<[PoolClient, PostgresSettings]> {
    const { pool, settings } = this.connectionsTo(await this.url());
    try {
      return [await pool.connect(), settings];
    } catch (cause) {
      const { message } = cause as Error;
      throw TLS_FAILURE.test(message) ? new Error(`${message}. ${TLS_REMEDY}`) : cause;
    }
  }

  /** Closes the connection pool. Connections that are in use are closed when they are released. */
  close(): void {
    void this.current?.pool.end();
    this.current = undefined;
  }

  private connectionsTo(url: string): Connections {
    const same = this.current?.url === url ? this.current : undefined;
    if (same !== undefined && same.pool.idleCount > 0) return same;
    const settings = parsePostgresUrl(url, process.env);
    const { connectionString, ssl, sslnegotiation } = settings;
    if (same !== undefined && JSON.stringify(same.settings.ssl) === JSON.stringify(ssl)) return same;
    this.close();
    // node-postgres hides the key of the options that it is given, which would defeat the comparison above.
    const pool = new Pool({
      connectionString,
      ssl: ssl && { ...ssl },
      sslnegotiation,
      connectionTimeoutMillis: TIMEOUT_MS,
      ...this.options,
    });
    // The pool discards an idle connection that fails, and the next call opens another one.
    pool.on('error', () => undefined);
    this.current = { url, settings, pool };
    return this.current;
  }
}
