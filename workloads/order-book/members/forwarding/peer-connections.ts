import type { Socket } from 'node:net';
import { openLink, PeerAgent, RECEIVED_HEADER, receivedTimeOf } from '@sluice/kit';
import { every } from '@sluice/runtime/clock';
import type { FastifyRequest } from 'fastify';
import { CommandLink } from './command-link.ts';
import { DEADLINE_HEADER } from './deadline.ts';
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

/** One attempt to forward a client's request. */
export interface Attempt {
  readonly request: FastifyRequest;
  /** Undefined if the request can be forwarded only over HTTP. */
  readonly call: Call | undefined;
  /** The monotonic time at which this member gives up. */
  readonly untilMs: number;
}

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

  /**
   * Sends `call` to member `id` over the command link if possible, and otherwise the original request over HTTP. That
   * member does not start a command after `untilMs`.
   */
  send(id: string, { request, call, untilMs }: Attempt): ForwardedRequest {
    const link = this.linkTo(id);
    const linked = call && link.send(call, untilMs);
    if (linked !== undefined) return linked;
    const { method, url } = request.raw;
    const headers = {
      ...request.raw.headers,
      [RECEIVED_HEADER]: `${receivedTimeOf(request.raw, this.route.clock)}`,
      [DEADLINE_HEADER]: link.peerClock.deadline(untilMs),
    };
    const body = request.rawBody ?? Buffer.alloc(0);
    return sendToPeer({ method, url, headers }, body, this.agent, addressOf(id, this.route), link.peerClock);
  }

  close(): void {
    this.stopKeepAlive();
    this.agent.destroy();
    for (const link of this.links.values()) link.close();
  }

  /** The IDs of the members to which a link is open. */
  get connected(): string[] {
    return [...this.links].flatMap(([id, link]) => (link.isOpen ? [id] : []));
  }

  /** Connects to the members without a link. It pings none, because a ping that times out would cause another call. */
  connect(): void {
    for (const id of this.route.member().others) {
      const link = this.linkTo(id);
      if (link.isOpen) continue;
      link.keepAlive();
      void this.agent.connect(addressOf(id, this.route), READY_CONNECTIONS.withLink);
    }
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
      const ready = link.isOpen ? READY_CONNECTIONS.withLink : READY_CONNECTIONS.withoutLink;
      if (isHttpRound || !link.isOpen) void this.agent.connect(addressOf(id, this.route), ready);
    }
  }

  private linkTo(id: string): CommandLink {
    const { route, links } = this;
    const open = (): Promise<Socket> => openLink(route.keys, addressOf(id, route));
    return links.getOrInsertComputed(id, () => new CommandLink(route.clock, open));
  }
}
