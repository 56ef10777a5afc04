import type { AuthSettings } from '@sluice/contract';
import type { JSONWebKeySet } from 'jose';
import { isCaBundle } from '../tls/client-tls.ts';

/**
 * Matches the default issuer of ServiceAccount tokens, used unless the API server is configured with a public issuer
 * URL.
 */
const THIS_CLUSTER = /^https:\/\/kubernetes\.default\.svc(\.cluster\.local)?$/;

/** Matches the same issuer in any cluster domain. kubeadm appends the domain to the name of the Service. */
export const THIS_CLUSTER_IN_ANY_DOMAIN = /^https:\/\/kubernetes\.default\.svc(\.[a-z0-9-]+)*$/;

/** The fields that a file may leave empty. An empty `auth`, `jwt` or `issuedBefore` would admit more callers. */
export const OPTIONAL_AUTH_FIELDS = ['jwksURL', 'jwks', 'ca', 'revoked', 'ids', 'allowAnonymous'];

export type Revoked = NonNullable<AuthSettings['jwt']['revoked']>;

/**
 * The `spec.auth` of a Sluice resource, which accepts tokens from one issuer for one audience. Without `jwks` or
 * `jwksURL`, the keys are located through OpenID Connect discovery.
 */
export interface AuthConfig {
  readonly jwt: { readonly issuer: string; readonly audience: string; readonly revoked?: Revoked } & (
    | { readonly jwksURL?: string; readonly ca?: string }
    | { readonly jwks: JSONWebKeySet }
  );
}

/** Parses `spec.auth` as it arrives in a program's configuration. Throws an Error whose message names the field. */
export function parseAuthConfig(value: unknown): AuthConfig {
  const auth = object(value, 'auth');
  if (auth.jwt === undefined) throw new Error(missingJwtProblem(auth));
  const jwt = object(auth.jwt, 'auth.jwt');
  rejectMisspelledField(jwt);
  rejectStrayRevocation(auth, 'auth', (key) => REVOCATION.test(key));
  rejectStrayRevocation(jwt, 'auth.jwt', (key) => key !== 'revoked' && REVOCATION.test(key));
  const issuer = line(jwt.issuer, 'auth.jwt.issuer');
  const audience = line(jwt.audience, 'auth.jwt.audience');
  const common = { issuer, audience, ...(jwt.revoked !== undefined && { revoked: parseRevoked(jwt.revoked) }) };
  if (jwt.jwks !== undefined) {
    if (jwt.ca !== undefined)
      throw new Error('auth.jwt.ca cannot be used with auth.jwt.jwks: inline keys are not fetched');
    return { jwt: { ...common, jwks: parseJwks(jwt.jwks) } };
  }
  if (jwt.jwksURL !== undefined) {
    const jwksURL = checkJwksUrl(line(jwt.jwksURL, 'auth.jwt.jwksURL'));
    return { jwt: { ...common, jwksURL, ...parseCa(jwt.ca, jwksURL) } };
  }
  checkJwksUrl(issuer, 'without jwksURL or jwks, auth.jwt.issuer');
  if (jwt.ca !== undefined && THIS_CLUSTER.test(issuer)) {
    throw new Error(
      `auth.jwt.ca cannot be used with the issuer ${issuer}, which is verified with the CA of the cluster`,
    );
  }
  return { jwt: { ...common, ...parseCa(jwt.ca, issuer) } };
}

function missingJwtProblem({ auth, allowAnonymous, issuer }: Record<string, unknown>): string {
  if (auth !== undefined)
    return 'the settings are nested in a further "auth:": remove that line, and start with "jwt:"';
  if (issuer !== undefined) return 'issuer and audience must be nested in auth.jwt';
  if (allowAnonymous !== undefined && typeof allowAnonymous !== 'boolean')
    return `auth.allowAnonymous must be true or false, not ${JSON.stringify(allowAnonymous)}`;
  if (allowAnonymous === true)
    return 'auth.allowAnonymous is not accepted here: set auth.jwt, or remove the other settings';
  return 'auth.jwt must be an object';
}

/** The fields whose absence is valid, by the pattern of their likely misspellings. */
const MISSPELLINGS = { jwksURL: /^jwks?[-_]?ur[il]$/i, jwks: /^jwks?$/i, ca: /^ca([-_]?(cert|bundle|file)s?)?$/i };

function rejectMisspelledField(jwt: object): void {
  for (const [field, pattern] of Object.entries(MISSPELLINGS)) {
    const stray = Object.keys(jwt).find((key) => key !== field && pattern.test(key));
    if (stray !== undefined) throw new Error(`auth.jwt has the unknown field "${stray}": use auth.jwt.${field}`);
  }
}

/** Validates `auth.jwt.ca`. `url` is the URL of the server that the CA certificates must verify. */
function parseCa(value: unknown, url: string): { readonly ca?: string } {
  if (value === undefined) return {};
  const ca = text(value, 'auth.jwt.ca');
  if (!isCaBundle(ca))
    throw new Error('auth.jwt.ca must be one or more PEM-encoded certificates, without a private key');
  if (new URL(url).protocol !== 'https:') throw new Error(`auth.jwt.ca requires an https URL, not "${url}"`);
  return { ca };
}

/**
 * Returns `url` if it uses HTTPS, or HTTP to an in-cluster Service or a loopback address. Throws otherwise, because
 * keys fetched in plaintext could be replaced in transit.
 */
export function checkJwksUrl(url: string, name = 'auth.jwt.jwksURL'): string {
  const { protocol, hostname } = URL.canParse(url) ? new URL(url) : { protocol: '', hostname: '' };
  const isClusterLocal =
    /(\.svc|\.svc\.cluster\.local)$/.test(hostname) || ['127.0.0.1', 'localhost', '[::1]'].includes(hostname);
  if (protocol === 'https:' || (protocol === 'http:' && isClusterLocal)) return url;
  throw new Error(`${name} must be an https URL, or http to a *.svc host of this cluster, not "${url}"`);
}

const REVOCATION = /^(revo|(id|jti)s?$|issued)/i;

/**
 * Unknown fields are ignored, because a later operator may add some. A misspelled or misplaced revocation is not,
 * because it would leave the revoked tokens valid.
 */
function rejectStrayRevocation(fields: object, name: string, isStray: (key: string) => boolean): void {
  const stray = Object.keys(fields).find(isStray);
  if (stray === undefined) return;
  throw new Error(
    `${name} has the unknown field "${stray}": use auth.jwt.revoked.ids or auth.jwt.revoked.issuedBefore`,
  );
}

function parseRevoked(value: unknown): Revoked {
  const revoked = object(value, 'auth.jwt.revoked');
  rejectStrayRevocation(revoked, 'auth.jwt.revoked', (key) => key !== 'ids' && key !== 'issuedBefore');
  const { ids = [], issuedBefore } = revoked;
  if (!Array.isArray(ids)) throw new Error('auth.jwt.revoked.ids must be a list');
  const byId = { ids: ids.map((id) => line(id, 'each of auth.jwt.revoked.ids')) };
  if (issuedBefore === undefined) return byId;
  if (typeof issuedBefore === 'string' && isUnambiguousTime(issuedBefore)) return { ...byId, issuedBefore };
  throw new Error(
    `auth.jwt.revoked.issuedBefore must be an RFC 3339 timestamp of an existing day and with a time zone, such as 2026-12-24T18:00:00Z, not ${JSON.stringify(issuedBefore)}`,
  );
}

const TIME_ZONE = /(?<=:\d\d(\.\d+)?) ?(Z|(UTC|GMT)?[+-]\d\d(:?\d\d)?|UTC|GMT)$/i;

/** `Date.parse` would guess that 01/02/2026 is in January, use the host's time zone, and move February 30 to March. */
function isUnambiguousTime(text: string): boolean {
  const isDate = /^\d{4}-\d\d-\d\d$/.test(text);
  const hasYear = /^(?!\d\d?[./-]).*\d{4}/.test(text);
  if (!hasYear || !(isDate || TIME_ZONE.test(text)) || Number.isNaN(Date.parse(text))) return false;
  const [, day] = /^\d{4}.\d\d?.(\d\d?)/.exec(text) ?? /\b(\d\d?)\b/.exec(text) ?? [];
  return new Date(text.replace(TIME_ZONE, 'Z')).getUTCDate() === Number(day);
}

function parseJwks(value: unknown): JSONWebKeySet {
  const parsed: unknown = typeof value === 'string' ? JSON.parse(value) : value;
  const { keys } = object(parsed, 'auth.jwt.jwks');
  if (!Array.isArray(keys) || keys.length === 0) throw new Error('auth.jwt.jwks must have a non-empty list "keys"');
  return { keys };
}

function object(value: unknown, name: string): Record<string, unknown> {
  if (typeof value === 'object' && value !== null && !Array.isArray(value)) return value as Record<string, unknown>;
  throw new Error(`${name} must be an object`);
}

function text(value: unknown, name: string): string {
  if (typeof value === 'string' && value !== '') return value;
  throw new Error(`${name} must be a non-empty string`);
}

/** A YAML block scalar ends in a line break, which is not part of the value that the user meant. */
function line(value: unknown, name: string): string {
  return text(typeof value === 'string' ? value.replace(/[\r\n]+$/, '') : value, name);
}
