import { Server as NetServer, type Server } from 'node:net';
import type { FastifyInstance } from 'fastify';

/**
 * How long a closing service keeps connections open, so that an active client can send its next request and receive
 * `connection: close`.
 */
const LINGER_MS = 500;

/**
 * Closes a service without dropping requests. The `close` method of node:http immediately closes connections that look
 * idle, even if a request is in transit (RFC 9112, section 9.6). This function stops listening first and responds to
 * further requests on open connections with `connection: close`. It closes only the connections that stay idle. Call it
 * after `Health.drain`.
 */
export async function closeService(app: FastifyInstance): Promise<void> {
  await stopListening(app.server);
  await app.close();
}

/** Resolves when the last connection has closed, or after LINGER_MS. */
function stopListening(server: Server): Promise<void> {
  if (!server.listening) return Promise.resolve();
  return new Promise((resolve) => {
    const end = (): void => {
      clearTimeout(timer);
      resolve();
    };
    const timer = setTimeout(end, LINGER_MS);
    // Bypass the `close` method of node:http, which closes idle connections.
    NetServer.prototype.close.call(server, end);
  });
}
