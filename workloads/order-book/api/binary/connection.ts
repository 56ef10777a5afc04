import type { Duplex } from 'node:stream';
import type { Clock } from '@sluice/runtime/clock';
import { spend } from '../../exchange/storage/spent-buffers.ts';
import { codeNumber, type ErrorName, endOf } from './codes.ts';
import { FRAME_BYTES } from './command-frame.ts';
import { type Credentials, readHello } from './hello.ts';
import { ReceiveBuffer } from './receive-buffer.ts';
import { type End, encodeEnd } from './response-frame.ts';
import { ResponseQueue } from './response-queue.ts';

export interface ConnectionLimits {
  /** Maximum number of in-flight commands. At the limit, the socket is not read. */
  readonly window: number;
  /** Timeout in ms for the hello, or the rest of a partial frame, to arrive. */
  readonly frameMs: number;
  /** Timeout in ms for the client to read pending results. */
  readonly readerMs: number;
}

/** Accepts the commands of one account. */
export interface Intake {
  /**
   * Accepts the first `count` frames of `bytes`, stopping at the first malformed one, and returns the number accepted.
   * Writes their results to `responses` and then calls `onCompleted`. The caller may reuse `bytes` after this returns.
   */
  take(bytes: Buffer, count: number, responses: ResponseQueue, onCompleted: () => void): number;
}

/** What an authenticated client gets: the welcome frame to send to it, and the `Intake` that accepts its commands. */
export interface Logon {
  readonly welcome: Buffer;
  readonly intake: Intake;
}

/** The socket interface that a connection needs. */
type ClientSocket = Duplex & {
  setNoDelay(noDelay: boolean): unknown;
  setKeepAlive(enable: boolean, initialDelayMs: number): unknown;
};

export interface ConnectionOptions {
  readonly socket: ClientSocket;
  readonly clock: Clock;
  readonly limits: ConnectionLimits;
  /** Returns how many more commands the order book can accept now, across all connections. */
  readonly room: () => number;
  /** Authenticates the client. Rejects with the coded error to send to it. */
  readonly admit: (credentials: Credentials) => Promise<Logon>;
  /** Called once with the error number that ended the connection, or 0 if the client closed it cleanly. */
  readonly onEnded: (code: number) => void;
  /**
   * Whether another order book member forwards this connection, in which case the input may stop in the middle of a
   * frame. Default false.
   */
  readonly isTunnel?: boolean;
}

/** How long to wait for the client to read the end frame. */
const LINGER_MS = 1_000;

/**
 * One client connection: a hello, a welcome, and then commands and their results in order. Memory is bounded: at most
 * one socket read is buffered, and reading pauses while a full window of commands waits for the disk or for the client
 * to read the results.
 */
export class Connection {
  private readonly options: ConnectionOptions;
  private intake: Intake | undefined;
  /** Bytes that were read but not yet consumed. */
  private readonly held = new ReceiveBuffer();
  /**
   * The queue of command results. It is allocated only after authentication, so that unauthenticated connections cannot
   * hold this memory.
   */
  private responses: ResponseQueue | undefined;
  private isSendDue = false;
  /** The end frame to send after all results. Undefined if the client closed the connection cleanly. */
  private last: End | undefined;
  private state: 'hello' | 'admitting' | 'open' | 'ending' = 'hello';
  private inputEnded = false;
  private endCode = 0;
  /** Monotonic time in ms since which a hello or frame has been incomplete. Undefined between frames. */
  private incompleteSince: number | undefined;
  /** Monotonic time in ms since which results have been waiting for the client to read them. */
  private blockedSince: number | undefined;
  /** Monotonic time in ms at which the socket was half-closed, after any end frame. */
  private endingSince: number | undefined;

  constructor(options: ConnectionOptions) {
    this.options = options;
    const { socket, clock, onEnded } = options;
    this.incompleteSince = clock.monotonic();
    socket.setNoDelay(true);
    // Without keepalive, a peer that vanished without closing would keep its connection slot.
    socket.setKeepAlive(true, 30_000);
    socket.on('data', (chunk) => {
      this.onData(chunk);
      this.held.keep();
      spend(chunk.length);
    });
    socket.on('end', () => this.onInputEnd());
    // The close event that follows does the cleanup. A broken connection is not an order book error.
    socket.on('error', () => undefined);
    socket.on('close', () => {
      this.state = 'ending';
      onEnded(this.endCode);
    });
  }

  /** Enforces the timeouts that had expired at the monotonic time `now`. Called about once per second. */
  checkTime(now: number): void {
    const { frameMs, readerMs } = this.options.limits;
    const { incompleteSince, blockedSince, endingSince, state } = this;
    if (state === 'ending') {
      if (endingSince !== undefined && now - endingSince >= LINGER_MS) this.options.socket.destroy();
    } else if (blockedSince !== undefined && now - blockedSince >= readerMs) {
      this.end('slowReader', `The client did not read its results for ${readerMs} ms, so the connection was closed.`);
    } else if (incompleteSince !== undefined && now - incompleteSince >= frameMs) {
      const what = state === 'hello' ? 'The hello message' : 'The rest of a frame';
      this.end('frameTimeout', `${what} did not arrive within ${frameMs} ms.`);
    }
  }

  /** Resumes a paused connection. Called after the order book has applied commands and may have capacity again. */
  wake(): void {
    if (this.options.socket.isPaused()) this.takeFrames();
  }

  /** Stops accepting commands, sends the results of in-flight ones and then an end frame, and closes the connection. */
  end(name: ErrorName, message: string): void {
    this.finish({ code: codeNumber(name), message });
  }

  private onData(chunk: Buffer): void {
    if (this.state === 'ending') return;
    this.held.add(chunk);
    if (this.state === 'hello') this.tryHello();
    else this.takeFrames();
  }

  private tryHello(): void {
    const hello = readHello(this.held.bytes);
    if (hello === undefined) return;
    if ('code' in hello) {
      this.finish(hello);
      return;
    }
    this.held.drop(hello.length);
    this.state = 'admitting';
    this.incompleteSince = undefined;
    // The client may pipeline commands after the hello. Buffer at most one read until it is authenticated.
    this.options.socket.pause();
    this.admit(hello.credentials).catch((error: unknown) => {
      this.finish(
        endOf(
          error,
          'The order book could not process the hello message because of an internal error. See its logs for the cause.',
        ),
      );
    });
  }

  private async admit(credentials: Credentials): Promise<void> {
    const { welcome, intake } = await this.options.admit(credentials);
    if (this.state !== 'admitting') return;
    this.state = 'open';
    this.intake = intake;
    this.responses = new ResponseQueue(this.options.limits.window);
    this.options.socket.write(welcome);
    this.options.socket.resume();
    this.takeFrames();
  }

  /** Accepts as many buffered frames as the window allows. */
  private takeFrames(): void {
    const { intake, held, responses } = this;
    if (intake === undefined || responses === undefined || this.state !== 'open') return;
    const { socket, clock, room } = this.options;
    const whole = Math.floor(held.bytes.length / FRAME_BYTES);
    const count = Math.min(whole, responses.window - responses.inFlight, room());
    if (count > 0) {
      const taken = intake.take(held.bytes, count, responses, this.onCompleted);
      held.drop(taken * FRAME_BYTES);
      if (taken < count) {
        this.end(
          'invalidFrame',
          'A command frame has an unknown kind, or a nonzero value in a field that its kind does not use.',
        );
        return;
      }
    }
    const isFull = count < whole;
    if (isFull) socket.pause();
    else if (socket.isPaused()) socket.resume();
    if (isFull || held.bytes.length === 0) this.incompleteSince = undefined;
    else if (count > 0 || this.incompleteSince === undefined) this.incompleteSince = clock.monotonic();
    if (this.inputEnded && !isFull) this.finishInput();
  }

  private readonly onCompleted = (): void => {
    if (this.isSendDue) return;
    this.isSendDue = true;
    // Defer until the whole group commit has its results, so that one system call sends them all.
    queueMicrotask(() => {
      this.isSendDue = false;
      this.send();
    });
  };

  private send(): void {
    const { options, responses } = this;
    const { socket, clock } = options;
    const { pieces, count } = responses?.takeCompleted() ?? { pieces: [], count: 0 };
    if (count > 0) {
      this.blockedSince ??= clock.monotonic();
      const onWritten = (): void => {
        responses?.release(count);
        this.blockedSince = socket.writableLength === 0 ? undefined : clock.monotonic();
        this.takeFrames();
      };
      socket.cork();
      for (const [index, piece] of pieces.entries()) {
        socket.write(piece, index === pieces.length - 1 ? onWritten : undefined);
      }
      socket.uncork();
    }
    if (this.state === 'ending') this.hangUp();
  }

  private onInputEnd(): void {
    this.inputEnded = true;
    if (this.state === 'hello')
      this.end('invalidFrame', 'The client closed the connection before the hello message was complete.');
    else this.takeFrames();
  }

  /** Handles the end of the client's input: sends the remaining results and then closes the connection. */
  private finishInput(): void {
    if (this.held.bytes.length > 0 && this.options.isTunnel !== true)
      this.end('invalidFrame', 'The client closed the connection in the middle of a frame.');
    else this.finish(undefined);
  }

  private finish(end: End | undefined): void {
    if (this.state === 'ending') return;
    this.state = 'ending';
    this.last = end;
    this.endCode = end?.code ?? 0;
    this.held.drop(this.held.bytes.length);
    // Keep reading and discard the data. Unread bytes would turn the close into a TCP reset, and the client could lose
    // the end frame.
    this.options.socket.resume();
    this.hangUp();
  }

  private hangUp(): void {
    const { options, responses, last } = this;
    const { socket, clock } = options;
    if (this.endingSince !== undefined || responses?.isSent === false) return;
    this.endingSince = clock.monotonic();
    if (last === undefined) socket.end();
    else socket.end(encodeEnd(last));
  }
}
