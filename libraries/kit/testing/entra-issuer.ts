import { generateKeyPairSync, randomBytes, randomUUID, sign } from 'node:crypto';
import type { AuthConfig } from '../auth/auth-config.ts';

const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
const { n = '', e = '' } = publicKey.export({ format: 'jwk' });
const opaque = (bytes: number): string => randomBytes(bytes).toString('base64url');
const kid = opaque(20);
const tenant = randomUUID();

/** Configuration that accepts the tokens of `entraToken`. The keys are inline, so the issuer is never contacted. */
export const entraAuth: AuthConfig = {
  jwt: {
    issuer: `https://login.entra.test/${tenant}/v2.0`,
    audience: randomUUID(),
    jwks: { keys: [{ kty: 'RSA', use: 'sig', kid, n, e }] },
  },
};

/** A token with the shape of a Microsoft Entra ID v2.0 access token, for a member of `groups` groups. Entra ID lists at most 200. */
export function entraToken(groups: number, claims: object = {}): string {
  const now = Math.floor(Date.now() / 1_000);
  const payload = {
    ...{ aud: entraAuth.jwt.audience, iss: entraAuth.jwt.issuer, iat: now, nbf: now, exp: now + 3_600, ver: '2.0' },
    ...{ sub: opaque(32), oid: randomUUID(), tid: tenant, azp: randomUUID(), azpacr: '0', sid: randomUUID() },
    ...{ aio: opaque(180), rh: opaque(60), uti: opaque(16), scp: 'access_as_user' },
    ...{ name: 'Test User', preferred_username: 'test.user@tenant.example' },
    groups: Array.from({ length: groups }, () => randomUUID()),
    ...claims,
  };
  const encode = (part: object): string => Buffer.from(JSON.stringify(part)).toString('base64url');
  const content = `${encode({ typ: 'JWT', alg: 'RS256', kid })}.${encode(payload)}`;
  return `${content}.${sign('sha256', Buffer.from(content), privateKey).toString('base64url')}`;
}
