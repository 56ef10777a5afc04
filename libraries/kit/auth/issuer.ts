import { type Cluster, connectInCluster } from '@sluice/runtime/kube';
import { createHttpClient } from '../http/client.ts';
import { checkJwksUrl, THIS_CLUSTER_IN_ANY_DOMAIN } from './auth-config.ts';

/** Resolves to the text of the issuer's current JSON Web Key Set. Rejects if it cannot be fetched. */
export type ReadKeys = () => Promise<string>;

const TIMEOUT_MS = 5_000;
const MAX_DOCUMENT_BYTES = 256 * 1024;
const HEADERS = { accept: 'application/json, */*', 'user-agent': 'sluice' } as const;
/** OpenSSL error codes for a certificate that does not chain to a trusted CA. */
const UNTRUSTED = /SELF_SIGNED|UNABLE_TO_(GET_ISSUER|VERIFY_LEAF)|CERT_SIGNATURE_FAILURE/;

export interface IssuerConfig {
  readonly issuer: string;
  readonly jwksURL?: string;
  /** PEM-encoded CA certificates that replace the system trust store for discovery and for the key set. */
  readonly ca?: string;
}

/** Reads the keys from `jwksURL` if it is set, and otherwise from the URL that the issuer advertises. */
export function keysOf({ issuer, jwksURL, ca }: IssuerConfig): ReadKeys {
  if (jwksURL !== undefined) return () => fetchDocument(jwksURL, ca);
  // With `ca`, the user has chosen discovery for an issuer in a custom cluster domain.
  if (ca === undefined && THIS_CLUSTER_IN_ANY_DOMAIN.test(issuer))
    return async () => readClusterKeys(connectInCluster());
  return async () => fetchDocument(await discover(issuer, ca), ca);
}

/**
 * Fetches the keys from the API server, which serves them only to ServiceAccounts. Discovery is skipped so that the
 * pod's token is never sent to a URL taken from a discovery document.
 */
async function readClusterKeys({ transport, close }: Cluster): Promise<string> {
  try {
    const request = { method: 'GET', path: '/openid/v1/jwks', accept: '*/*', timeoutMs: TIMEOUT_MS } as const;
    return JSON.stringify(await transport.request(request));
  } finally {
    close();
  }
}

/**
 * Resolves to the issuer's JWKS URL, using OpenID Connect Discovery 1.0, section 4. A discovery document that names
 * another issuer must not be used (section 4.3).
 */
async function discover(issuer: string, ca: string | undefined): Promise<string> {
  const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const found = JSON.parse(await fetchDocument(url, ca)) as Record<string, unknown> | null;
  if (found?.issuer !== issuer)
    throw new Error(`the discovery document at ${url} names an issuer other than ${issuer}`);
  return checkJwksUrl(String(found.jwks_uri), `jwks_uri of ${url}`);
}

async function fetchDocument(url: string, ca: string | undefined): Promise<string> {
  const { origin, pathname, search } = new URL(url);
  // As in Kubernetes, an intermediate CA is trusted without its root.
  const connect = ca === undefined ? {} : { ca, allowPartialTrustChain: true };
  const send = createHttpClient({ timeoutMs: TIMEOUT_MS, maxResponseBytes: MAX_DOCUMENT_BYTES, connect });
  try {
    const { status, text } = await send({ origin, path: pathname + search, headers: HEADERS });
    if (status >= 300) throw new Error(`the response has status ${status}`);
    return text;
  } catch (error) {
    const { code = '', message } = error as NodeJS.ErrnoException;
    const remedy = UNTRUSTED.test(code) ? ". Put the issuer's CA certificate in auth.jwt.ca or --auth-ca" : '';
    throw new Error(`Cannot fetch ${url}: ${message || code}${remedy}`, { cause: error });
  }
}
