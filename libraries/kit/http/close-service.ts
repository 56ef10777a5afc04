import { Server as NetServer, type Server } from 'node:net';
import { systemClock } from '@sluice/runtime/clock';
import type { FastifyInstance } from 'fastify';
import { untilQuiet } from '../quiet.ts';

/**
 * How long a closing service keeps connections open after the last request, so that an active client can send its next
 * request and receive `connection: close`.
 */
const QUIET_MS = 500;
/** Limits the wait for many clients that each send rarely. The rest of a shutdown must fit in the grace period. */
const MAX_WAIT_MS = 5_000;
/** The request timeout of a closing service. With the usual one, a stalled client would outlast the shutdown. */
const REQUEST_MS = 5_000;

/**
 * Closes a service without dropping requests. The `close` method of node:http immediately closes connections that look
 * idle, even if a request is in transit (RFC 9112, section 9.6). This function stops listening first and responds to
 * further requests on open connections with `connection: close`. It closes only the connections that stay idle. Call it
 * after `Health.drain`.
 */
export async function closeService(app: FastifyInstance): Promise<void> {
  const { server } = app;
  // Defer the `close` method of node:http, which also stops enforcing request timeouts. Fastify calls it too.
  const closeHttp = server.close.bind(server);
  Object.assign(server, { close: NetServer.prototype.close });
  if (server.listening) await stopListening(server);
  server.headersTimeout = REQUEST_MS;
  server.requestTimeout = REQUEST_MS;
  await app.close();
  closeHttp();
}

/** Resolves when the last connection has closed, or when requests have stopped arriving. */
function stopListening(server: Server): Promise<unknown> {
  let requests = 0;
  server.on('request', () => requests++);
  const closed = new Promise((resolve) => server.close(resolve));
  return Promise.race([closed, untilQuiet(systemClock, () => requests, QUIET_MS, MAX_WAIT_MS)]);
}
