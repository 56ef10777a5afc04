import type { CodedError } from '@sluice/kit';
import { seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { digest } from '../../../workloads/order-book/log/snapshot.ts';
import { LogModel } from './log-model.ts';
import type { LogMember } from './raft-model.ts';
import { type RunningBook, SimulatedBook } from './simulated-book.ts';

export interface Outcome {
  readonly acknowledged: number;
  readonly faults: number;
  /** Number of leadership terms observed, including the first. */
  readonly leaders: number;
  /** One message for each violated invariant. */
  readonly broken: readonly string[];
}

const STEPS = 300;
const HEALED_STEPS = 400;
const CLIENTS = 4;
const READERS = 2;
const TRAILING = 10;
const DAY_MS = 86_400_000;
/**
 * Error codes that guarantee that the order is not in the book, so its client may have sent a different order instead.
 */
const DEFINITE_REJECTIONS = new Set(['SLUICE_NOT_LEADER', 'SLUICE_OVERLOADED', 'SLUICE_STOPPING']);

/** What a client knows of one order. */
interface Sent {
  readonly clientOrderId: string;
  /** The order ID from the acknowledgement. */
  orderId: number | undefined;
  /** Whether any attempt had an unknown outcome. */
  isUncertain: boolean;
}

/**
 * Simulates three order book members in one process. The log, network and clock behave as badly as Raft allows, in an
 * order determined by `seed`. Clients send orders and retry them correctly. At the end all faults heal, and the
 * responses that the clients received are compared with the state of the members.
 */
export class Simulation {
  private readonly random: () => number;
  private readonly clock = new VirtualClock();
  private readonly log = new LogModel(['book-0.1', 'book-1.1', 'book-2.1'], TRAILING);
  private readonly books: readonly SimulatedBook[];
  private readonly sent: Sent[] = [];
  private readonly broken: string[] = [];
  private readonly leaders = new Set<string>();
  private faults = 0;
  private volumes = 1;
  private isOver = false;

  constructor(seed: number) {
    this.random = seededRandom(seed);
    this.books = this.members.map((member) => new SimulatedBook(this.clock, () => this.log.connect(member)));
  }

  private get members(): readonly LogMember[] {
    return this.log.raft.members;
  }

  async run(): Promise<Outcome> {
    for (const book of this.books) book.start();
    const clients = Array.from({ length: CLIENTS }, (_, client) => this.order(client));
    for (let reader = 0; reader < READERS; reader++) clients.push(this.readOn());
    for (let step = 0; step < STEPS; step++) {
      if (this.random() < 0.08) await this.fail();
      await this.step();
    }
    this.isOver = true;
    let haveClientsFinished = false;
    void Promise.all(clients).then(() => {
      haveClientsFinished = true;
    });
    await this.heal(() => haveClientsFinished);
    await this.compare();
    for (const book of this.books) await book.kill();
    const acknowledged = this.sent.filter(({ orderId }) => orderId !== undefined).length;
    return { acknowledged, faults: this.faults, leaders: this.leaders.size, broken: this.broken };
  }

  /** Runs one step: delivers messages, holds elections and advances time. */
  private async step(): Promise<void> {
    const { raft } = this.log;
    const leaders = this.members.filter((member) => member.isLeader && member.isUp);
    if (this.random() < 0.2) this.log.settle();
    if (this.random() < 0.02) raft.heal();
    for (const member of this.members) if (this.random() < 0.04) this.start(member);
    const leaderless = this.members.filter((member) => !leaders.some((leader) => raft.canReach(leader, member)));
    if (this.random() < (leaderless.length > 0 ? 0.3 : 0.01))
      this.log.elect(this.pick(leaderless.length > 0 ? leaderless : this.members));
    for (const leader of leaders) {
      for (const follower of this.members) {
        if (this.random() < 0.6) raft.replicate(leader, follower, 1 + Math.floor(this.random() * 8));
      }
    }
    for (const { term, id, isLeader } of this.members) if (isLeader) this.leaders.add(`${term} ${id}`);
    await this.clock.advance(this.random() < 0.05 ? 3_000 : 20);
    await this.restartBooks(0.3);
  }

  /**
   * Restarts stopped processes with probability `share`, like the kubelet. A process whose log has failed is killed
   * first.
   */
  private async restartBooks(share: number): Promise<void> {
    for (const book of this.books) {
      if (book.running?.store.log.failure !== undefined) await book.kill();
      if (!book.isStarted && this.random() < share) book.start();
    }
  }

  private async fail(): Promise<void> {
    this.faults++;
    const member = this.pick(this.members);
    const other = this.pick(this.members);
    const kind = this.random();
    if (kind < 0.05) this.clock.wallOffsetMs = Math.floor((this.random() - 0.5) * DAY_MS);
    else if (kind < 0.2) this.log.tryHandOver(member);
    else if (kind < 0.4) this.log.stop(member);
    else if (kind < 0.55) await this.books[this.members.indexOf(member)]?.kill();
    else if (kind < 0.65) this.log.raft.cut(member, other);
    else if (kind < 0.9) this.isolate(this.members.find(({ isLeader }) => isLeader) ?? member);
    else if (this.members.every((one) => one === member || (one.isUp && one.votes))) this.lose(member);
  }

  private isolate(member: LogMember): void {
    for (const other of this.members) if (other !== member) this.log.raft.cut(member, other);
  }

  private start(member: LogMember): void {
    if (!member.isUp) this.log.raft.start(member);
  }

  /** The member comes back with an empty volume. */
  private lose(member: LogMember): void {
    this.log.stop(member);
    this.log.raft.wipe(member, `${member.id.split('.')[0]}.${++this.volumes}`);
  }

  /**
   * Runs one client, which sends orders one at a time and retries each until it is acknowledged or runs out of
   * attempts.
   */
  private async order(client: number): Promise<void> {
    for (let index = 0; !this.isOver; index++) {
      const sent: Sent = { clientOrderId: `${client}-${index}`, orderId: undefined, isUncertain: false };
      this.sent.push(sent);
      const attempts = 1 + Math.floor(this.random() * 6);
      for (let attempt = 0; attempt < attempts && sent.orderId === undefined; attempt++) await this.attempt(sent);
      // Resend some orders, like a client that did not receive the response.
      if (this.random() < 0.2) await this.attempt(sent);
    }
  }

  private async readOn(): Promise<void> {
    while (!this.isOver) await this.read();
  }

  private async attempt(sent: Sent): Promise<void> {
    const book = await this.anyBook();
    if (book === undefined) return;
    const { clientOrderId } = sent;
    const side = this.random() < 0.5 ? 0 : 1;
    const price = 100 + Number(clientOrderId.split('-')[1]);
    const terms = { type: 'limit', timeInForce: 'GTC', postOnly: false, price, quantity: 5 } as const;
    const command = {
      kind: 'place',
      timeMs: this.clock.now(),
      account: clientOrderId,
      clientOrderId,
      symbol: 'BTC-EUR',
    } as const;
    try {
      const outcome = await book.sequencer.submit({ ...command, ...terms, side });
      if (outcome.kind !== 'order') return;
      const { id } = outcome.order;
      if (sent.orderId !== undefined && sent.orderId !== id) {
        this.broken.push(`${clientOrderId} was acknowledged as ${sent.orderId} and as ${id}`);
      }
      sent.orderId = id;
    } catch (error) {
      if (!DEFINITE_REJECTIONS.has((error as CodedError).code)) sent.isUncertain = true;
    }
  }

  /** Checks that a read after a member's read barrier sees the orders acknowledged before it. */
  private async read(): Promise<void> {
    const book = await this.anyBook();
    const before = this.sent.filter(({ orderId }) => orderId !== undefined).slice(-20);
    try {
      await book?.store.log.barrier();
    } catch {
      return;
    }
    if (book === undefined) return;
    for (const { clientOrderId, orderId } of before) {
      const found = book.store.exchange.orders.byClientId(clientOrderId, clientOrderId);
      if (found?.id !== orderId)
        this.broken.push(`a read after a read barrier did not see the acknowledged order ${clientOrderId}`);
    }
  }

  /** Waits a random delay and picks a running member, usually a leader. Resolves to undefined if none is running. */
  private async anyBook(): Promise<RunningBook | undefined> {
    await new Promise<void>((resolve) => this.clock.setTimer(this.random() * 50, resolve));
    const running = this.books.map(({ running: one }) => one).filter((one) => one !== undefined);
    const leading = running.filter(({ store }) => store.log.isLeading);
    return this.pick(leading.length > 0 && this.random() < 0.9 ? leading : running);
  }

  /** Heals all faults, and waits until the members have converged and accepted one more order. */
  private async heal(haveClientsFinished: () => boolean): Promise<void> {
    const { raft } = this.log;
    const last: Sent = { clientOrderId: 'last-0', orderId: undefined, isUncertain: false };
    this.sent.push(last);
    let isInFlight = false;
    this.log.heal();
    for (const member of this.members) this.start(member);
    for (
      let step = 0;
      step < HEALED_STEPS && !(last.orderId !== undefined && haveClientsFinished() && this.isSettled());
      step++
    ) {
      if (!isInFlight && this.isSettled()) {
        isInFlight = true;
        void this.attempt(last).then(() => {
          isInFlight = false;
        });
      }
      const leaders = this.members.filter(({ isLeader }) => isLeader);
      if (leaders.length === 0) this.log.elect(this.pick(this.members));
      for (const leader of leaders) for (const follower of this.members) raft.replicate(leader, follower, 50);
      await this.restartBooks(1);
      await this.clock.advance(100);
    }
    if (last.orderId === undefined) this.broken.push('the order book accepts no orders after all faults have healed');
    if (!haveClientsFinished()) this.broken.push('a client never received a response');
    if (!this.isSettled()) this.broken.push('the members did not converge after all faults had healed');
  }

  private isSettled(): boolean {
    const [leader, second] = this.members.filter(({ isLeader }) => isLeader);
    if (leader === undefined || second !== undefined) return false;
    const logs = this.books.map(({ running }) => running?.store.log);
    const isLed = logs[this.members.indexOf(leader)]?.isLeading === true;
    const sequences = new Set(logs.map((log) => log?.lastSequence));
    return isLed && sequences.size === 1 && this.members.every(({ committed }) => committed === leader.last);
  }

  private async compare(): Promise<void> {
    const exchanges = this.books.map(({ running }) => running?.store.exchange).filter((one) => one !== undefined);
    const [first] = exchanges;
    if (first === undefined) return;
    if (new Set(exchanges.map(digest)).size > 1) this.broken.push('the members have different order book states');
    for (const { clientOrderId, orderId, isUncertain } of this.sent) {
      const found = first.orders.byClientId(clientOrderId, clientOrderId)?.id;
      if (orderId !== undefined && found !== orderId) {
        this.broken.push(`${clientOrderId} was acknowledged as ${orderId}, and is ${found ?? 'lost'}`);
      }
      if (orderId === undefined && !isUncertain && found !== undefined) {
        this.broken.push(`${clientOrderId} is in the order book, although its client received a definite rejection`);
      }
    }
  }

  private pick<T>(from: readonly T[]): T {
    return from[Math.floor(this.random() * from.length)] as T;
  }
}
