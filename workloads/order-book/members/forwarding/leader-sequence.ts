import { PeerAgent } from '@sluice/kit';
import { pause } from '@sluice/runtime/clock';
import type { FastifyInstance } from 'fastify';
import { sendToPeer } from './http-request.ts';
import { addressOf, ELECTION_MS, type LeaderRoute, leaderOf, NoLeaderError, RETRY_MS } from './leader-route.ts';

const REQUEST = { method: 'HEAD', url: '/peers/sequence', headers: {} };
const HEADER = 'sluice-leader-sequence';
const TIMEOUT_MS = 500;
/** An attempt may need two round trips to connect, one for the request, and one for the leader's read barrier. */
const ROUND_TRIPS = 4;

/**
 * Gives any member a sequence number that includes every acknowledged command (Raft's read index). A member that has
 * applied it can serve a request that cannot be forwarded, such as a WebSocket, as if it were the leader.
 */
export class LeaderSequence {
  private readonly route: LeaderRoute;
  private readonly own: () => Promise<number>;
  private readonly agent: PeerAgent;
  private last: Promise<unknown> = Promise.resolve();
  private next: Promise<number | undefined> | undefined;
  private tries = 0;

  /** `own` resolves to this member's sequence number after a read barrier, and rejects unless it is the leader. */
  constructor(route: LeaderRoute, own: () => Promise<number>) {
    this.route = route;
    this.own = own;
    this.agent = new PeerAgent(route.keys, { timeout: 30_000 });
  }

  /** Responds to the requests of the other members. */
  serve(app: FastifyInstance): void {
    app.addHook('onClose', async () => this.agent.destroy());
    app.head(REQUEST.url, { config: { open: true, peersOnly: true } }, async (_request, reply) => {
      const sequence = await this.own().catch(() => undefined);
      return reply.headers(sequence === undefined ? {} : { [HEADER]: sequence }).send();
    });
  }

  /** Rejects with SLUICE_NOT_LEADER after one attempt or, with `waitsForLeader`, after the time of an election. */
  async read(waitsForLeader: boolean): Promise<number> {
    const { clock } = this.route;
    const until = clock.monotonic() + ELECTION_MS;
    for (;;) {
      const sequence = await this.share();
      if (sequence !== undefined) return sequence;
      if (!waitsForLeader || clock.monotonic() > until) throw new NoLeaderError();
      await pause(clock, RETRY_MS);
    }
  }

  /** Callers that arrive during an attempt share the next one, because the current one may predate their request. */
  private share(): Promise<number | undefined> {
    this.next ??= this.last.then(() => {
      this.next = undefined;
      const attempt = this.attempt();
      this.last = attempt;
      return attempt;
    });
    return this.next;
  }

  private async attempt(): Promise<number | undefined> {
    const { route } = this;
    if (route.member().leads) return this.own().catch(() => undefined);
    const id = leaderOf(route, this.tries++);
    if (id === undefined) return undefined;
    const { outcome, abandon } = sendToPeer(REQUEST, Buffer.alloc(0), this.agent, addressOf(id, route));
    const timeoutMs = TIMEOUT_MS + ROUND_TRIPS * (route.member().roundTripMs ?? 0);
    const response = await outcome.finally(route.clock.setTimer(timeoutMs, abandon));
    const sequence = typeof response === 'object' ? response.headers[HEADER] : undefined;
    return sequence === undefined ? undefined : Number(sequence);
  }
}
