import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createRegistry } from '@sluice/runtime/telemetry';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { createAuthority, issueCertificate } from '../../../test-harness/servers/certificate-authority.ts';
import { addAuthOptions, authFromOptions, createCommand } from '../flags.ts';
import { type Caller, createTokenVerifier } from './auth.ts';
import { type AuthConfig, parseAuthConfig } from './auth-config.ts';

const folder = mkdtempSync(join(tmpdir(), 'sluice-issuer-ca-'));
const root = createAuthority(folder, 'root');
const intermediate = createAuthority(folder, 'intermediate', root);
const unrelated = createAuthority(folder, 'unrelated');
const { cert, key } = issueCertificate(folder, 'issuer', intermediate);
const { publicKey, privateKey } = await generateKeyPair('EdDSA');
const jwks = { keys: [await exportJWK(publicKey)] };
const server = createServer({ cert: cert + intermediate.cert, key }, ({ url }, response) => {
  response.end(JSON.stringify(url === '/keys' ? jwks : { issuer, jwks_uri: `${issuer}/keys` }));
});
await once(server.listen(0, '127.0.0.1'), 'listening');
const issuer: string = `https://localhost:${(server.address() as AddressInfo).port}`;
const audience = 'numbers';

afterAll(() => {
  server.close().closeAllConnections();
  rmSync(folder, { recursive: true });
});

const fromSettings = (fields: object): AuthConfig => parseAuthConfig({ jwt: { issuer, audience, ...fields } });

function fromFlags(...flags: string[]): AuthConfig | undefined {
  return authFromOptions(
    addAuthOptions(createCommand('test', '', '1'))
      .parse(flags, { from: 'user' })
      .opts(),
  );
}

async function verifyToken(config: AuthConfig | undefined): Promise<Caller> {
  if (config === undefined) throw new Error('authentication is not configured');
  const verifier = createTokenVerifier({ config: config.jwt, registry: createRegistry() });
  onTestFinished(() => verifier.close());
  const token = new SignJWT({ iss: issuer, aud: audience, sub: 'alice' }).setExpirationTime('10m');
  return verifier.verify(`Bearer ${await token.setProtectedHeader({ alg: 'EdDSA' }).sign(privateKey)}`);
}

test.for<[string, () => AuthConfig | undefined]>([
  ['discovery', () => fromSettings({ ca: root.cert })],
  ['jwksURL', () => fromSettings({ ca: root.cert, jwksURL: `${issuer}/keys` })],
  ['a bundle of an old and a new CA', () => fromSettings({ ca: unrelated.cert + root.cert })],
  ['only the intermediate CA', () => fromSettings({ ca: intermediate.cert })],
  ['--auth-ca', () => fromFlags('--auth-issuer', issuer, '--auth-audience', audience, '--auth-ca', root.certFile)],
])('an issuer with a private CA is trusted through %s', async ([, config]) => {
  expect(await verifyToken(config())).toMatchObject({ subject: 'alice' });
});

test.for([
  ['no CA', {}],
  ['another CA', { ca: unrelated.cert }],
] as const)('with %s, the issuer is not trusted and the cause names the field', async ([, fields]) => {
  await expect(verifyToken(fromSettings(fields))).rejects.toMatchObject({
    code: 'SLUICE_KEYS_UNAVAILABLE',
    cause: { message: expect.stringContaining('auth.jwt.ca or --auth-ca') },
  });
});

test.for<[string, object, string]>([
  ['is not PEM', { ca: 'text' }, 'must be one or more PEM-encoded certificates'],
  ['is truncated', { ca: root.cert + unrelated.cert.slice(0, 200) }, 'must be one or more PEM-encoded certificates'],
  ['includes a private key', { ca: root.cert + root.key }, 'without a private key'],
  ['comes with inline keys', { ca: root.cert, jwks }, 'cannot be used with auth.jwt.jwks'],
  ['comes with an http URL', { ca: root.cert, jwksURL: 'http://issuer.auth.svc/jwks' }, 'requires an https URL'],
  ['comes with the cluster issuer', { ca: root.cert, issuer: 'https://kubernetes.default.svc' }, 'CA of the cluster'],
])('a ca that %s is rejected', ([, fields, message]) => {
  expect(() => fromSettings(fields)).toThrow(message);
});

test('--auth-ca needs a readable file and the other flags', () => {
  const flags = ['--auth-issuer', issuer, '--auth-audience', audience];
  expect(() => fromFlags(...flags, '--auth-ca', join(folder, 'missing'))).toThrow('cannot be read (ENOENT)');
  expect(() => fromFlags('--auth-ca', root.certFile)).toThrow('--auth-issuer and --auth-audience');
});
