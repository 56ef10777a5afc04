import { readFileSync } from 'node:fs';
import type { ConnectionOptions } from 'node:tls';
import { CodedError, isLoopback } from '@sluice/kit';
import { parse } from 'pg-connection-string';
import { counterErrors } from '../errors.ts';

/** The connection settings that a PostgreSQL URL specifies. */
export interface PostgresSettings {
  /** The URL without the parameters that were parsed into the other fields. */
  readonly connectionString: string;
  /** The TLS options, with the current content of the certificate files, or false for plaintext. */
  readonly ssl: ConnectionOptions | false;
  readonly sslnegotiation: 'direct' | undefined;
  readonly verifyDurability: boolean;
}

export const DURABILITY_PARAMETER = 'sluice_verify_durability';

const OWN_PARAMETER = /^(ssl|uselibpqcompat|channel_binding|sluice_)/;

/**
 * Interprets a URL and the `PGSSL*` variables as libpq does, but never falls back to plaintext. Throws
 * SLUICE_LEDGER_INVALID_URL, or the error of a certificate file that cannot be read.
 */
export function parsePostgresUrl(url: string, env: NodeJS.ProcessEnv): PostgresSettings {
  const [, base, search = ''] = /^([^?]*)\??(.*)/s.exec(url) ?? [];
  const others = search.split('&').filter((pair) => !OWN_PARAMETER.test(pair));
  const connectionString = `${base}?${others.join('&')}`;
  const query = new URLSearchParams(search);
  for (const name of ['sslmode', 'sslrootcert', 'sslcert', 'sslkey', 'sslcrl']) {
    const fallback = env[`PG${name.toUpperCase()}`];
    if (fallback && !query.get(name)) query.set(name, fallback);
  }
  const durability = query.get(DURABILITY_PARAMETER) ?? 'true';
  if (durability !== 'true' && durability !== 'false')
    throw invalidUrl(`${DURABILITY_PARAMETER} is "${durability}". Use true or false.`);
  const unsupported = ['sslcrldir', 'sslcertmode', 'sslsni'].find((name) => query.has(name));
  if (unsupported !== undefined) throw invalidUrl(`${unsupported} is not supported. Remove it.`);
  const mode = modeOf(query, parse(connectionString).host || env.PGHOST || 'localhost');
  return {
    connectionString,
    ssl: mode !== 'disable' && tlsOptionsOf(mode, query),
    sslnegotiation: query.get('sslnegotiation') === 'direct' ? 'direct' : undefined,
    verifyDurability: durability === 'true',
  };
}

function modeOf(query: URLSearchParams, host: string): string {
  const isLocal = isLoopback(host) || host.startsWith('/');
  const hasTlsParameter = [...query.keys()].some((name) => name.startsWith('ssl'));
  const mode = query.get('sslmode') || (isLocal && !hasTlsParameter ? 'disable' : 'verify-full');
  if (mode === 'disable' || mode === 'verify-full') return mode;
  if (!['allow', 'prefer', 'require', 'verify-ca'].includes(mode))
    throw invalidUrl(`sslmode is "${mode}". Use verify-full, verify-ca, require or disable.`);
  // These modes leave the choice to the client, so they are no consent to an unverified server.
  if (!isLocal && (mode === 'allow' || mode === 'prefer')) return 'verify-full';
  // Anyone can get a certificate from a public CA, and node-postgres cannot enforce channel binding.
  const trustsPublicCa = query.get('sslrootcert') === 'system' || (mode === 'verify-ca' && !query.get('sslrootcert'));
  if (trustsPublicCa || query.get('channel_binding') === 'require') return 'verify-full';
  // With a CA, `require` verifies as `verify-ca` does.
  return 'require';
}

function tlsOptionsOf(sslmode: string, query: URLSearchParams): ConnectionOptions {
  const files = new URLSearchParams([...query].filter(([name]) => /^ssl(rootcert|cert|key)$/.test(name)));
  if (files.getAll('sslrootcert').includes('system')) files.delete('sslrootcert');
  const { ssl } = parse(`postgres://?${files}&sslmode=${sslmode}`, { useLibpqCompat: true });
  const crl = query.get('sslcrl');
  return {
    ...(ssl as ConnectionOptions),
    crl: crl ? readFileSync(crl, 'utf8') : undefined,
    passphrase: query.get('sslpassword') ?? undefined,
    minVersion: (query.get('ssl_min_protocol_version') ?? undefined) as ConnectionOptions['minVersion'],
    maxVersion: (query.get('ssl_max_protocol_version') ?? undefined) as ConnectionOptions['maxVersion'],
  };
}

function invalidUrl(problem: string): CodedError {
  return new CodedError(counterErrors.invalidUrl, `The PostgreSQL URL is invalid: ${problem}`);
}
