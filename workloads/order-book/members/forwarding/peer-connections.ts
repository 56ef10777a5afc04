import { openLink, PeerAgent, RECEIVED_HEADER, receivedTimeOf } from '@sluice/kit';
import { every } from '@sluice/runtime/clock';
import type { FastifyRequest } from 'fastify';
import { CommandLink } from './command-link.ts';
import type { ForwardedRequest } from './delivery.ts';
import { sendToPeer } from './http-request.ts';
import { addressOf, type LeaderRoute } from './leader-route.ts';
import type { Call } from './link-protocol.ts';

/**
 * The number of HTTP connections kept open to each potential leader. With network policies, a member that transfers
 * leadership and terminates may be unable to open new connections, so its last requests share these.
 */
const READY_CONNECTIONS = { withLink: 1, withoutLink: 8 };
const KEEP_ALIVE_MS = 5_000;
/** While a link shows that the member is alive, its HTTP connections are only kept from timing out, every few rounds. */
const HTTP_ROUNDS = 4;

/** The connections to the other members, which stay open so that no request waits for a handshake after a failover. */
export class PeerConnections {
  private readonly route: LeaderRoute;
  private readonly agent: PeerAgent;
  /** By member ID. */
  private readonly links = new Map<string, CommandLink>();
  private readonly stopKeepAlive: () => void;
  private rounds = 0;

  constructor(route: LeaderRoute) {
    this.route = route;
    this.agent = new PeerAgent(route.keys, { maxSockets: 256, timeout: 30_000 });
    this.stopKeepAlive = every(route.clock, KEEP_ALIVE_MS, () => this.keepAlive());
  }

  /** Sends `call` to member `id` over the command link if possible, and otherwise the original request over HTTP. */
  send(id: string, request: FastifyRequest, call: Call | undefined, isEnding: boolean): ForwardedRequest {
    const linked = call && this.linkTo(id).send(call);
    if (linked !== undefined) return linked;
    if (isEnding) this.agent.maxSockets = this.readyConnections(id);
    const { raw, rawBody = Buffer.alloc(0) } = request;
    const headers = { ...raw.headers, [RECEIVED_HEADER]: `${receivedTimeOf(raw, this.route.clock)}` };
    return sendToPeer({ method: raw.method, url: raw.url, headers }, rawBody, this.agent, addressOf(id, this.route));
  }

  close(): void {
    this.stopKeepAlive();
    this.agent.destroy();
    for (const link of this.links.values()) link.close();
  }

  private keepAlive(): void {
    const { others, leader } = this.route.member();
    for (const [id, link] of this.links) {
      if (others.includes(id) || id === leader) continue;
      link.close();
      this.links.delete(id);
    }
    const isHttpRound = ++this.rounds % HTTP_ROUNDS === 0;
    for (const id of others) {
      const link = this.linkTo(id);
      link.keepAlive();
      if (isHttpRound || !link.isOpen) void this.agent.connect(addressOf(id, this.route), this.readyConnections(id));
    }
  }

  private readyConnections(id: string): number {
    return this.links.get(id)?.isOpen ? READY_CONNECTIONS.withLink : READY_CONNECTIONS.withoutLink;
  }

  private linkTo(id: string): CommandLink {
    const { route, links } = this;
    const link = links.get(id) ?? new CommandLink(route.clock, () => openLink(route.keys, addressOf(id, route)));
    links.set(id, link);
    return link;
  }
}
