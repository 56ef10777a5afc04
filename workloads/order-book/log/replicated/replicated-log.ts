import { createConnection } from 'node:net';
import type { Duplex } from 'node:stream';
import { CodedError } from '@sluice/kit';
import { type Clock, every, pause } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../../errors.ts';
import type { Batch, CommandLog } from '../command-log.ts';
import { encodeHeader, type Frame } from '../journal/frame.ts';
import { after, beginning, follows, frameAt } from './position.ts';
import { Proposals } from './proposals.ts';
import {
  type AdminRequest,
  type AdminResponse,
  busy,
  type Connect,
  encodeAdminRequest,
  hello,
  type LogStatus,
  messages,
  noSnapshot,
  ping,
  proposal,
  type Role,
  type SidecarMessage,
  type SnapshotRequest,
} from './protocol.ts';
import { sendSnapshot } from './send-snapshot.ts';
import { receiveSnapshot } from './snapshot-content.ts';

/**
 * The replicated state machine, whose state is a function of the committed entries. Its methods are called
 * sequentially.
 */
export interface Replica {
  /** Whether the replica's state is serving clients, in which case a snapshot cannot replace it. */
  readonly isOpen: boolean;
  /** True while an open replica is still being checked, and nothing else uses its state. */
  readonly isAdmitting?: boolean;
  /** Applies commands that were proposed by another process. */
  apply(frame: Frame): void;
  /**
   * Called after the batch at log index `entry` is applied, whichever member proposed it. All members have the same
   * state at this point.
   */
  applied(entry: number): void;
  /** Replaces the entire state with a snapshot's content. Empty content means the initial state. */
  restore(content: Buffer): void;
  /**
   * Called when the Raft sidecar requests a snapshot. It must capture the state before it returns, because later
   * entries are applied while it passes the encoded state to `send`.
   */
  snapshot(send: (content: Uint8Array) => Promise<void>): Promise<void>;
  /** Called when this member has become the leader and has applied all previously committed entries. */
  lead(): void;
  /**
   * Called when this member loses leadership. New batches are rejected, and in-flight batches are settled as soon as
   * their outcome is known.
   */
  follow(): void;
}

export interface ReplicatedLogOptions {
  readonly clock: Clock;
  readonly log: Logger;
  /** The path of the Raft sidecar's Unix socket. */
  readonly path: string;
  readonly replica: Replica;
  /** Opens the connection. Default: connect to the Unix socket at `path`. */
  readonly connect?: Connect;
}

/** The maximum payload size: the Raft sidecar's batch size limit, minus room for the frame header. */
const MAX_BATCH_BYTES = (4 << 20) - 64;
const PING_MS = 250;
/**
 * The maximum number of batches in flight. A follower acknowledges one while the next are in transit, and a deeper
 * pipeline would only make the batches smaller.
 */
const DEPTH = 8;
/**
 * The number of pings to the Raft sidecar after which clients that are waiting for a batch are told that its outcome is
 * unknown. The next leader normally reports the outcome within one election, but that is impossible without a quorum or
 * if the sidecar hangs.
 */
const MAX_PINGS_WITHOUT_OUTCOME = 20;
const RECONNECT_MS = 50;

/**
 * The client of the Raft sidecar. It keeps a replica up to date with the replicated log, and proposes batches while
 * this member is the leader. If the sidecar restarts, it reconnects and resumes from the replica's position.
 */
export class ReplicatedLog implements CommandLog {
  readonly depth = DEPTH;
  /**
   * The error of a permanent failure, such as when the replica cannot apply a batch or restore a snapshot. A lost
   * connection is retried and does not count as one.
   */
  failure: CodedError | undefined;
  /** The Raft role that the sidecar last reported. */
  role: Role = { role: 'Follower', term: 0, leader: '' };
  /** The IDs of the other members, as of the last `status` response. */
  others: readonly string[] = [];
  /** The response to the latest `status` request. */
  lastStatus: LogStatus | undefined;
  private readonly options: ReplicatedLogOptions;
  private position = beginning;
  /** The index of the last log entry that the replica applied. */
  private index = 0;
  /** The sequence number of the last proposed command. */
  private proposedSequence = 0;
  /** Whether this member is the leader and accepts batches. */
  isLeading = false;
  /** The ID of the member whose log the replica follows. */
  member: string | undefined;
  /** Why the last connection ended. It is kept so that retries that fail in the same way are logged only once. */
  private lastFailure = '';
  /**
   * The number of pings since the sidecar last reported a proposal's outcome, counted only while proposals are in
   * flight.
   */
  private pingsWithoutOutcome = 0;
  private pingedMs = 0;
  private connection: Duplex | undefined;
  /** The connection, set only after the sidecar has sent its member ID. */
  private socket: Duplex | undefined;
  private readonly proposals = new Proposals();
  private readonly pendingRequests = new Map<number, (answer: AdminResponse) => void>();
  private numbers = 0;
  private lastBarrier: Promise<void> = Promise.resolve();
  private nextBarrier: Promise<void> | undefined;
  private readonly stop = new AbortController();
  private readonly running: Promise<void>;

  constructor(options: ReplicatedLogOptions) {
    this.options = options;
    this.running = this.run();
  }

  /** The index of the log entry that started the current leadership. */
  get epoch(): number {
    return this.position.epoch;
  }

  /** Whether the Raft sidecar is connected and can therefore report the leader. */
  get isConnected(): boolean {
    return this.socket !== undefined;
  }

  /** The sequence number of the last command that the replica applied. */
  get lastSequence(): number {
    return this.position.lastSequence;
  }

  /**
   * Proposes a batch of at most MAX_BATCH_BYTES, ordered after all earlier batches. If it is rejected with
   * SLUICE_NOT_LEADER or SLUICE_OVERLOADED, no member ever applies it. With SLUICE_OUTCOME_UNKNOWN, it may still be
   * committed, and is then passed to `Replica.apply`. The next leader knows the outcome by the time it takes over.
   */
  propose(batch: Batch): void {
    const { count, payload } = batch;
    const rejected = (error: CodedError): void => batch.rejected(error);
    if (payload.length > MAX_BATCH_BYTES)
      throw new RangeError(`a batch of ${payload.length} bytes exceeds the limit of ${MAX_BATCH_BYTES} bytes`);
    if (!this.isLeading) {
      rejected(this.notLeaderError());
      return;
    }
    if (this.proposals.isFull) {
      const message = 'The request was rejected because too many commands are waiting to be replicated. Retry later.';
      rejected(new CodedError(errors.overloaded, message));
      return;
    }
    const frame = { firstSequence: this.proposedSequence + 1, epoch: this.position.epoch, count, payload };
    this.proposedSequence += count;
    this.enqueue(frame, [encodeHeader(frame), payload], () => batch.committed(), rejected);
  }

  /**
   * Resolves when the replica has applied everything that was committed before the call, so that a subsequent read is
   * not stale, without relying on clocks. Rejects with SLUICE_NOT_LEADER.
   */
  barrier(): Promise<void> {
    // Callers that arrive while a barrier is in flight share the next one, because the in-flight barrier may predate
    // their request.
    this.nextBarrier ??= this.lastBarrier.then(() => {
      this.nextBarrier = undefined;
      const barrier = this.proposeBarrier();
      this.lastBarrier = barrier.catch(() => undefined);
      return barrier;
    });
    return this.nextBarrier;
  }

  /**
   * Sends a request to the Raft sidecar. A `status` request resolves to the status. Rejects with the sidecar's error
   * message, or if there is no connection.
   */
  async ask(ask: AdminRequest): Promise<LogStatus | undefined> {
    const { socket } = this;
    if (socket === undefined)
      throw new CodedError(errors.logUnavailable, 'This member is not connected to its Raft sidecar.');
    const id = ++this.numbers;
    const response = new Promise<AdminResponse>((resolve) => this.pendingRequests.set(id, resolve));
    socket.write(encodeAdminRequest(id, ask));
    const { error, status } = await response;
    if (error !== undefined) throw new CodedError(errors.logUnavailable, `${error.message} (${error.code})`);
    return status;
  }

  /**
   * Resolves when the replica has applied everything that was committed as of this member's last contact with a leader.
   */
  async caughtUp(): Promise<void> {
    const { signal } = this.stop;
    for (;;) {
      const status = await this.ask({ do: 'status' }).catch(() => undefined);
      // The status arrives after the log entries through index `status.told`, so those are already applied.
      if (status !== undefined && status.leader !== '' && status.committed > 0 && status.told >= status.committed)
        return;
      await pause(this.options.clock, RECONNECT_MS, signal);
    }
  }

  /** Marks the log as failed until the process restarts. `why` is the start of the error message. */
  failPermanently(why: string): void {
    this.fail(why);
    this.connection?.destroy();
  }

  /** Disconnects from the Raft sidecar. Pending proposals may still be committed. */
  async close(): Promise<void> {
    this.stop.abort();
    this.connection?.destroy();
    await this.running;
  }

  /**
   * Proposes an entry without a batch. The Raft library's own leadership check is not sufficient, because it also
   * counts responses to earlier requests.
   */
  private proposeBarrier(): Promise<void> {
    return new Promise((resolve, reject) => {
      if (this.isLeading) this.enqueue(undefined, [], resolve, reject);
      else reject(this.notLeaderError());
    });
  }

  private enqueue(
    frame: Frame | undefined,
    parts: readonly Uint8Array[],
    committed: () => void,
    rejected: (error: CodedError) => void,
  ): void {
    const number = ++this.numbers;
    this.proposals.add({ number, frame, bytes: proposal(number, ...parts), committed, rejected });
    this.send();
  }

  private send(): void {
    for (let next = this.proposals.next(); next !== undefined; next = this.proposals.next()) {
      this.socket?.write(next.bytes);
    }
  }

  private async run(): Promise<void> {
    const { clock, log, path, connect = createConnection } = this.options;
    const { signal } = this.stop;
    while (!signal.aborted) {
      const socket = connect(path);
      this.connection = socket;
      socket.on('error', () => undefined);
      socket.write(hello(this.index));
      this.pingedMs = clock.monotonic();
      const stopPinging = every(clock, PING_MS, () => this.ping(socket));
      try {
        await this.follow(socket);
      } catch (error) {
        const why = (error as Error).message;
        if (!signal.aborted && why !== this.lastFailure)
          log.warn({ err: error, failing: 'sidecar' }, 'lost the connection to the Raft sidecar; reconnecting');
        this.lastFailure = why;
      }
      stopPinging();
      socket.destroy();
      this.disconnected();
      await pause(clock, RECONNECT_MS, signal).catch(() => undefined);
    }
  }

  /**
   * Tells the sidecar that the order book is applying commands, if they have blocked the ping timer. A leadership
   * transfer would not help, because every member must apply the same commands.
   */
  reportProgress(): void {
    const nowMs = this.options.clock.monotonic();
    if (nowMs - this.pingedMs < 2 * PING_MS) return;
    this.pingedMs = nowMs;
    this.socket?.write(busy);
  }

  private ping(socket: Duplex): void {
    this.pingedMs = this.options.clock.monotonic();
    socket.write(ping);
    this.pingsWithoutOutcome = this.proposals.inFlight === 0 ? 0 : this.pingsWithoutOutcome + 1;
    if (this.pingsWithoutOutcome > MAX_PINGS_WITHOUT_OUTCOME)
      socket.destroy(new Error('The Raft sidecar did not report the outcome of the pending batches in time.'));
  }

  private disconnected(): void {
    this.socket = undefined;
    this.setLeads(false);
    // In-flight batches may still be committed. They then arrive as if another process had proposed them.
    this.rejectAll(new CodedError(errors.outcomeUnknown));
    const error = { code: 'SLUICE_LOG_GONE', message: 'The connection to the Raft sidecar was lost.' };
    for (const [id, settle] of this.pendingRequests) settle({ id, error });
    this.pendingRequests.clear();
  }

  /** Processes messages until the connection closes. The socket buffer provides backpressure to the sidecar. */
  private async follow(socket: Duplex): Promise<void> {
    const incoming = messages(socket);
    for await (const message of incoming) {
      if (message.kind === 'welcome') this.handleWelcome(message.member, socket);
      else if (message.kind === 'restore') await this.restore(message, incoming, socket);
      else this.handleMessage(message, socket);
    }
  }

  /**
   * Handles the sidecar's welcome message. A different member ID means a different volume and possibly a different log,
   * in which the replica's position is meaningless.
   */
  private handleWelcome(member: string, socket: Duplex): void {
    const isAnother = this.member !== undefined && this.member !== member;
    this.member = member;
    this.socket = socket;
    if (!isAnother) return;
    if (!this.failIfStateInUse()) this.clear();
    throw new Error(
      `The Raft sidecar has the new member ID ${member}, so the local state must be rebuilt from its log.`,
    );
  }

  private clear(): void {
    this.position = beginning;
    this.index = 0;
    this.options.replica.restore(Buffer.alloc(0));
  }

  private handleMessage(message: SidecarMessage, socket: Duplex): void {
    switch (message.kind) {
      case 'entry':
        this.index = message.index;
        this.handleEntry(message.batch);
        return;
      case 'own':
        this.index = message.index;
        this.handleOwnEntry(message.number);
        return;
      case 'epoch':
        this.index = message.index;
        this.beginEpoch(message.isOurs);
        return;
      case 'snapshot':
        this.snapshot(message, socket);
        return;
      case 'role':
        // Clear the last connection failure only when the role arrives, because the role follows any snapshot, and
        // restoring that snapshot may be what failed before.
        if (this.lastFailure !== '') this.options.log.info({ recovered: 'sidecar' }, 'reconnected to the Raft sidecar');
        this.lastFailure = '';
        // A removed member keeps its last known leader, so that it can forward the requests that it still receives.
        this.role =
          message.removed === true && message.leader === '' ? { ...message, leader: this.role.leader } : message;
        if (message.role !== 'Leader') this.setLeads(false);
        return;
      case 'answer':
        if (message.status !== undefined) {
          this.others = othersIn(message.status);
          this.lastStatus = message.status;
        }
        this.pendingRequests.get(message.id)?.(message);
        this.pendingRequests.delete(message.id);
        return;
      case 'error':
        throw new CodedError(errors.logUnavailable, `${message.message} (${message.code})`);
      default:
        throw new RangeError(`unexpected ${message.kind} frame from the Raft sidecar`);
    }
  }

  private handleEntry(batch: Buffer): void {
    this.apply(() => {
      const frame = frameAt(this.position, batch);
      if (frame === undefined) return;
      this.position = after(this.position, frame);
      this.options.replica.apply(frame);
      this.options.replica.applied(this.index);
    });
  }

  private handleOwnEntry(number: number): void {
    const own = this.proposals.find(number);
    // Ignore a proposal that is no longer pending: it was rejected when a new epoch started after it was sent.
    if (own === undefined) return;
    if (own.frame !== undefined) {
      // Skip this batch if an earlier one was lost. A new epoch will follow and reject all pending proposals.
      if (!follows(this.position, own.frame)) return;
      this.position = after(this.position, own.frame);
    }
    this.proposals.remove(own);
    this.pingsWithoutOutcome = 0;
    this.apply(() => {
      own.committed();
      if (own.frame !== undefined) this.options.replica.applied(this.index);
    });
    this.send();
  }

  /**
   * Runs `batch` and fails permanently if it throws, because a partially applied batch would make this member diverge
   * from the others.
   */
  private apply(batch: () => void): void {
    try {
      batch();
    } catch (cause) {
      this.options.log.error({ err: cause, failing: 'replica' }, 'a committed batch could not be applied');
      this.fail('A committed batch could not be applied', cause);
      throw cause;
    }
  }

  private fail(why: string, cause?: unknown): void {
    const message = `${why}. This member rejects requests until it restarts. Send them to another member.`;
    this.failure = new CodedError(errors.replicaFailed, message, { cause });
    this.stop.abort();
  }

  /**
   * Called before the state is replaced. If the state is already in use, fails this log permanently and returns true.
   */
  private failIfStateInUse(): boolean {
    const { isOpen, isAdmitting = false } = this.options.replica;
    if (!isOpen || isAdmitting) return false;
    this.options.log.warn({ entry: this.index }, 'this member must restart to load a snapshot from its Raft sidecar');
    this.fail('The other members have compacted log entries that this member still needs');
    return true;
  }

  /** Starts a new epoch. Proposals that have not been committed by this point are never applied. */
  private beginEpoch(isOurs: boolean): void {
    this.position = { ...this.position, epoch: this.index };
    this.proposedSequence = this.position.lastSequence;
    // Step down first, because a rejected caller may immediately propose again.
    if (!isOurs) this.setLeads(false);
    this.rejectAll(this.notLeaderError());
    this.setLeads(isOurs);
  }

  /**
   * Rejects all pending proposals. `inFlightError` is the error for in-flight batches. Queued batches were never sent and
   * barriers have no effect, so those get SLUICE_NOT_LEADER.
   */
  private rejectAll(inFlightError: CodedError): void {
    const { sent, waiting } = this.proposals.removeAll();
    this.pingsWithoutOutcome = 0;
    for (const { frame, rejected } of sent) rejected(frame === undefined ? this.notLeaderError() : inFlightError);
    for (const { rejected } of waiting) rejected(this.notLeaderError());
  }

  private notLeaderError(): CodedError {
    const { leader } = this.role;
    if (leader === '' || leader === this.member) return new CodedError(errors.notLeader);
    const message = `The request was rejected because this member is not the leader. Retry it, or send it to the leader, ${leader}.`;
    return new CodedError(errors.notLeader, message);
  }

  private setLeads(leads: boolean): void {
    if (this.isLeading === leads) return;
    this.isLeading = leads;
    if (leads) this.options.replica.lead();
    else this.options.replica.follow();
  }

  private snapshot(request: SnapshotRequest, socket: Duplex): void {
    const { replica, log, path, connect = createConnection } = this.options;
    const { position } = this;
    const send = (content: Uint8Array): Promise<void> => sendSnapshot(connect(path), request, position, content);
    replica.snapshot(send).catch((error: unknown) => {
      log.warn({ err: error }, 'the snapshot could not be written');
      socket.write(noSnapshot(request.id));
    });
  }

  private async restore(
    { index, bytes }: { readonly index: number; readonly bytes: number },
    incoming: AsyncGenerator<SidecarMessage>,
    socket: Duplex,
  ): Promise<void> {
    // In-flight proposals may be included in the snapshot or may follow it. After a reconnect, they arrive as if
    // another process had proposed them.
    if (this.proposals.inFlight > 0)
      throw new Error('Received a snapshot while batches were in flight; reconnecting to the Raft sidecar.');
    if (this.failIfStateInUse())
      throw new Error('Cannot install a snapshot while serving clients; this member must restart.');
    const { replica } = this.options;
    this.setLeads(false);
    try {
      const { position, content } = await receiveSnapshot(bytes, incoming, (message) =>
        this.handleMessage(message, socket),
      );
      replica.restore(content);
      this.position = position;
      this.index = index;
    } catch (error) {
      // Discard the partially restored state.
      this.clear();
      throw error;
    }
  }
}

function othersIn({ member: own, members }: LogStatus): string[] {
  return (members ?? []).map(({ member }) => member).filter((member) => member !== own);
}
