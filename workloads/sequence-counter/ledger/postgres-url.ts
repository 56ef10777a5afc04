import { CodedError } from '@sluice/kit';
import { counterErrors } from '../errors.ts';

/** What the client checks of the server certificate: nothing, its certificate authority, or also its host name. */
type Verification = 'none' | 'ca' | 'full';

type Transport = 'tls' | 'plaintext';

/** The connection settings that a PostgreSQL URL specifies. */
export interface PostgresSettings {
  /** The URL without the parameters that were parsed into the other fields of this interface. */
  readonly connectionString: string;
  /** The transports to try, in order. */
  readonly transports: readonly Transport[];
  readonly verification: Verification;
  /** Paths of PEM files, by the name of the Node.js TLS option. */
  readonly files: Readonly<Record<'ca' | 'cert' | 'key' | 'crl', string | undefined>>;
  /** Further Node.js TLS options. */
  readonly tlsOptions: Readonly<Record<'passphrase' | 'minVersion' | 'maxVersion', string | undefined>>;
  readonly directTls: boolean;
  readonly verifyDurability: boolean;
  /** Messages for the log. They never contain credentials. */
  readonly warnings: readonly string[];
}

export const DURABILITY_PARAMETER = 'sluice_verify_durability';

/** `no-verify` is an extension of node-postgres. */
const transportsByMode = new Map<string, readonly Transport[]>([
  ['disable', ['plaintext']],
  ['allow', ['plaintext', 'tls']],
  ['prefer', ['tls', 'plaintext']],
  ['require', ['tls']],
  ['no-verify', ['tls']],
  ['verify-ca', ['tls']],
  ['verify-full', ['tls']],
]);

const unsupportedParameters = ['sslcrldir', 'sslcertmode', 'sslsni'];

/**
 * Interprets the TLS parameters of a URL and the `PGSSL*` variables as libpq does. node-postgres would treat every `sslmode`
 * except `disable` as `verify-full`, so it never sees them. Throws SLUICE_LEDGER_INVALID_URL for contradictory parameters.
 */
export function parsePostgresUrl(url: string, env: NodeJS.ProcessEnv): PostgresSettings {
  const [connectionString, query] = extractParameters(url);
  const parameter = (name: string): string | undefined => query.get(name) || undefined;
  const setting = (name: string): string | undefined =>
    parameter(name) ?? (env[`PG${name.toUpperCase()}`] || undefined);

  const usesSystemRoots = setting('sslrootcert') === 'system';
  const ca = usesSystemRoots ? undefined : setting('sslrootcert');
  const requested = parameter('sslmode') ?? impliedMode(parameter) ?? setting('sslmode');
  const mode = requested ?? (usesSystemRoots ? 'verify-full' : 'prefer');
  const transports = transportsByMode.get(mode) ?? ['tls'];
  // node-postgres cannot enforce channel binding, so the certificate has to authenticate the server instead.
  const needsBinding = parameter('channel_binding') === 'require' && requested !== undefined;
  const verification = needsBinding && mode !== 'no-verify' ? 'full' : verificationOf(mode, ca !== undefined);
  const directTls = setting('sslnegotiation') === 'direct';

  if (usesSystemRoots && mode !== 'verify-full') {
    throw invalidUrl(`sslrootcert=system cannot be combined with sslmode=${mode}. Use sslmode=verify-full.`);
  }
  if (directTls && transports.includes('plaintext')) {
    throw invalidUrl(`sslnegotiation=direct cannot be combined with sslmode=${mode}. Use sslmode=verify-full.`);
  }
  const durability = parameter(DURABILITY_PARAMETER) ?? 'true';
  if (durability !== 'true' && durability !== 'false') {
    throw invalidUrl(`${DURABILITY_PARAMETER} is "${durability}". Use true or false.`);
  }

  const usable = needsBinding && mode !== 'disable' ? (['tls'] as const) : transports;
  return {
    connectionString,
    transports: usable,
    verification,
    files: { ca, cert: setting('sslcert'), key: setting('sslkey'), crl: setting('sslcrl') },
    tlsOptions: {
      passphrase: parameter('sslpassword'),
      minVersion: parameter('ssl_min_protocol_version'),
      maxVersion: parameter('ssl_max_protocol_version'),
    },
    directTls,
    verifyDurability: durability === 'true',
    warnings: [
      ...(requested === undefined || parameter('uselibpqcompat') === 'true'
        ? []
        : modeWarnings(mode, verification, usable)),
      ...unsupportedParameters
        .filter((name) => query.has(name))
        .map((name) => `The PostgreSQL URL parameter ${name} is not supported and has no effect.`),
    ],
  };
}

/** Splits off the parameters that this module interprets. The rest of the URL stays unchanged, including its encoding. */
function extractParameters(url: string): [string, Map<string, string>] {
  const [, base = '', query = ''] = /^([^?]*)\??([^#]*)/.exec(url) ?? [];
  const extracted = new Map<string, string>();
  const others: string[] = [];
  for (const pair of query.split('&')) {
    for (const [name, value] of new URLSearchParams(pair)) {
      const isKnown =
        name.startsWith('ssl') || ['uselibpqcompat', 'channel_binding', DURABILITY_PARAMETER].includes(name);
      if (isKnown) extracted.set(name, value);
      else others.push(pair);
    }
  }
  return [others.length === 0 ? base : `${base}?${others.join('&')}`, extracted];
}

/** A URL that asks for TLS without an `sslmode` gets full verification, where libpq would use `prefer`. */
function impliedMode(parameter: (name: string) => string | undefined): string | undefined {
  if (['sslrootcert', 'sslcert', 'sslkey'].some(parameter)) return 'verify-full';
  const ssl = parameter('ssl');
  if (ssl === '0' || ssl === 'false') return 'disable';
  if (ssl === 'no-verify') return ssl;
  return ssl !== undefined || parameter('sslnegotiation') === 'direct' ? 'verify-full' : undefined;
}

function verificationOf(mode: string, hasRootCertificate: boolean): Verification {
  if (mode === 'disable' || mode === 'no-verify') return 'none';
  if (['allow', 'prefer', 'require'].includes(mode)) return hasRootCertificate ? 'ca' : 'none';
  // Anyone can get a certificate from a public CA, so trusting the system's CAs also requires verifying the host name.
  return mode === 'verify-ca' && hasRootCertificate ? 'ca' : 'full';
}

/**
 * Returns a warning if `sslmode` is unknown, or if it verifies the server certificate less strictly here than the same
 * mode does in node-postgres.
 */
function modeWarnings(mode: string, verification: Verification, transports: readonly Transport[]): string[] {
  if (!transportsByMode.has(mode)) {
    return [
      `sslmode=${mode} is unknown and is treated as verify-full. Use disable, allow, prefer, require, verify-ca or verify-full.`,
    ];
  }
  if (verification === 'full' || mode === 'disable' || mode === 'no-verify') return [];
  const unverified = verification === 'ca' ? 'host name' : 'certificate';
  const fallback = transports.includes('plaintext') ? ' and permits unencrypted connections' : '';
  return [
    `As in libpq, sslmode=${mode} does not verify the ${unverified} of the PostgreSQL server${fallback}. Earlier releases did verify it. Set sslmode=verify-full to verify the server.`,
  ];
}

function invalidUrl(problem: string): CodedError {
  return new CodedError(counterErrors.invalidUrl, `The PostgreSQL URL is invalid: ${problem}`);
}
