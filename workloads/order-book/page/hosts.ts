import { CodedError, isLoopback, serviceErrors } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';

/** Returns the name in the `host` header, in lower case and without its port. */
export function hostnameOf({ headers: { host = '' } }: FastifyRequest): string {
  return host.toLowerCase().replace(/:\d*$/, '');
}

/**
 * Rejects requests whose host is not a loopback name. This stops DNS rebinding, in which another site resolves
 * its own name to 127.0.0.1, so that the browser treats the order book as part of that site.
 */
export function rejectForeignHosts(app: FastifyInstance): void {
  app.addHook('onRequest', (request, _reply, done) => {
    if (isLoopback(hostnameOf(request))) return done();
    const message = 'This order book runs with --loopback-only, so the host header must be localhost or 127.0.0.1.';
    done(new CodedError(serviceErrors.foreignOrigin, message));
  });
}
