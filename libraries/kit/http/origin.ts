import type { FastifyRequest } from 'fastify';
import { CodedError } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';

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
