import type { FastifyInstance } from 'fastify';

interface HeaderReply {
  header(name: string, value: string): unknown;
  getHeader(name: string): unknown;
}

const MAX_NAMES = 10;
const MAX_NAME_LENGTH = 64;

/**
 * Names, in the `sluice-ignored` response header, the parts of a request that had no effect. Use it for parts that
 * clients send routinely, such as a cache buster, and whose omission does not change the result.
 */
export function reportIgnored(reply: HeaderReply, ...names: readonly string[]): void {
  if (names.length === 0) return;
  const shown = names.slice(0, MAX_NAMES).map((name) => name.slice(0, MAX_NAME_LENGTH).replaceAll(/[^\w.@!-]/g, '?'));
  const earlier = reply.getHeader('sluice-ignored')?.toString().split(', ') ?? [];
  reply.header('sluice-ignored', [...new Set([...earlier, ...shown])].join(', '));
}

/** Reports the query parameters that a route's query schema does not list. Routes without one pay nothing. */
export function reportUnknownParameters(app: FastifyInstance): void {
  app.addHook('onRoute', (route) => {
    const { properties } = (route.schema?.querystring ?? {}) as { properties?: object };
    if (properties === undefined) return;
    route.preHandler = [
      ...[route.preHandler ?? []].flat(),
      ({ query }, reply, done) => {
        reportIgnored(reply, ...Object.keys(query ?? {}).filter((name) => !Object.hasOwn(properties, name)));
        done();
      },
    ];
  });
}
