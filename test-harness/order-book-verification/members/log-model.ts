import { type Duplex, duplexPair } from 'node:stream';
import { frame, u64 } from '../../../workloads/order-book/log/replicated/protocol.ts';
import { takeFrames } from '../../../workloads/order-book/log/replicated/testing/take-frames.ts';
import { type LogMember, RaftModel, type Snapshot } from './raft-model.ts';

/**
 * Size of the header before a batch: the proposer's ID and the batch number. An entry with number 0 starts an epoch.
 */
const HEAD_BYTES = 16;

/** The connection of an order book process, as in `session.go`. */
interface Session {
  readonly id: number;
  readonly socket: Duplex;
  /** Index of the last entry sent to the order book. */
  told: number;
  lastRole: string;
}

interface WantedSnapshot {
  readonly id: number;
  readonly index: number;
  isRequested: boolean;
  readonly pieces: Buffer[];
  readonly settle: (error?: string) => void;
}

/** Simulates the Raft sidecar without processes, disks or a network. The real one is in `workloads/order-book-log`. */
export class LogModel {
  readonly raft: RaftModel;
  private readonly sessions = new Map<LogMember, Session>();
  private readonly wanted = new Map<LogMember, WantedSnapshot>();
  /**
   * Leaders that are transferring leadership, and therefore drop proposed batches. After a failed transfer, a leader
   * accepts batches again for a while before it starts a new epoch because of the dropped ones.
   */
  private readonly handingOver = new Set<LogMember>();
  private readonly needEpoch = new Set<LogMember>();
  private readonly trailing: number;
  private numbers = 0;

  constructor(ids: readonly string[], trailing: number) {
    this.trailing = trailing;
    this.raft = new RaftModel(ids, (member) => this.feed(member));
  }

  /** Returns the socket that an order book would get from `createConnection`. */
  connect(member: LogMember): Duplex {
    const [book, socket] = duplexPair();
    book.once('close', () => socket.destroy());
    socket.once('close', () => book.destroy());
    socket.on('error', () => undefined);
    if (member.isUp) takeFrames(socket, (kind, body) => this.take(member, socket, kind, body));
    else setImmediate(() => socket.destroy());
    return book;
  }

  /** Simulates the exit of the member's Raft sidecar. */
  stop(member: LogMember): void {
    this.sessions.get(member)?.socket.destroy();
    this.sessions.delete(member);
    this.abandon(member, 'the Raft sidecar exited');
    this.raft.stop(member);
  }

  /** Starts a leadership transfer that will fail. */
  tryHandOver(member: LogMember): void {
    this.handingOver.add(member);
  }

  /**
   * Advances all leadership transfers by one step: first the leader accepts batches again, then it starts a new epoch.
   */
  settle(): void {
    for (const member of this.needEpoch) this.beginEpoch(member);
    this.needEpoch.clear();
    for (const member of this.handingOver) this.needEpoch.add(member);
    this.handingOver.clear();
  }

  /** Heals all partitions and finishes all leadership transfers. Lost data stays lost. */
  heal(): void {
    this.raft.heal();
    this.settle();
    this.settle();
  }

  /** Makes the member start an election. If it wins, it starts an epoch, as in `member.go`. */
  elect(member: LogMember): void {
    if (this.raft.elect(member)) this.beginEpoch(member);
  }

  /** Starts an epoch, which voids all earlier proposals that are not yet in the log. */
  private beginEpoch(member: LogMember): void {
    if (!member.isLeader) return;
    this.raft.append(member, Buffer.concat([u64(this.sessions.get(member)?.id ?? 0), u64(0), Buffer.from(member.id)]));
  }

  private take(member: LogMember, socket: Duplex, kind: number, body: Buffer): void {
    const session = this.sessions.get(member);
    if (!member.isUp) socket.destroy();
    else if (kind === 1) this.welcome(member, socket, Number(body.readBigUInt64LE(1)));
    else if (kind === 7 || kind === 10) this.save(member, socket, Number(body.readBigUInt64LE(1)), kind === 7);
    else if (kind === 4) this.takePiece(member, socket, body);
    else if (session?.socket !== socket) return;
    else if (kind === 2 && member.isLeader && !this.handingOver.has(member))
      this.raft.append(member, Buffer.concat([u64(session.id), body]));
    else if (kind === 5) this.abandon(member, 'the order book could not write the snapshot');
    else if (kind === 6) this.respond(member, session, JSON.parse(body.toString('utf8')));
  }

  private welcome(member: LogMember, socket: Duplex, after: number): void {
    const session = { id: ++this.numbers, socket, told: after, lastRole: '' };
    this.sessions.get(member)?.socket.destroy();
    this.sessions.set(member, session);
    socket.once('close', () => {
      if (this.sessions.get(member) !== session) return;
      this.sessions.delete(member);
      this.abandon(member, 'no order book is connected');
    });
    socket.write(frame(1, Buffer.from(JSON.stringify({ book: 'simulated', member: member.id }))));
    if (after === 0 && member.snapshot !== undefined) this.restore(session, member.snapshot);
    this.beginEpoch(member);
    this.feed(member);
  }

  /**
   * Sends this member's order book any role change, snapshot request and committed entries that it has not received.
   */
  private feed(member: LogMember): void {
    const session = this.sessions.get(member);
    if (session === undefined || !member.isUp) return;
    const role = JSON.stringify(roleOf(member));
    if (role !== session.lastRole) session.socket.write(frame(8, Buffer.from(role)));
    session.lastRole = role;
    for (;;) {
      const wanted = this.wanted.get(member);
      if (wanted !== undefined && !wanted.isRequested && session.told >= wanted.index) {
        wanted.isRequested = true;
        // Every second request is that of a sidecar without `save`.
        session.socket.write(frame(7, u64(wanted.id), ...(wanted.id % 2 === 0 ? [u64(1)] : [])));
      }
      if (session.told >= member.committed) return;
      const index = session.told + 1;
      if (member.entry(index) === undefined && member.snapshot !== undefined) this.restore(session, member.snapshot);
      else this.deliver(member, session.socket, index, session.id);
      session.told = Math.max(index, session.told);
    }
  }

  private deliver(member: LogMember, socket: Duplex, index: number, session: number): void {
    const { data, term } = member.entry(index) ?? { term: 0 };
    if (data === undefined) return;
    const isOwn = Number(data.readBigUInt64LE(0)) === session;
    const [number, batch] = [data.subarray(8, HEAD_BYTES), data.subarray(HEAD_BYTES)];
    const head = [u64(index), u64(term)];
    if (number.readBigUInt64LE() === 0n) socket.write(frame(4, ...head, u64(isOwn ? 1 : 0), batch));
    else if (isOwn) socket.write(frame(3, ...head, number));
    else socket.write(frame(2, ...head, batch));
  }

  private restore(session: Pick<Session, 'socket' | 'told'>, { index, content }: Snapshot): void {
    session.socket.write(frame(5, u64(index), u64(content.length)));
    session.socket.write(frame(6, content));
    session.told = index;
  }

  private respond(member: LogMember, session: Session, request: { readonly id: number; readonly do: string }): void {
    const reply = (more: object): void => {
      session.socket.write(frame(9, Buffer.from(JSON.stringify({ id: request.id, ...more }))));
    };
    const failed = (message: string): void => reply({ error: { code: 'SLUICE_LOG_FAILED', message } });
    if (request.do === 'snapshot') {
      this.abandon(member, 'a newer snapshot request replaced this one');
      const settle = (error?: string): void => (error === undefined ? reply({}) : failed(error));
      this.wanted.set(member, { id: ++this.numbers, index: member.committed, isRequested: false, pieces: [], settle });
      this.feed(member);
    } else if (request.do === 'status') reply({ status: this.statusOf(member, session) });
    else failed('the simulated Raft sidecar does not support this request');
  }

  private statusOf(member: LogMember, { told }: Session): object {
    const members = this.raft.members.map(({ id, votes }) => ({ member: id, address: '', votes }));
    const { committed, last, snapshot } = member;
    return { ...roleOf(member), member: member.id, committed, told, last, snapshot: snapshot?.index ?? 0, members };
  }

  /** Serves the connection that sends a snapshot. See `save.go`. */
  private save(member: LogMember, socket: Duplex, id: number, withLog: boolean): void {
    const wanted = this.wanted.get(member);
    if (wanted?.id !== id) {
      socket.destroy();
      return;
    }
    if (withLog) {
      const copy = { socket, told: 0 };
      if (member.snapshot !== undefined) this.restore(copy, member.snapshot);
      for (let index = copy.told + 1; index <= wanted.index; index++) this.deliver(member, socket, index, 0);
    }
    socket.write(frame(11));
  }

  private takePiece(member: LogMember, socket: Duplex, body: Buffer): void {
    const wanted = this.wanted.get(member);
    if (wanted?.id !== Number(body.readBigUInt64LE(0))) return;
    if (body.length > 8) {
      wanted.pieces.push(body.subarray(8));
      return;
    }
    this.wanted.delete(member);
    const { index, pieces } = wanted;
    const term = member.termAt(index);
    if (term >= 0) this.raft.compact(member, { index, term, content: Buffer.concat(pieces) }, this.trailing);
    wanted.settle();
    socket.end();
  }

  private abandon(member: LogMember, why: string): void {
    const wanted = this.wanted.get(member);
    this.wanted.delete(member);
    wanted?.settle(why);
  }
}

function roleOf({ isLeader, term, leader }: LogMember): object {
  return { role: isLeader ? 'Leader' : 'Follower', term, leader };
}
