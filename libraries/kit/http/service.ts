import type { IncomingMessage } from 'node:http';
import { Server as TlsServer } from 'node:https';
import { systemClock } from '@sluice/runtime/clock';
import { createHttpServer, SERVE_LIMITS, type ServeLimits } from '@sluice/runtime/serve';
import type { Logger } from '@sluice/runtime/telemetry';
import { countWith, createMetrics, observeWith } from '@sluice/runtime/telemetry';
import { Ajv } from 'ajv';
import { type FastifyInstance, type FastifyReply, type FastifyRequest, fastify } from 'fastify';
import type { Registry } from 'prom-client';
import { type Caller, MAX_SUBJECT_LENGTH, type TokenVerifier } from '../auth/auth.ts';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import type { Health } from '../health.ts';
import { serviceMetrics } from '../metrics.ts';
import type { ServerCertificate } from '../tls/certificate.ts';
import { isFromPeer } from '../tls/peer-port.ts';
import type { Tracing } from '../tracing/tracing.ts';
import type { AccessLog } from './access-log.ts';
import { isOverAdminSocket } from './admin-socket.ts';
import { reportUnknownParameters } from './ignored.ts';
import { parseJsonBodies } from './json-body.ts';
import { serveOpenApi } from './openapi.ts';
import { foreignHostRejection } from './origin.ts';
import { codedErrorOf, notFoundError, PROBLEM_MEDIA_TYPE, problemOf, renderProblem } from './problem.ts';
import { createProblemLog } from './problem-log.ts';

declare module 'fastify' {
  interface FastifyRequest {
    /** The authenticated caller. `undefined` on a service without authentication and on routes with `config.open`. */
    caller: Caller | undefined;
  }
  interface FastifyContextConfig {
    /** This route requires no token. */
    open?: boolean;
    /**
     * The scope that the token must have. The admin socket requires no token. On other listeners, a service without
     * authentication rejects the request.
     */
    scope?: string;
    /** The path contains a credential, so logs show the route's pattern instead. */
    secretPath?: boolean;
    /** Only the peer port serves this route, and the API description omits it. */
    peersOnly?: boolean;
    /** The route is not part of the API, so the API description omits it. */
    unlisted?: boolean;
  }
}

/** Connection and request limits of one service. */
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
  /** The access log. If absent, requests are not logged. */
  readonly accessLog?: AccessLog | undefined;
  readonly tracing?: Tracing | undefined;
  readonly registry: Registry;
  /** While `health` is draining, responses carry `connection: close` so that clients move to another replica. */
  readonly health: Health;
  readonly limits?: Partial<ServiceLimits>;
  /** Verifies bearer tokens. If absent, no route requires a token. */
  readonly auth?: TokenVerifier | undefined;
  /** The `hosts` of the program's `Access`. They apply only without `auth`. */
  readonly hosts?: readonly string[] | undefined;
  /**
   * Decides on a request without an `authorization` header whose route requires a token but no scope. If it returns
   * true, the request proceeds, and any further authentication is up to the service. It may throw a CodedError.
   */
  readonly admitsWithoutToken?: ((request: FastifyRequest) => boolean) | undefined;
  /** The server's TLS certificate. If absent, the service uses plain HTTP. */
  readonly certificate?: ServerCertificate | undefined;
}

/**
 * Creates the HTTP service that all programs share: strict JSON bodies (no coercion, unknown fields rejected if the
 * schema sets `additionalProperties: false`), problem+json errors, request metrics, bearer tokens and `GET
 * /openapi.json`. Register routes, then call `listen`. Route options: `schema` (JSON Schema, TypeBox), `config.open`,
 * `config.scope`, `config.errors`.
 */
export function createService(options: ServiceOptions): FastifyInstance {
  const { log, health, registry, certificate, accessLog, tracing } = options;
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
    // The server from `createHttpServer` responds to client errors itself.
    clientErrorHandler: () => undefined,
    // A path parameter must be long enough for a token's `sub` claim. The router counts some characters as three toward
    // `maxParamLength`.
    routerOptions: { ignoreTrailingSlash: true, maxParamLength: 3 * MAX_SUBJECT_LENGTH },
    // Handles errors that occur before routing: a path that cannot be decoded, or a parameter that is too long.
    frameworkErrors: (error, request, reply) => {
      accessLog?.begin(request, reply);
      sendProblem(codedErrorOf(error), request, reply, problemLog);
      accessLog?.finish(request.raw, reply.statusCode);
    },
  });
  accessLog?.attach(app);
  tracing?.attach(app);
  app.setValidatorCompiler(validatorCompiler());
  parseJsonBodies(app);
  reportUnknownParameters(app);
  // Response schemas only document the API. JSON.stringify is as fast as a compiled serializer, and does not silently
  // drop fields that a schema omits.
  app.setSerializerCompiler(() => JSON.stringify);
  measureRequests(app, registry);
  app.setErrorHandler((error, request, reply) => sendProblem(codedErrorOf(error), request, reply, problemLog));
  app.setNotFoundHandler((request, reply) => sendProblem(notFoundError(request), request, reply, problemLog));
  // Hooks use callbacks, because a promise per hook and request would cost a tenth of the time of an empty route.
  app.addHook('onRequest', (request, _reply, done) => {
    if (health.draining) health.lateRequests++;
    if (tracing === undefined) done();
    else tracing.onRequest(request, accessLog, done);
  });
  app.addHook('onSend', (request, reply, payload, done) => {
    tracing?.onSend(request, reply);
    if (health.draining) {
      health.lateRequests++;
      reply.header('connection', 'close');
    }
    done(null, payload);
  });
  authenticate(app, options);
  serveOpenApi(app, { name: options.name, version: options.version, secured: options.auth !== undefined });
  return app;
}

/**
 * Whether a request is a WebSocket upgrade. Other upgrade offers can be ignored: Java's HTTP client offers HTTP/2
 * (`upgrade: h2c`) with the first request on a connection, which is otherwise an ordinary request.
 */
export function isWebSocket({ headers }: IncomingMessage): boolean {
  return headers.upgrade?.toLowerCase() === 'websocket';
}

/** Validates bodies without type coercion. Path, query and header values are always strings, so they are coerced. */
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
  const { method, url, routeOptions } = request;
  log(error, { method, url: routeOptions.config?.secretPath === true ? String(routeOptions.url) : url });
  if (error.retryAfterSeconds !== undefined) reply.header('retry-after', String(error.retryAfterSeconds));
  if (error.status === 401) reply.header('www-authenticate', 'Bearer');
  reply
    .code(error.status)
    .header('content-type', PROBLEM_MEDIA_TYPE)
    .header('cache-control', 'no-store')
    .serializer(JSON.stringify)
    .send(problemOf(error));
}

/** Records the status code and duration of a response. */
type MeasureResponse = (code: number, seconds: number) => void;

function measureRequests(app: FastifyInstance, registry: Registry): void {
  const { requests, requestSeconds } = createMetrics(serviceMetrics, registry);
  const measureOf = (method: string, route: string): MeasureResponse => {
    const observe = observeWith(requestSeconds, { method, route });
    const countOf = memoized((code: number) => countWith(requests, { method, route, code: String(code) }));
    return (code, seconds) => {
      countOf(code)();
      observe(seconds);
    };
  };
  // All requests of a route share one config object, so it can be the cache key.
  const measureOfRoute = memoized(({ method, url }: RouteConfig) => measureOf(String(method), url));
  const measureUnmatched = memoized((method: string) => measureOf(method, 'unmatched'));
  app.addHook('onResponse', (request, reply, done) => {
    // A forwarded request is counted by the process to which the client sent it.
    if (isFromPeer(request.raw)) return done();
    const { url, config } = request.routeOptions;
    const measure = url === undefined ? measureUnmatched(request.method) : measureOfRoute(config);
    measure(reply.statusCode, reply.elapsedTime / 1000);
    done();
  });
}

type RouteConfig = FastifyRequest['routeOptions']['config'];

/** Memoizes `of`. The cache is unbounded, so there must be few keys. */
function memoized<K, V>(of: (key: K) => V): (key: K) => V {
  const known = new Map<K, V>();
  return (key) => known.getOrInsertComputed(key, of);
}

function authenticate(app: FastifyInstance, { auth, hosts, admitsWithoutToken }: ServiceOptions): void {
  app.decorateRequest('caller', undefined);
  if (auth === undefined && hosts !== undefined) {
    app.addHook('onRequest', ({ raw }, _reply, done) => {
      done(isFromPeer(raw) || isOverAdminSocket(raw) ? undefined : foreignHostRejection(raw, hosts));
    });
  }
  app.addHook('onRequest', (request, _reply, done) => {
    const { open, scope, peersOnly } = request.routeOptions.config;
    if (peersOnly === true && !isFromPeer(request.raw)) return done(notFoundError(request));
    if (request.is404 || open === true) return done();
    // Never authorize by client address: behind a local proxy, every client appears to be local.
    if (scope !== undefined && isOverAdminSocket(request.raw)) return done();
    if (auth === undefined) return done(scope === undefined ? undefined : adminRejection());
    const admit = (caller: Caller): void => {
      request.caller = caller;
      done(scope === undefined || caller.scopes.has(scope) ? undefined : scopeRejection(scope));
    };
    const { authorization } = request.headers;
    if (authorization === undefined && scope === undefined && admitsWithoutToken?.(request)) return done();
    const known = auth.known(authorization);
    if (known === undefined) auth.verify(authorization).then(admit, done);
    else admit(known);
  });
}

function adminRejection(): CodedError {
  const message =
    'This operation requires administrator access. Use the admin socket (--admin-socket), or configure token authentication.';
  return new CodedError(serviceErrors.forbidden, message);
}

function scopeRejection(scope: string): CodedError {
  return new CodedError(serviceErrors.forbidden, `The token needs the scope "${scope}".`);
}
