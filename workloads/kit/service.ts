import type { IncomingMessage } from 'node:http';
import { Server as TlsServer } from 'node:https';
import { systemClock } from '@sluice/runtime/clock';
import { createHttpServer, SERVE_LIMITS, type ServeLimits } from '@sluice/runtime/serve';
import type { Logger } from '@sluice/runtime/telemetry';
import { countWith, createMetrics, observeWith } from '@sluice/runtime/telemetry';
import { Ajv } from 'ajv';
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from 'fastify';
import type { Registry } from 'prom-client';
import { isOverAdminSocket } from './admin-socket.ts';
import { type Caller, LONGEST_SUBJECT, type TokenVerifier } from './auth.ts';
import type { ServerCertificate } from './certificate.ts';
import { CodedError, serviceErrors } from './errors.ts';
import { keepTicksFast } from './fast-ticks.ts';
import type { Health } from './health.ts';
import { parseJsonBodies } from './json-body.ts';
import { serviceMetrics } from './metrics.ts';
import { serveOpenApi } from './openapi.ts';
import { codedErrorOf, notFoundError, PROBLEM_MEDIA_TYPE, problemOf, renderProblem } from './problem.ts';
import { createProblemLog } from './problem-log.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** Who calls. `undefined` on a service without authentication and on routes with `config.open`. */
    caller: Caller | undefined;
  }
  interface FastifyContextConfig {
    /** This route asks for no token. */
    open?: boolean;
    /** The token must have this scope. Over the admin socket no token is asked; elsewhere, a service without tokens rejects. */
    scope?: string;
  }
}

/** What one service takes at most. */
export interface ServiceLimits extends ServeLimits {
  /** Largest request body in bytes. */
  readonly bodyBytes: number;
}

const SERVICE_LIMITS: ServiceLimits = { ...SERVE_LIMITS, bodyBytes: 64 * 1024 };

export interface ServiceOptions {
  /** Title of the API description. */
  readonly name: string;
  readonly version: string;
  readonly log: Logger;
  readonly registry: Registry;
  /** While draining, answers carry `connection: close` so that clients move to another replica. */
  readonly health: Health;
  readonly limits?: Partial<ServiceLimits>;
  /** Absent: no token is asked on any route. */
  readonly auth?: TokenVerifier | undefined;
  /** Absent: plain HTTP. */
  readonly certificate?: ServerCertificate | undefined;
}

/**
 * The one HTTP set-up of every program: strict JSON bodies (no coercion, unknown fields rejected when the schema says
 * `additionalProperties: false`), problem+json errors, request metrics, bearer tokens, `GET /openapi.json`.
 * Register routes, then `listen`. Route options: `schema` (JSON Schema, TypeBox), `config.open`, `config.scope`,
 * `config.errors`.
 */
export function createService(options: ServiceOptions): FastifyInstance {
  const { log, health, registry, certificate } = options;
  keepTicksFast();
  const limits = { ...SERVICE_LIMITS, ...options.limits };
  const problemLog = createProblemLog(log, systemClock);
  const app: FastifyInstance = fastify({
    logger: false,
    bodyLimit: limits.bodyBytes,
    // During a graceful stop, requests on open connections are still served: `connection: close` moves clients away.
    return503OnClosing: false,
    forceCloseConnections: 'idle',
    serverFactory: (handler) => {
      const guarded = { clock: systemClock, limits, registry, listener: 'service', render: renderProblem } as const;
      const takesUpgrade = (request: IncomingMessage): boolean =>
        isWebSocket(request) && app.server.listenerCount('upgrade') > 0;
      const server = createHttpServer({ ...guarded, takesUpgrade, tls: certificate?.settings }, handler);
      if (server instanceof TlsServer) certificate?.follow(server);
      certificate?.expose(registry);
      return server;
    },
    // The server answers them itself.
    clientErrorHandler: () => undefined,
    // A part of a path may be the subject of a token, of which the router measures some characters as three.
    routerOptions: { ignoreTrailingSlash: true, maxParamLength: 3 * LONGEST_SUBJECT },
    // A path that cannot be decoded, or a part of it that is too long: before there is a route to answer.
    frameworkErrors: (error, request, reply) => sendProblem(codedErrorOf(error), request, reply, problemLog),
  });
  app.setValidatorCompiler(validatorCompiler());
  parseJsonBodies(app);
  // Response schemas describe the API. As fast as code made of them, and nothing that a schema forgot is left out unseen.
  app.setSerializerCompiler(() => JSON.stringify);
  measureRequests(app, registry);
  app.setErrorHandler((error, request, reply) => sendProblem(codedErrorOf(error), request, reply, problemLog));
  app.setNotFoundHandler((request, reply) => sendProblem(notFoundError(request), request, reply, problemLog));
  // Hooks with a callback: a promise per hook and request would be a tenth of an empty route.
  app.addHook('onSend', (_request, reply, payload, done) => {
    if (health.draining) reply.header('connection', 'close');
    done(null, payload);
  });
  authenticate(app, options.auth);
  serveOpenApi(app, { name: options.name, version: options.version, secured: options.auth !== undefined });
  return app;
}

/**
 * Whether a request asks for a WebSocket. Other upgrades are offers that need not be taken up: the HTTP client of Java offers HTTP/2
 * (`upgrade: h2c`) with its first request on a connection, which is a request like any other.
 */
export function isWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/** Bodies are taken as they are; path, query and headers are text, so there a number may be written as text. */
function validatorCompiler() {
  const common = { allErrors: false, useDefaults: true, removeAdditional: false, strict: false } as const;
  const exact = new Ajv({ ...common, coerceTypes: false });
  const text = new Ajv({ ...common, coerceTypes: 'array' });
  return ({ schema, httpPart }: { schema: unknown; httpPart?: string }) => {
    const ajv = httpPart === 'body' || httpPart === undefined ? exact : text;
    return ajv.compile(schema as object);
  };
}

type ProblemLog = ReturnType<typeof createProblemLog>;

function sendProblem(error: CodedError, request: FastifyRequest, reply: FastifyReply, log: ProblemLog): void {
  log(error, request);
  if (error.retryAfterSeconds !== undefined) reply.header('retry-after', String(error.retryAfterSeconds));
  if (error.status === 401) reply.header('www-authenticate', 'Bearer');
  reply
    .code(error.status)
    .header('content-type', PROBLEM_MEDIA_TYPE)
    .header('cache-control', 'no-store')
    .serializer(JSON.stringify)
    .send(problemOf(error));
}

/** Takes a status code and the seconds that the answer took. */
type MeasureAnswer = (code: number, seconds: number) => void;

function measureRequests(app: FastifyInstance, registry: Registry): void {
  const { requests, requestSeconds } = createMetrics(serviceMetrics, registry);
  const measureOf = (method: string, route: string): MeasureAnswer => {
    const observe = observeWith(requestSeconds, { method, route });
    const countOf = memoized((code: number) => countWith(requests, { method, route, code: String(code) }));
    return (code, seconds) => {
      countOf(code)();
      observe(seconds);
    };
  };
  // The configuration of a route is one object for all its requests.
  const measureOfRoute = memoized(({ method, url }: RouteConfig) => measureOf(String(method), url));
  const measureUnmatched = memoized((method: string) => measureOf(method, 'unmatched'));
  app.addHook('onResponse', (request, reply, done) => {
    const { url, config } = request.routeOptions;
    const measure = url === undefined ? measureUnmatched(request.method) : measureOfRoute(config);
    measure(reply.statusCode, reply.elapsedTime / 1000);
    done();
  });
}

type RouteConfig = FastifyRequest['routeOptions']['config'];

/** `of` called once for each key, of which there are few. */
function memoized<K, V>(of: (key: K) => V): (key: K) => V {
  const known = new Map<K, V>();
  return (key) => {
    const found = known.get(key) ?? of(key);
    known.set(key, found);
    return found;
  };
}

function authenticate(app: FastifyInstance, auth: TokenVerifier | undefined): void {
  app.decorateRequest('caller', undefined);
  app.addHook('onRequest', (request, _reply, done) => {
    const { open, scope } = request.routeOptions.config;
    if (request.is404 || open === true) return done();
    // Never by the address of the caller: behind a proxy on this machine everybody comes from it.
    if (scope !== undefined && isOverAdminSocket(request.raw)) return done();
    if (auth === undefined) return done(scope === undefined ? undefined : adminRejection());
    const admit = (caller: Caller): void => {
      request.caller = caller;
      done(scope === undefined || caller.scopes.has(scope) ? undefined : scopeRejection(scope));
    };
    const { authorization } = request.headers;
    const known = auth.known(authorization);
    if (known === undefined) auth.verify(authorization).then(admit, done);
    else admit(known);
  });
}

function adminRejection(): CodedError {
  const sentence = 'This is for administrators: ask over the admin socket (--admin-socket), or configure tokens.';
  return new CodedError(serviceErrors.forbidden, sentence);
}

function scopeRejection(scope: string): CodedError {
  return new CodedError(serviceErrors.forbidden, `The token needs the scope "${scope}".`);
}
