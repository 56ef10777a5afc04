import type { IncomingMessage } from 'node:http';
import type { FastifyRequest } from 'fastify';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';
import { isLoopback } from './listen-address.ts';

/** Returns the name in the `host` header, in lower case and without its port. Only HTTP/1.0 may omit the header. */
export function hostnameOf({ headers: { host = 'localhost' } }: Pick<IncomingMessage, 'headers'>): string {
  return host.toLowerCase().replace(/:\d*$/, '');
}

/**
 * Returns SLUICE_FOREIGN_ORIGIN unless the request names a loopback host or one of `hosts`. This stops DNS rebinding, in
 * which a site resolves its own name to 127.0.0.1, so that the browser treats this service as part of that site.
 */
export function foreignHostRejection(
  request: IncomingMessage,
  hosts: readonly string[] | undefined,
): CodedError | undefined {
  if (hosts === undefined) return undefined;
  const name = hostnameOf(request);
  if (isLoopback(name) || hosts.includes(name)) return undefined;
  const message = 'Without a token, the host header must be localhost, a loopback address or a name in --allow-host.';
  return new CodedError(serviceErrors.foreignOrigin, message);
}

/**
 * Throws SLUICE_FOREIGN_ORIGIN unless the `origin` header is absent or matches this service. A browser lets any web
 * page open a WebSocket to a local address or send it a POST without a body, and identifies the page in that header.
 */
export function rejectForeignPage({ headers: { origin, host } }: FastifyRequest): void {
  if (origin === undefined || (URL.canParse(origin) && new URL(origin).host === host)) return;
  throw new CodedError(
    serviceErrors.foreignOrigin,
    'Cross-origin requests are not allowed: the origin header must match the host of this service.',
  );
}
