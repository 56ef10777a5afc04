import { JWT, OAuth2Client } from 'google-auth-library';
import type { GcsCredentials } from './credentials.ts';
import { createAgent } from './proxy.ts';

interface Token {
  readonly access_token: string;
  readonly expiry_date: number;
}

const SCOPE = 'https://www.googleapis.com/auth/devstorage.read_write';
const TOKEN_TIMEOUT_MS = 10_000;

/** Returns a client that caches an access token, and renews it before it expires. */
export function authClientOf(credentials: GcsCredentials): OAuth2Client {
  const client = new OAuth2Client();
  if ('accessToken' in credentials) client.setCredentials({ access_token: credentials.accessToken });
  else if ('metadataHost' in credentials) client.refreshHandler = () => workloadToken(credentials.metadataHost);
  else client.refreshHandler = () => keyToken(credentials.email, credentials.privateKey, credentials.tokenUrl);
  return client;
}

async function keyToken(email: string, key: string, tokenUrl: string): Promise<Token> {
  const transporterOptions = { timeout: TOKEN_TIMEOUT_MS, agent: createAgent(tokenUrl) };
  const client = new JWT({ email, key, scopes: SCOPE, transporterOptions });
  // This library has no option for the token_uri of a key. The client sends no other request.
  client.transporter.interceptors.request.add({
    resolved: async (request) => Object.assign(request, { url: new URL(tokenUrl) }),
  });
  const { access_token, expiry_date } = await client.authorize();
  if (!access_token || !expiry_date) throw new Error(`${tokenUrl} returned no access token`);
  return { access_token, expiry_date };
}

/**
 * Gets the token of the pod's ServiceAccount. On a node without Workload Identity, the same address is the metadata
 * server of the VM, which would return the token of the node. The library's Compute client cannot tell them apart.
 */
async function workloadToken(host: string): Promise<Token> {
  const get = async (path: string): Promise<{ server: string | null; body: string }> => {
    const response = await fetch(`http://${host}/${path}`, {
      headers: { 'Metadata-Flavor': 'Google' },
      redirect: 'error',
      signal: AbortSignal.timeout(TOKEN_TIMEOUT_MS),
    }).catch((error: Error) => {
      throw new Error(`cannot reach the metadata server ${host}: ${((error.cause as Error) ?? error).message}`);
    });
    const body = await response.text();
    if (!response.ok) throw new Error(`the metadata server ${host} returned ${response.status}: ${body}`);
    return { server: response.headers.get('server'), body };
  };
  // The root is checked, because some versions of GKE omit the header from the token response.
  if ((await get('')).server !== 'GKE Metadata Server')
    throw new Error(`${host} is not the GKE metadata server, so Workload Identity is not enabled on this node`);
  const { body } = await get('computeMetadata/v1/instance/service-accounts/default/token');
  const { access_token, expires_in } = JSON.parse(body) as { access_token: string; expires_in: number };
  return { access_token, expiry_date: Date.now() + expires_in * 1_000 };
}
