import { ServiceError } from '@sluice/http-client';

/** An HMAC key with its secret, or an Ed25519 key with its private key in PEM format. */
export type ApiKeyCredentials =
  { readonly id: string; readonly secret: string } | { readonly id: string; readonly privateKey: string };

/** Returns the headers that authenticate a request that is sent now. */
export type Signer = (method: string, path: string, body?: string) => Promise<Record<string, string>>;

const utf8 = new TextEncoder();

export async function createSigner(credentials: ApiKeyCredentials, recvWindowMs: number | undefined): Promise<Signer> {
  const key = await importKey(credentials).catch(() => {
    const message = 'The apiKey option needs a secret, or a privateKey with an unencrypted Ed25519 key in PEM format.';
    throw new ServiceError('SLUICE_INVALID_OPTION', 0, message);
  });
  const { name } = key.algorithm;
  return async (method, path, body = '') => {
    const timestamp = String(Date.now());
    const validity = recvWindowMs === undefined ? timestamp : `${timestamp} ${recvWindowMs}`;
    const payload = utf8.encode([validity, method, path, body].join('\n'));
    const bytes = new Uint8Array(await crypto.subtle.sign(name, key, payload));
    return {
      'sluice-api-key': credentials.id,
      'sluice-timestamp': timestamp,
      'sluice-signature': name === 'HMAC' ? hexOf(bytes) : btoa(String.fromCharCode(...bytes)),
      ...(recvWindowMs !== undefined && { 'sluice-recv-window': String(recvWindowMs) }),
    };
  };
}

async function importKey(credentials: ApiKeyCredentials) {
  if (!('privateKey' in credentials)) {
    const algorithm = { name: 'HMAC', hash: 'SHA-256' };
    return crypto.subtle.importKey('raw', utf8.encode(credentials.secret), algorithm, false, ['sign']);
  }
  const der = atob(credentials.privateKey.replaceAll(/-----(BEGIN|END) PRIVATE KEY-----/g, ''));
  const bytes = Uint8Array.from(der, (character) => character.charCodeAt(0));
  return crypto.subtle.importKey('pkcs8', bytes, 'Ed25519', false, ['sign']);
}

function hexOf(bytes: Uint8Array): string {
  return Array.from(bytes, (byte) => byte.toString(16).padStart(2, '0')).join('');
}
