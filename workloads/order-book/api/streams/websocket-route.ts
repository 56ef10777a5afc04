import type { IncomingMessage } from 'node:http';
import { CodedError, isWebSocket, rejectForeignPage, serviceErrors } from '@sluice/kit';
import type { FastifyReply, FastifyRequest } from 'fastify';
import type { KeyVerifier } from '../keys/key-verifier.ts';
import type { Client, Connections } from './connections.ts';

const ignoredByUpgrade = new WeakMap<IncomingMessage, string>();

/** Listens to the WebSocket server's `headers` event, to add the `sluice-ignored` header of a route's check. */
export function addIgnoredHeader(headers: string[], request: IncomingMessage): void {
  const ignored = ignoredByUpgrade.get(request);
  if (ignored !== undefined) headers.push(`sluice-ignored: ${ignored}`);
}

/**
 * Returns WebSocket route options that reject a client before the upgrade, while an HTTP response can still report why.
 * `check` adds the route's own checks.
 */
export function webSocketRoute(
  summary: string,
  connections: Connections,
  check?: (request: FastifyRequest, reply: FastifyReply) => Promise<void>,
) {
  const preHandler = async (request: FastifyRequest, reply: FastifyReply): Promise<void> => {
    if (!isWebSocket(request.raw)) {
      throw new CodedError(
        serviceErrors.notFound,
        'This is a WebSocket endpoint. Connect to it with ws:// or wss:// instead.',
      );
    }
    rejectForeignPage(request);
    await check?.(request, reply);
    if (reply.hasHeader('sluice-ignored')) ignoredByUpgrade.set(request.raw, String(reply.getHeader('sluice-ignored')));
    connections.checkCapacity(request.ip, connections.isAnonymous(request));
  };
  const response = { 101: { description: 'The connection is upgraded to WebSocket.' } };
  return { websocket: true as const, schema: { summary, response }, preHandler };
}

/** Returns the client of an upgrade request that was authenticated like any other request, or needed no credentials. */
export function clientOf(request: FastifyRequest, connections: Connections, keys: KeyVerifier | undefined): Client {
  const { ip, headers, apiKey } = request;
  const client = { address: ip, authorization: headers.authorization, isAnonymous: connections.isAnonymous(request) };
  return apiKey === undefined ? client : { ...client, hasValidKey: () => keys?.find(apiKey.id) !== undefined };
}
