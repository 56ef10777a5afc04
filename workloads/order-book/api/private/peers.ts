import { PeerAgent } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { FastifyInstance } from 'fastify';
import { sendToPeer } from '../../members/forwarding/http-request.ts';
import { addressOf, type LeaderRoute } from '../../members/forwarding/leader-route.ts';

const TIMEOUT_MS = 1_000;
const MAX_MESSAGE_BYTES = 4 << 20;

/**
 * Lets `receive` handle the other members' messages to `path`. Returns a function that sends a message to all of them,
 * and resolves when each has received it or failed to. Delivery is neither guaranteed nor ordered.
 */
export function openPeerChannel<Message>(
  app: FastifyInstance,
  { clock, peers }: { readonly clock: Clock; readonly peers?: LeaderRoute | undefined },
  path: string,
  receive: (message: Message) => void,
): (message: Message) => Promise<void> {
  if (peers === undefined) return async () => undefined;
  const route = { config: { open: true, peersOnly: true }, bodyLimit: MAX_MESSAGE_BYTES };
  app.post(path, route, (request, reply) => {
    receive(request.body as Message);
    reply.code(204).send();
  });
  const agent = new PeerAgent(peers.keys, { maxSockets: 4, timeout: 5_000 });
  const request = { method: 'POST', url: path, headers: { 'content-type': 'application/json' } };
  const post = (id: string, body: Buffer): Promise<unknown> => {
    const { outcome, abandon } = sendToPeer(request, body, agent, addressOf(id, peers));
    return outcome.finally(clock.setTimer(TIMEOUT_MS, abandon));
  };
  app.addHook('onClose', async () => agent.destroy());
  return async (message) => {
    const body = Buffer.from(JSON.stringify(message));
    await Promise.all(peers.member().others.map((id) => post(id, body)));
  };
}
