import { type Cluster, connectInCluster } from '@sluice/runtime/kube';
import { checkJwksUrl } from './auth-config.ts';

/** Resolves to the JSON Web Key Set that an issuer has now, as text. Rejects when it does not say. */
export type ReadKeys = () => Promise<string>;

const TIMEOUT_MS = 5_000;
const LONGEST_DOCUMENT = 256 * 1024;
/** What the API server calls itself in tokens of ServiceAccounts, unless it was given a public name. */
const THIS_CLUSTER = /^https:\/\/kubernetes\.default\.svc(\.cluster\.local)?$/;

/** Where the keys are read: at `jwksURL`, or else where the issuer says that they are. */
export function keysOf({ issuer, jwksURL }: { readonly issuer: string; readonly jwksURL?: string }): ReadKeys {
  if (jwksURL !== undefined) return () => fetchDocument(jwksURL);
  if (THIS_CLUSTER.test(issuer)) return async () => readClusterKeys(connectInCluster());
  return async () => fetchDocument(await discover(issuer));
}

/** The API server shows its keys to ServiceAccounts only. The token of this pod goes there, and to no address that a document names. */
async function readClusterKeys({ transport, close }: Cluster): Promise<string> {
  try {
    const request = { method: 'GET', path: '/openid/v1/jwks', accept: '*/*', timeoutMs: TIMEOUT_MS } as const;
    return JSON.stringify(await transport.request(request));
  } finally {
    close();
  }
}

/** OpenID Connect Discovery 1.0, section 4. A document that names another issuer must not be used (4.3). */
async function discover(issuer: string): Promise<string> {
  const url = `${issuer.replace(/\/$/, '')}/.well-known/openid-configuration`;
  const found = JSON.parse(await fetchDocument(url)) as Record<string, unknown> | null;
  if (found?.issuer !== issuer) throw new Error(`${url} describes another issuer`);
  return checkJwksUrl(String(found.jwks_uri), `jwks_uri of ${url}`);
}

async function fetchDocument(url: string): Promise<string> {
  const response = await fetch(url, { signal: AbortSignal.timeout(TIMEOUT_MS), redirect: 'error' });
  if (!response.ok) throw new Error(`${url} answered ${response.status}`);
  const chunks: Uint8Array[] = [];
  let length = 0;
  for await (const chunk of response.body ?? []) {
    length += chunk.length;
    if (length > LONGEST_DOCUMENT) throw new Error(`${url} answered more than ${LONGEST_DOCUMENT} bytes`);
    chunks.push(chunk);
  }
  return Buffer.concat(chunks).toString('utf8');
}
