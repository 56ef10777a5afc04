import { randomBytes } from 'node:crypto';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { Clock } from '@sluice/runtime/clock';
import { createRegistry } from '@sluice/runtime/telemetry';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { afterEach, beforeAll, describe, expect, it } from 'vitest';
import { cases } from '../../../test-harness/tier.ts';
import { createTokenVerifier, MAX_TOKEN_LENGTH, type TokenVerifier } from './auth.ts';
import { checkJwksUrl, parseAuthConfig, type Revoked } from './auth-config.ts';

const issuer = 'https://issuer.example';
const audience = 'numbers';
const start = Date.UTC(2026, 0, 1);

/** A clock that only the test advances. Its timers never fire. */
class StillClock implements Clock {
  ms = start;
  now = (): number => this.ms;
  monotonic = (): number => this.ms;
  setTimer = (): (() => void) => () => undefined;
}

type Pair = Awaited<ReturnType<typeof generateKeyPair>>;
let first: Pair;
let second: Pair;

async function jwks(...pairs: [string, Pair][]): Promise<string> {
  const keys = pairs.map(async ([kid, pair]) => ({ ...(await exportJWK(pair.publicKey)), kid, alg: 'EdDSA' }));
  return JSON.stringify({ keys: await Promise.all(keys) });
}

interface Claims {
  /** The key ID in the token header. If it is explicitly undefined, the header has no `kid`. */
  kid?: string | undefined;
  pair?: Pair;
  iss?: string;
  aud?: string | string[];
  /** The `scope` and `scp` claims. */
  scopes?: object;
  more?: object;
  sub?: string | undefined;
  exp?: number | undefined;
  nbf?: number;
}

async function bearer(claims: Claims = {}): Promise<string> {
  const { pair = first, iss = issuer, aud = audience, scopes = { scope: 'read write' } } = claims;
  const kid = 'kid' in claims ? claims.kid : '1';
  const payload = {
    iss,
    aud,
    ...scopes,
    ...claims.more,
    ...('sub' in claims ? claims.sub !== undefined && { sub: claims.sub } : { sub: 'alice' }),
    ...('exp' in claims ? claims.exp !== undefined && { exp: claims.exp } : { exp: start / 1000 + 60 }),
    ...(claims.nbf !== undefined && { nbf: claims.nbf }),
  };
  return `Bearer ${await new SignJWT(payload).setProtectedHeader({ alg: 'EdDSA', ...(kid !== undefined && { kid }) }).sign(pair.privateKey)}`;
}

beforeAll(async () => {
  first = await generateKeyPair('EdDSA', { extractable: true });
  second = await generateKeyPair('EdDSA', { extractable: true });
});

describe('a verifier with inline keys', () => {
  const clock = new StillClock();
  async function verifier(revoked: Revoked = {}): Promise<TokenVerifier> {
    const { keys } = JSON.parse(await jwks(['1', first])) as { keys: [] };
    return createTokenVerifier({
      config: { issuer, audience, jwks: { keys }, revoked },
      registry: createRegistry(),
      clock,
    });
  }

  it('accepts a valid token and returns its subject and scopes, cached or not', async () => {
    const auth = await verifier();
    const token = await bearer();
    for (let use = 0; use < 2; use += 1) {
      const caller = await auth.verify(token);
      expect(caller).toEqual({ subject: 'alice', scopes: new Set(['read', 'write']) });
    }
  });

  it('rejects tokens that were revoked, by id or by age, and no others', async () => {
    const auth = await verifier({ ids: ['stolen'], issuedBefore: new Date(start).toISOString() });
    const iat = start / 1000;
    for (const more of [{ iat, jti: 'stolen' }, { iat: iat - 1 }, {}]) {
      const token = await bearer({ more });
      await expect(auth.verify(token)).rejects.toMatchObject({ status: 401, message: 'The token was revoked.' });
      expect(auth.known(token)).toBeUndefined();
    }
    for (const more of [{ iat }, { iat, jti: 'other' }]) {
      expect(await auth.verify(await bearer({ more }))).toMatchObject({ subject: 'alice' });
    }
  });

  it('revokes a Microsoft Entra token by its uti claim', async () => {
    const auth = await verifier({ ids: ['AbCdEf-stolen'] });
    const revoked = await bearer({ more: { uti: 'AbCdEf-stolen' } });
    await expect(auth.verify(revoked)).rejects.toMatchObject({ status: 401, message: 'The token was revoked.' });
    expect(await auth.verify(await bearer({ more: { uti: 'other' } }))).toMatchObject({ subject: 'alice' });
  });

  it('names the size limit when a token exceeds it', async () => {
    const { verify } = await verifier();
    await expect(verify(`Bearer ${'x'.repeat(MAX_TOKEN_LENGTH)}`)).rejects.toThrow('could not be verified');
    await expect(verify(`Bearer ${'x'.repeat(MAX_TOKEN_LENGTH + 1)}`)).rejects.toThrow('longer than 14336 characters');
  });

  it('rejects randomly altered tokens and still accepts the valid one', async () => {
    const auth = await verifier();
    const good = await bearer();
    const caller = await auth.verify(good);
    const parts = good.slice('Bearer '.length).split('.');
    const answers = new Set<unknown>();
    for (let index = 0; index < cases(10_000); index++) {
      const token = parts.with(index % 3, randomBytes(index % 100).toString('base64url')).join('.');
      answers.add(await auth.verify(`Bearer ${token}`).catch(({ status }: { status: number }) => status));
    }
    expect([...answers]).toEqual([401]);
    expect(auth.known(good)).toBe(caller);
  });

  it('caches a token once, however the client formats the header', async () => {
    const auth = await verifier();
    const usual = await bearer();
    const other = usual.replace('Bearer ', 'bearer   ');
    expect(auth.known(usual)).toBeUndefined();
    const caller = await auth.verify(other);
    expect([auth.known(usual), auth.known(other)]).toEqual([caller, undefined]);
    expect(await auth.verify(other)).toBe(caller);
  });

  it.each<[string, Claims, string]>([
    ['another issuer', { iss: 'https://other.example' }, '"iss"'],
    ['another audience', { aud: 'orders' }, '"aud"'],
    ['no subject', { sub: undefined }, '"sub"'],
    ['an empty subject', { sub: '' }, '"sub"'],
    ['no expiry', { exp: undefined }, '"exp"'],
    ['an expiry in the past', { exp: start / 1000 - 6 }, 'expired'],
    ['a start in the future', { nbf: start / 1000 + 60 }, '"nbf"'],
    ['an unknown key', { kid: '2' }, 'could not be verified'],
    ['other audiences', { aud: ['orders', 'trades'] }, '"aud"'],
    ['a subject that is no text', { sub: 7 as unknown as string }, '"sub"'],
  ])('rejects %s', async (_name, claims, part) => {
    const auth = await verifier();
    await expect(bearer(claims).then(auth.verify)).rejects.toMatchObject({
      status: 401,
      message: expect.stringContaining(part),
    });
  });

  it.each<[string, Claims]>([
    ['one of several audiences', { aud: ['orders', audience] }],
    ['a start that the clock of the service has not reached yet, within the skew', { nbf: start / 1000 + 4 }],
    ['an expiry that it has passed, within the skew', { exp: start / 1000 - 4 }],
    ['no key named', { kid: undefined }],
  ])('accepts %s', async (_name, claims) => {
    expect(await (await verifier()).verify(await bearer(claims))).toMatchObject({ subject: 'alice' });
  });

  it.each<[string, object, string[]]>([
    ['scope as text', { scope: 'read  write' }, ['read', 'write']],
    ['scope as a list', { scope: ['read', 'write'] }, ['read', 'write']],
    ['scp as a list', { scp: ['read', 'write'] }, ['read', 'write']],
    ['scp as text', { scp: 'read write' }, ['read', 'write']],
    ['both', { scope: 'read', scp: ['write'] }, ['read', 'write']],
    ['roles', { roles: ['order-book.admin'], scp: 'read' }, ['order-book.admin', 'read']],
    ['a role that contains a space', { roles: ['not order-book.admin', 7] }, ['not order-book.admin']],
    ['neither', {}, []],
    ['a value that is not a string', { scope: { read: true }, scp: [7, null, 'read'] }, ['read']],
  ])('reads the scopes from %s', async (_name, scopes, expected) => {
    const { scopes: found } = await (await verifier()).verify(await bearer({ scopes }));
    expect([...found].sort()).toEqual(expected);
  });

  it('tries a limited number of matching keys for a token without a key ID', async () => {
    const several = async (count: number, last: [string, Pair]) => {
      const others = await Promise.all(Array.from({ length: count }, () => generateKeyPair('EdDSA')));
      const pairs = others.map((pair, index): [string, Pair] => [`other-${index}`, pair]);
      const { keys } = JSON.parse(await jwks(...pairs, last)) as { keys: [] };
      return createTokenVerifier({ config: { issuer, audience, jwks: { keys } }, registry: createRegistry(), clock });
    };
    const token = await bearer({ kid: undefined });
    await expect((await several(1, ['1', first])).verify(token)).resolves.toMatchObject({ subject: 'alice' });
    await expect((await several(15, ['1', first])).verify(token)).resolves.toMatchObject({ subject: 'alice' });
    await expect((await several(3, ['2', second])).verify(token)).rejects.toMatchObject({ status: 401 });
    await expect((await several(16, ['1', first])).verify(token)).rejects.toMatchObject({ status: 401 });
  });

  it.each(['EdDSA', 'Ed25519', 'ES256', 'ES384', 'ES512', 'RS256', 'PS512'])('verifies %s', async (alg) => {
    const { privateKey, publicKey } = await generateKeyPair(alg, { extractable: true });
    const keys = [await exportJWK(publicKey)];
    const { verify } = createTokenVerifier({
      config: { issuer, audience, jwks: { keys } },
      registry: createRegistry(),
      clock,
    });
    const claims = { iss: issuer, aud: audience, sub: 'alice', exp: start / 1000 + 60 };
    const token = await new SignJWT(claims).setProtectedHeader({ alg }).sign(privateKey);
    expect(await verify(`Bearer ${token}`)).toMatchObject({ subject: 'alice' });
  });

  it('skips keys of other types or uses, and malformed keys', async () => {
    const good = (JSON.parse(await jwks(['1', first])) as { keys: object[] }).keys;
    const others = [
      { kty: 'oct', kid: '1', k: 'AAAA' },
      { kty: 'EC', kid: '1', crv: 'P-256', x: 'AAAA', y: 'AAAA' },
      { kty: 'OKP', kid: 'enc', crv: 'Ed25519', x: 'AAAA', use: 'enc' },
      { kty: 'OKP', kid: 'broken', crv: 'Ed25519', x: 'AAAA', alg: 'EdDSA' },
      { kty: 'LWE', kid: 'later' },
    ];
    const keys = [...others, ...good] as [];
    const { verify } = createTokenVerifier({
      config: { issuer, audience, jwks: { keys } },
      registry: createRegistry(),
      clock,
    });
    expect(await verify(await bearer())).toMatchObject({ subject: 'alice' });
    expect(await verify(await bearer({ kid: undefined }))).toMatchObject({ subject: 'alice' });
    await expect(verify(await bearer({ kid: 'broken' }))).rejects.toMatchObject({ status: 401 });
  });

  it('rejects a token signed by another key, unsigned, or by a shared secret', async () => {
    const auth = await verifier();
    const forged = await bearer({ pair: second });
    const [, payload] = (await bearer()).split('.');
    const none = Buffer.from('{"alg":"none","kid":"1"}').toString('base64url');
    const secret = new TextEncoder().encode(JSON.stringify(await exportJWK(first.publicKey)));
    const claims = { iss: issuer, aud: audience, sub: 'alice', exp: start / 1000 + 60 };
    const hmac = await new SignJWT(claims).setProtectedHeader({ alg: 'HS256', kid: '1' }).sign(secret);
    for (const token of [forged, `Bearer ${none}.${payload}.`, `Bearer ${hmac}`]) {
      await expect(auth.verify(token)).rejects.toMatchObject({ status: 401 });
    }
  });

  it.each([undefined, '', 'Basic YTpi', 'Bearer', 'Bearer a b', `Bearer ${'x'.repeat(9000)}`])(
    'rejects the header %s',
    async (header) => {
      await expect((await verifier()).verify(header)).rejects.toMatchObject({ status: 401 });
    },
  );

  it('does not let a cached token outlive its expiry', async () => {
    const auth = await verifier();
    const token = await bearer();
    await auth.verify(token);
    clock.ms += 66_000;
    await expect(auth.verify(token)).rejects.toThrow('expired');
    clock.ms = start;
  });

  it('never uses the cache entry of a token that differs only in the signature', async () => {
    const auth = await verifier();
    const token = await bearer();
    await auth.verify(token);
    const last = token.slice(-12, -11) === 'A' ? 'B' : 'A';
    await expect(auth.verify(token.slice(0, -12) + last + token.slice(-11))).rejects.toMatchObject({ status: 401 });
  });
});

describe('a verifier with keys by URL', () => {
  const clock = new StillClock();
  let keys = '';
  let up = true;
  let reads = 0;
  /** The issuer waits for this promise before it responds. */
  let gate = Promise.resolve();
  const server = createServer(async (_request, response) => {
    reads += 1;
    const answer = keys;
    await gate;
    if (up) response.end(answer);
    else response.writeHead(404, { 'content-type': 'text/html' }).end('<html>Not found</html>');
  });
  let auth: TokenVerifier | undefined;

  async function verifier(): Promise<TokenVerifier> {
    if (!server.listening) await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    const jwksURL = `http://127.0.0.1:${(server.address() as AddressInfo).port}/jwks`;
    auth = createTokenVerifier({ config: { issuer, audience, jwksURL }, registry: createRegistry(), clock });
    reads = 0;
    return auth;
  }

  afterEach(() => {
    auth?.close();
    server.close();
    server.closeAllConnections();
    clock.ms = start;
    up = true;
    gate = Promise.resolve();
  });

  it('fetches the keys once for many tokens, and responds with 503 when they cannot be fetched', async () => {
    up = false;
    const { verify } = await verifier();
    const token = await bearer();
    await expect(verify(token)).rejects.toMatchObject({ status: 503, code: 'SLUICE_KEYS_UNAVAILABLE' });
    keys = await jwks(['1', first]);
    up = true;
    clock.ms += 1_001;
    await verify(token);
    await Promise.all(Array.from({ length: 5 }, async (_, i) => verify(await bearer({ sub: `caller-${i}` }))));
    expect(reads).toBe(2);
  });

  it('follows a key rotation, keeps the last good set in an outage, and reports when it cannot verify a token', async () => {
    keys = await jwks(['1', first]);
    const { verify } = await verifier();
    const old = await bearer();
    await verify(old);
    clock.ms += 31_000;
    keys = await jwks(['2', second]);
    await verify(await bearer({ kid: '2', pair: second }));
    // Once a key is removed, its tokens are rejected even if they are cached and have not expired.
    await expect(verify(old)).rejects.toMatchObject({ status: 401 });
    up = false;
    clock.ms += 31_000;
    const exp = start / 1000 + 600;
    await expect(verify(await bearer({ kid: 'guess', pair: second, exp }))).rejects.toMatchObject({ status: 503 });
    await verify(await bearer({ kid: '2', pair: second, exp }));
  });

  it('fetches the keys immediately for a token signed with a key newer than the last fetch', async () => {
    keys = await jwks(['1', first]);
    const { verify } = await verifier();
    await verify(await bearer());
    keys = await jwks(['1', first], ['2', second]);
    const young = await bearer({ kid: '2', pair: second });
    const unnamed = await bearer({ kid: undefined, pair: second });
    const callers = await Promise.all([verify(young), verify(unnamed), verify(young)]);
    expect(callers.map(({ subject }) => subject)).toEqual(['alice', 'alice', 'alice']);
    expect(reads).toBe(2);
  });

  it('fetches again for a token that arrived during a fetch', async () => {
    keys = await jwks(['1', first]);
    const { verify } = await verifier();
    await verify(await bearer());
    let open = (): void => undefined;
    gate = new Promise((resolve) => {
      open = resolve;
    });
    const guess = verify(await bearer({ kid: 'guess', pair: second })).catch((error: unknown) => error);
    await expect.poll(() => reads).toBe(2);
    keys = await jwks(['1', first], ['2', second]);
    const young = verify(await bearer({ kid: '2', pair: second }));
    open();
    expect(await guess).toMatchObject({ status: 401 });
    expect(await young).toMatchObject({ subject: 'alice' });
    expect(reads).toBe(3);
  });

  it('rate-limits fetches for unknown keys; a token that may be valid gets 503, never 401', async () => {
    keys = await jwks(['1', first]);
    const { verify } = await verifier();
    await verify(await bearer());
    const answers: unknown[] = [];
    for (let i = 0; i < 20; i += 1) {
      const guess = await bearer({ kid: `guess-${i}`, pair: second });
      await verify(guess).catch(({ status }: { status: number }) => answers.push(status));
    }
    expect(answers).toEqual([...Array(4).fill(401), ...Array(16).fill(503)]);
    expect(reads).toBe(5);
    keys = await jwks(['1', first], ['2', second]);
    const young = await bearer({ kid: '2', pair: second });
    await expect(verify(young)).rejects.toMatchObject({ code: 'SLUICE_KEYS_UNAVAILABLE', retryAfterSeconds: 10 });
    clock.ms += 10_000;
    await verify(young);
    // A token with a known `kid` and a bad signature does not trigger another fetch.
    await expect(verify(await bearer({ kid: '1', pair: second }))).rejects.toMatchObject({ status: 401 });
    expect(reads).toBe(6);
  });

  it.each<[string, () => string | Promise<string>]>([
    ['a page', () => '<html>Moved</html>'],
    ['null', () => 'null'],
    ['no keys', () => '{"keys":[]}'],
    [
      'keys that sign nothing',
      () => '{"keys":[{"kty":"oct","k":"AAAA"},{"kty":"RSA","use":"enc","n":"AQAB","e":"AQAB"}]}',
    ],
    ['more than 256 KiB', async () => `${await jwks(['2', second])}${' '.repeat(256 * 1024)}`],
  ])('keeps its keys when the issuer responds with %s', async (_name, answer) => {
    keys = await jwks(['1', first]);
    const { verify } = await verifier();
    await verify(await bearer());
    keys = await answer();
    const young = await bearer({ kid: '2', pair: second });
    await expect(verify(young)).rejects.toMatchObject({ status: 503, retryAfterSeconds: 2 });
    await verify(await bearer({ sub: 'bob' }));
    expect(reads).toBe(2);
  });
});

describe('the authentication configuration', () => {
  it('accepts a key URL over https, or over http only inside the cluster', () => {
    for (const url of ['https://issuer.example/jwks', 'http://issuer.demo.svc/jwks', 'http://127.0.0.1:1/jwks']) {
      expect(checkJwksUrl(url)).toBe(url);
    }
    for (const url of ['http://issuer.example/jwks', 'ftp://a.svc/jwks', 'jwks', 'http://a.svc.example/jwks']) {
      expect(() => checkJwksUrl(url)).toThrow('auth.jwt.jwksURL');
    }
  });

  it.each([
    [{ jwt: { issuer, audience, revoke: { ids: ['a'] } } }, 'auth.jwt.revoke is an unknown field'],
    [{ jwt: { issuer, audience, ids: ['a'] } }, 'auth.jwt.ids is an unknown field'],
    [{ jwt: { issuer, audience, revoked: { id: ['a'] } } }, 'auth.jwt.revoked.id is an unknown field'],
    [{ jwt: { issuer, audience, revoked: { subjects: ['a'] } } }, 'auth.jwt.revoked.subjects is an unknown field'],
    [{ jwt: { issuer, audience }, revoked: { ids: ['a'] } }, 'auth.revoked is an unknown field'],
  ])('refuses a revocation that it would ignore (%#)', (auth, message) => {
    expect(() => parseAuthConfig(auth)).toThrow(message);
  });

  it('names the invalid field', () => {
    expect(() => parseAuthConfig({})).toThrow('auth.jwt is required');
    expect(() => parseAuthConfig({ jwt: { issuer } })).toThrow('auth.jwt.audience');
    expect(() => parseAuthConfig({ jwt: { issuer, audience, jwks: { keys: [] } } })).toThrow('auth.jwt.jwks');
    expect(() => parseAuthConfig({ jwt: { issuer: 'shop', audience } })).toThrow('auth.jwt.issuer must be an https');
    const revoking = (revoked: object) => parseAuthConfig({ jwt: { issuer, audience, revoked } }).jwt.revoked;
    expect(() => revoking({ issuedBefore: 'noon' })).toThrow('auth.jwt.revoked.issuedBefore');
    expect(() => revoking({ issuedBefore: '01/02/2026' })).toThrow('RFC 3339');
    expect(() => revoking({ issuedBefore: 'Jan 2' })).toThrow('RFC 3339');
    expect(() => revoking({ ids: [7] })).toThrow('auth.jwt.revoked.ids');
    const revoked = { ids: ['a'], issuedBefore: '2026-01-01T00:00:00Z' };
    expect(revoking(revoked)).toEqual(revoked);
    const config = { issuer, audience, jwksURL: 'https://issuer.example/jwks' };
    expect(parseAuthConfig({ jwt: config })).toEqual({ jwt: config });
  });
});
