import { notFoundError, reportIgnored } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import { about } from './parameters.ts';
import { sendBinanceError } from './rejections.ts';
import { addTimeUnitHeader } from './time-unit.ts';

/** Binance's other APIs: earlier versions, wallet and margin, futures, options and portfolio margin. */
const OTHER_APIS = ['/api', '/sapi', '/fapi', '/dapi', '/eapi', '/papi'];
/** Clients add these to any request, also where no signature is checked. */
const SIGNING = new Set(['timestamp', 'recvWindow', 'signature']);

/** ccxt reads these lists when it loads the markets. The book has no margin pairs or futures. */
const EMPTY_LISTS = {
  '/sapi/v1/margin/allPairs': [],
  '/sapi/v1/margin/isolated/allPairs': [],
  '/fapi/v1/exchangeInfo': { symbols: [] },
  '/dapi/v1/exchangeInfo': { symbols: [] },
};

/** Responds to Binance's other APIs with 404 in Binance's error format. */
export function addUnsupportedApis(app: FastifyInstance): void {
  const { schema } = about('get an empty list, so that ccxt loads the spot markets with its default options');
  for (const [path, list] of Object.entries(EMPTY_LISTS)) app.get(path, { schema }, async () => list);
  for (const prefix of OTHER_APIS) {
    app.register(async (scope) => refuseUnknownRoutes(scope), { prefix });
  }
}

/** Responds with 404 before authentication, so that a client with a valid API key is not told that its key is wrong. */
export function refuseUnknownRoutes(scope: FastifyInstance): void {
  // Fastify reads `config` here, but its types omit it.
  const options: object = { config: { open: true } };
  scope.setNotFoundHandler(options, (request, reply) => sendBinanceError(notFoundError(request), request, reply));
}

/**
 * Honors the time unit, and reports a request for SBE and the parameters that a route does not describe. Released
 * versions accept those, so they must not be rejected.
 */
export function checkRequests(app: FastifyInstance): void {
  addTimeUnitHeader(app);
  app.addHook('preHandler', (request, reply, done) => {
    const { query, body, routeOptions } = request;
    if (acceptsOnlySbe(request)) reportIgnored(reply, 'accept');
    const described = routeOptions.config.query;
    if (described !== undefined) {
      const names = [query, body].flatMap((source) => (typeof source === 'object' ? Object.keys(source ?? {}) : []));
      reportIgnored(reply, ...names.filter((name) => !Object.hasOwn(described, name) && !SIGNING.has(name)));
    }
    done();
  });
}

function acceptsOnlySbe({ headers: { accept } }: FastifyRequest): boolean {
  return accept?.includes('application/sbe') === true && !accept.includes('application/json');
}
