import { type AuthSettings, FieldError } from '@sluice/contract';
import type { JSONWebKeySet } from 'jose';
import * as Type from 'typebox';
import { checkSchema } from '../config/check-schema.ts';
import { parseConfig } from '../config/parse-config.ts';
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

const text = Type.String({ minLength: 1 });
const jwtSchema = Type.Object({
  issuer: text,
  audience: text,
  jwksURL: Type.Optional(text),
  ca: Type.Optional(text),
  jwks: Type.Optional(Type.Unknown()),
  revoked: Type.Optional(Type.Object({ ids: Type.Optional(Type.Array(text)), issuedBefore: Type.Optional(text) })),
});

/** The `auth` section of a configuration file. Unlike in a cluster, the issuer may be on loopback. */
export const authSchema = Type.Object({
  jwt: Type.Optional(jwtSchema),
  allowAnonymous: Type.Optional(Type.Boolean()),
  allowAnonymousExposure: Type.Optional(Type.Boolean()),
});

/** What an `auth` section specifies: tokens, or consent to anonymous access. */
export type AuthSection = AuthConfig | 'anonymous';

/** Throws a FieldError. */
export function authConfigOf(auth: Type.Static<typeof authSchema>, path = 'auth'): AuthSection {
  if (auth.jwt !== undefined && auth.allowAnonymous)
    throw new FieldError(`${path}.allowAnonymous`, 'cannot be used with jwt');
  if (auth.jwt !== undefined) return jwtConfigOf(auth.jwt, `${path}.jwt`);
  if (auth.allowAnonymous) return 'anonymous';
  throw new FieldError(`${path}.jwt`, 'is required, unless allowAnonymous is true');
}

const settingsSchema = Type.Object({ auth: Type.Object({ jwt: jwtSchema }) });

/** Validates authentication settings from flags or from the operator. Throws a FieldError. */
export function parseAuthConfig(auth: unknown): AuthConfig {
  return jwtConfigOf(checkSchema({ auth }, settingsSchema).auth.jwt, 'auth.jwt');
}

/** Parses a file that has the content of an `auth` section with `jwt`. */
export function parseAuthFile(content: string): AuthConfig {
  const schema = Type.Object({ ...authSchema.properties, jwt: jwtSchema });
  const convert = ({ jwt }: Type.Static<typeof schema>) => jwtConfigOf(jwt, 'jwt');
  return parseConfig(content, { schema, optionalFields: OPTIONAL_AUTH_FIELDS, convert });
}

function jwtConfigOf(jwt: Type.Static<typeof jwtSchema>, path: string): AuthConfig {
  const { ca, jwks, revoked } = jwt;
  const issuer = line(jwt.issuer);
  const common = { issuer, audience: line(jwt.audience), ...(revoked && { revoked: revokedOf(revoked, path) }) };
  const invalidCa = (problem: string) => new FieldError(`${path}.ca`, problem);
  if (jwks !== undefined) {
    if (ca !== undefined) throw invalidCa(`cannot be used with ${path}.jwks: inline keys are not fetched`);
    return { jwt: { ...common, jwks: parseJwks(jwks, `${path}.jwks`) } };
  }
  const jwksURL = jwt.jwksURL && line(jwt.jwksURL);
  const url = jwksURL ? checkJwksUrl(jwksURL, `${path}.jwksURL`) : checkJwksUrl(issuer, `${path}.issuer`);
  const fetched = { ...common, ...(jwksURL && { jwksURL }) };
  if (ca === undefined) return { jwt: fetched };
  if (!jwksURL && THIS_CLUSTER.test(issuer))
    throw invalidCa(`cannot be used with the issuer ${issuer}, which is verified with the CA of the cluster`);
  if (!isCaBundle(ca)) throw invalidCa('must be one or more PEM-encoded certificates, without a private key');
  if (new URL(url).protocol !== 'https:') throw invalidCa(`requires an https URL, not "${url}"`);
  return { jwt: { ...fetched, ca } };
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
  throw new FieldError(name, `must be an https URL, or http to a *.svc host of this cluster, not "${url}"`);
}

function revokedOf({ ids = [], issuedBefore }: Revoked, path: string): Revoked {
  if (issuedBefore === undefined) return { ids: ids.map(line) };
  if (isUnambiguousTime(issuedBefore)) return { ids: ids.map(line), issuedBefore };
  const problem = `must be an RFC 3339 timestamp of an existing day and with a time zone, such as 2026-12-24T18:00:00Z, not "${issuedBefore}"`;
  throw new FieldError(`${path}.revoked.issuedBefore`, problem);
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

/** Accepts a key set as an object or as JSON text. Null members are dropped, because they would make a key unusable. */
function parseJwks(value: unknown, path: string): JSONWebKeySet {
  const json = typeof value === 'string' ? value : JSON.stringify(value);
  const keys: unknown = JSON.parse(json, (_, member) => member ?? undefined)?.keys;
  if (!Array.isArray(keys) || keys.length === 0) throw new FieldError(path, 'must have a non-empty list "keys"');
  return { keys };
}

/** A YAML block scalar ends in a line break, which is not part of the value that the user meant. */
function line(value: string): string {
  return value.replace(/[\r\n]+$/, '');
}
