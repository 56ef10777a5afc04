import { Validator } from '@seriousme/openapi-schema-validator';
import { createLogger, createRegistry } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import { afterEach, beforeEach, describe, expect, it } from 'vitest';
import type { TokenVerifier } from '../auth/auth.ts';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import { createHealth, type Health } from '../health.ts';
import { createService } from './service.ts';

const body = {
  type: 'object',
  properties: { count: { type: 'integer', minimum: 1, maximum: 10 } },
  required: ['count'],
  additionalProperties: false,
};

const query = { type: 'object', properties: body.properties };

/** A verifier that accepts only Alice's token, and that has root's token in its cache. */
const onlyAlice: TokenVerifier = {
  known: (authorization) =>
    authorization === 'Bearer root' ? { subject: 'root', scopes: new Set(['all']) } : undefined,
  verify: async (authorization) => {
    if (authorization !== 'Bearer alice') throw new CodedError(serviceErrors.unauthenticated, 'No.');
    return { subject: 'alice', scopes: new Set() };
  },
  close: () => undefined,
};

describe('a service', () => {
  let app: FastifyInstance;
  let health: Health;
  const registry = createRegistry();

  function build(auth?: TokenVerifier): FastifyInstance {
    registry.clear();
    health = createHealth();
    const log = createLogger('test', 'silent');
    app = createService({ name: 'Test', version: '1.0.0', log, registry, health, limits: { bodyBytes: 100 }, auth });
    app.post('/take', { schema: { summary: 'Take some', body } }, async (request) => request.body);
    app.get('/list', { schema: { summary: 'List some', querystring: query } }, async (request) => request.query);
    app.get('/who', async (request) => ({ subject: request.caller?.subject }));
    app.get('/open', { config: { open: true } }, async () => 'hello');
    app.get('/rule', { config: { scope: 'all' } }, async () => 'ruled');
    app.get('/bug', async () => {
      throw new Error('the password is swordfish');
    });
    app.get('/busy', async () => {
      const definition = { code: 'SLUICE_BUSY', status: 503, title: 'Busy' };
      throw new CodedError(definition, 'Later.', { retryAfterSeconds: 3, members: { holder: 'a' } });
    });
    return app;
  }

  beforeEach(() => void build());
  afterEach(() => app.close());

  it('does not coerce a body and rejects unknown fields, each with a message', async () => {
    for (const [payload, part] of [
      [{ count: '3' }, 'must be integer'],
      [{ count: 3, more: 1 }, 'must NOT have additional properties'],
      [{ count: 11 }, 'must be <= 10'],
      [{}, "must have required property 'count'"],
    ] as const) {
      const answer = await app.inject({ method: 'POST', url: '/take', payload });
      expect(answer.statusCode).toBe(400);
      expect(answer.headers['content-type']).toBe('application/problem+json; charset=utf-8');
      expect(answer.json()).toMatchObject({ code: 'SLUICE_INVALID_REQUEST', status: 400 });
      expect(answer.json().detail).toContain(part);
    }
    expect((await app.inject({ method: 'POST', url: '/take', payload: { count: 3 } })).json()).toEqual({ count: 3 });
  });

  it('rejects a query parameter that is not an integer', async () => {
    expect((await app.inject('/list?count=10')).json()).toEqual({ count: 10 });
    for (const count of ['1.5', 'ten', '', '-']) {
      const answer = await app.inject(`/list?count=${count}`);
      expect([answer.statusCode, answer.json().detail]).toEqual([400, 'query/count must be integer.']);
    }
    expect((await app.inject('/list?count=-1')).json().detail).toBe('query/count must be >= 1.');
  });

  it('returns problem documents for malformed JSON, wrong types, large bodies and unknown paths', async () => {
    const json = { 'content-type': 'application/json' };
    const cases = [
      { payload: '{', headers: json, status: 400, code: 'SLUICE_INVALID_REQUEST' },
      { payload: 'x=1', headers: { 'content-type': 'text/csv' }, status: 415, code: 'SLUICE_UNSUPPORTED_MEDIA_TYPE' },
      { payload: `"${'x'.repeat(200)}"`, headers: json, status: 413, code: 'SLUICE_BODY_TOO_LARGE' },
    ];
    for (const { payload, headers, status, code } of cases) {
      const answer = await app.inject({ method: 'POST', url: '/take', payload, headers });
      expect(answer.json()).toMatchObject({ status, code, type: `urn:sluice:error:${code}` });
      expect(answer.statusCode).toBe(status);
    }
    expect((await app.inject('/nothing')).json()).toMatchObject({ status: 404, code: 'SLUICE_NOT_FOUND' });
  });

  it('keeps the message of an internal error out of the response', async () => {
    const answer = await app.inject('/bug');
    expect(answer.statusCode).toBe(500);
    expect(answer.body).not.toContain('swordfish');
  });

  it('carries code, Retry-After and extra members of a coded error', async () => {
    const answer = await app.inject('/busy');
    expect(answer.headers['retry-after']).toBe('3');
    expect(answer.json()).toMatchObject({ code: 'SLUICE_BUSY', status: 503, detail: 'Later.', holder: 'a' });
  });

  it('requires a token on every route except the open ones', async () => {
    await app.close();
    build(onlyAlice);
    const rejected = await app.inject('/who');
    expect(rejected.statusCode).toBe(401);
    expect(rejected.headers['www-authenticate']).toBe('Bearer');
    const headers = { authorization: 'Bearer alice' };
    expect((await app.inject({ url: '/who', headers })).json()).toEqual({ subject: 'alice' });
    expect((await app.inject('/open')).statusCode).toBe(200);
  });

  it('requires the scope of a route, and rejects every caller if authentication is disabled', async () => {
    for (const remoteAddress of ['10.0.0.1', '127.0.0.1', '127.0.0.6', '::1', '::ffff:127.0.0.1']) {
      const rejected = await app.inject({ url: '/rule', remoteAddress });
      expect(rejected.statusCode).toBe(403);
      expect(rejected.json().code).toBe('SLUICE_FORBIDDEN');
      expect(rejected.json().detail).toContain('--admin-socket');
    }
    await app.close();
    build(onlyAlice);
    const as = (name: string) => ({ url: '/rule', headers: { authorization: `Bearer ${name}` } });
    expect((await app.inject(as('alice'))).json().code).toBe('SLUICE_FORBIDDEN');
    expect((await app.inject(as('root'))).statusCode).toBe(200);
    expect((await app.inject('/rule')).statusCode).toBe(401);
  });

  it('counts requests by pattern, never by path', async () => {
    await app.inject('/nothing/1');
    await app.inject('/nothing/2');
    await app.inject({ method: 'POST', url: '/take', payload: { count: 1 } });
    const text = await registry.metrics();
    expect(text).toContain('http_requests_total{method="GET",route="unmatched",code="404"} 2');
    expect(text).toContain('http_requests_total{method="POST",route="/take",code="200"} 1');
  });

  it('closes client connections while it is draining', async () => {
    expect((await app.inject('/open')).headers.connection).not.toBe('close');
    health.drain();
    expect((await app.inject('/open')).headers.connection).toBe('close');
  });

  it('counts a request that arrives while it is draining before the request has a response', async () => {
    let counted = 0;
    app.get('/waits', async () => {
      counted = health.lateRequests;
      return 'done';
    });
    health.drain();
    await app.inject('/waits');
    expect(counted).toBe(1);
  });

  it('builds its API description only once', async () => {
    const [first, second] = await Promise.all([app.inject('/openapi.json'), app.inject('/openapi.json')]);
    expect(first.headers['content-type']).toBe('application/json; charset=utf-8');
    expect(first.rawPayload.equals(second.rawPayload)).toBe(true);
  });

  it('describes its routes', async () => {
    const description = (await app.inject('/openapi.json')).json();
    expect(description.openapi).toBe('3.1.0');
    expect(description.paths['/take'].post).toMatchObject({ summary: 'Take some' });
    expect(description.paths['/take'].post.requestBody.content['application/json'].schema).toEqual(body);
    expect(await new Validator().validate(description)).toMatchObject({ valid: true });
    expect(Object.keys(description.paths['/rule'].get.responses)).toEqual(['200', '403', '500', 'default']);
    expect(Object.keys(description.paths['/take'].post.responses)).toEqual([
      '200',
      '400',
      '413',
      '415',
      '500',
      'default',
    ]);
  });
});
