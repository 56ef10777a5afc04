import { CodedError, createRateLimit, createService, type ServiceOptions } from '@sluice/kit';
import { ADMIN_SCOPE, ADMINISTRATOR_HEADER, errors, SUBJECT_HEADER } from '@sluice/order-book/api';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import type { Database } from '../store/database.ts';
import { addBinanceRoutes } from './binance/routes.ts';
import type { RouteContext } from './context.ts';
import { createSnapshots, type TakeSnapshot } from './freshness.ts';
import { addLedgerRoutes } from './native/ledger-routes.ts';
import { addAccountRoutes, addMarketRoutes } from './native/routes.ts';

export interface AppOptions extends Omit<ServiceOptions, 'name'>, Omit<RouteContext, 'auth' | 'snapshot'> {
  /** Separate connections for the requests without a caller, so that these cannot delay the others. */
  readonly anonymousDatabase?: Database | undefined;
  /** The limit for each token subject or, without authentication, for each client address. */
  readonly requestsPerSecond: number;
}

export function createApp(options: AppOptions): FastifyInstance {
  const { clock, auth, requestsPerSecond } = options;
  const app = createService({ ...options, name: 'Sluice trade history' });
  if (auth === undefined) app.addHook('onRequest', acceptForwardedCaller);
  const forCallers = createSnapshots(options.database, clock);
  const forAnonymous = createSnapshots(options.anonymousDatabase ?? options.database, clock);
  const snapshot: TakeSnapshot = (request, reply, scope) =>
    (request.caller === undefined ? forAnonymous : forCallers)(request, reply, scope);
  const context = { ...options, snapshot };
  const limit = createRateLimit(clock, requestsPerSecond);
  app.addHook('preHandler', async ({ caller, ip, headers }) => {
    // Without authentication, the clients behind an order book or a proxy must not share one limit.
    const address = String(headers['x-forwarded-for'] ?? ip).slice(0, 64);
    if (limit.take(caller === undefined ? `address ${address}` : `subject ${caller.subject}`, 1) === 1) return;
    throw new CodedError(
      errors.rateLimited,
      `The limit is ${requestsPerSecond} requests per second. Try again in a second.`,
    );
  });
  addAccountRoutes(app, context);
  addLedgerRoutes(app, context);
  addMarketRoutes(app, context);
  app.register(async (scope) => addBinanceRoutes(scope, context), { prefix: '/api/v3' });
  return app;
}

/** Takes the caller from a secured order book. Unlike an account name, a token's subject can have any character. */
async function acceptForwardedCaller(request: FastifyRequest): Promise<void> {
  const encoded = request.headers[SUBJECT_HEADER];
  if (encoded === undefined) return;
  try {
    const scopes = new Set(request.headers[ADMINISTRATOR_HEADER] === 'true' ? [ADMIN_SCOPE] : []);
    request.caller = { subject: decodeURIComponent(String(encoded)), scopes };
  } catch {
    throw new CodedError(errors.invalidAccount, `The ${SUBJECT_HEADER} header must be percent-encoded UTF-8.`);
  }
}
