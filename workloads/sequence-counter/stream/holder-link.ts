import { connect, type TLSSocket } from 'node:tls';
import { encodeFrame, type ProcessKey, pinOfPeer } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import { podOf } from '../core/identity.ts';
import type { HolderEndpoint } from '../core/record.ts';
import type { Heartbeat } from '../core/roster.ts';
import { type Grant, splitRanges } from '../core/value.ts';
import type { RemoteSource } from '../gateway/dispenser.ts';
import {
  decodeGrant,
  type Hello,
  isHeartbeat,
  isNumberResponses,
  isReleased,
  type NumberRequests,
  type NumberResponse,
  onMessages,
  PROTOCOL,
  type PromiseMessage,
} from './messages.ts';

export interface HolderLinkOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly key: ProcessKey;
  readonly identity: string;
  /** Returns the increment between consecutive numbers of a counter. */
  readonly stepOf: (counter: string) => bigint;
  /** The connection is closed if a request gets no response within this many ms, because the holder may be paused. */
  readonly silenceMs: number;
  /** Called when the connection to the holder is ready, so that waiting requests can be retried. */
  readonly onChange: () => void;
  /** Called when the connection to the holder is lost, which may mean that the holder has exited. */
  readonly onLost: () => void;
  /** Called when the holder has proven its key, before it accepts or rejects this replica. */
  readonly onHandshake: () => void;
  /** Returns whether to answer the holder's heartbeat with a promise. */
  readonly onHeartbeat: (heartbeat: Heartbeat) => boolean;
  /** Called when the holder has released the ledger. */
  readonly onReleased: (invited: boolean) => void;
}

interface Waiting {
  readonly counter: string;
  readonly count: number;
  readonly resolve: (grant: Grant | undefined) => void;
  readonly reject: (error: unknown) => void;
}

interface Frame {
  readonly sentAt: number;
  /** The waiting requests, grouped by counter in the same order as the frame's `asks`. */
  readonly groups: readonly (readonly Waiting[])[];
}

/** How long the responses of a previous holder are awaited. */
export const DRAIN_MS = 250;
const RECONNECT_MS = 100;
const CONNECT_MS = 2_000;

/**
 * A persistent connection to the holder. The requests from one event loop iteration are sent as one frame with a total
 * per counter, as clients of timestamp oracles do. The response is then split among those requests.
 */
export class HolderLink implements RemoteSource {
  private readonly options: HolderLinkOptions;
  private target: HolderEndpoint | undefined;
  private socket: TLSSocket | undefined;
  private ready = false;
  private unsent: Waiting[] = [];
  private frames = new Map<number, Frame>();
  /** The connections to previous holders, with the frames that they have yet to answer. */
  private readonly draining = new Map<TLSSocket, Map<number, Frame>>();
  private lastFrame = 0;
  private watching = false;
  private cancelReconnect: () => void = () => undefined;

  constructor(options: HolderLinkOptions) {
    this.options = options;
  }

  get connected(): boolean {
    return this.ready;
  }

  get isConnecting(): boolean {
    return this.target !== undefined && !this.ready;
  }

  /**
   * Connects to `target`, or disconnects if it is undefined. A previous holder gets no further requests, because it
   * would reject them.
   */
  follow(target: HolderEndpoint | undefined): void {
    if (target?.address === this.target?.address && target?.pin === this.target?.pin) return;
    this.target = target;
    this.drain();
    this.drop();
    if (target !== undefined) this.connect(target);
  }

  request(counter: string, count: number): Promise<Grant | undefined> {
    return new Promise((resolve, reject) => {
      this.unsent.push({ counter, count, resolve, reject });
      if (this.unsent.length === 1) setImmediate(() => this.send());
    });
  }

  close(): void {
    this.follow(undefined);
  }

  /** Sets the connection aside for `DRAIN_MS`, because the ledger can show a release before the last responses arrive. */
  private drain(): void {
    const { socket, frames } = this;
    if (socket === undefined || frames.size === 0) return;
    this.draining.set(socket, frames);
    this.socket = undefined;
    this.frames = new Map();
    this.options.clock.setTimer(DRAIN_MS, () => {
      this.draining.delete(socket);
      socket.destroy();
      abandon(frames);
    });
  }

  private connect(target: HolderEndpoint): void {
    const { key, log, identity } = this.options;
    const { host, port } = hostAndPort(target.address);
    const socket = connect({
      host,
      port,
      key: key.key,
      cert: key.certificate,
      // There is no CA. The holder's key is verified against the pin in the ledger instead.
      rejectUnauthorized: false,
      minVersion: 'TLSv1.3',
      timeout: CONNECT_MS,
    });
    this.socket = socket;
    socket.setNoDelay(true);
    socket.setKeepAlive(true, 1_000);
    socket.once('timeout', () => socket.destroy());
    socket.once('secureConnect', () => {
      if (pinOfPeer(socket) !== target.pin) {
        log.warn(
          { address: target.address },
          'The TLS key of the replica that holds the lease does not match the fingerprint in the ledger. Closing the connection.',
        );
        socket.destroy();
        return;
      }
      this.options.onHandshake();
      const hello: Hello = { hello: { pod: podOf(identity), protocol: PROTOCOL, identity } };
      socket.write(encodeFrame(hello));
    });
    onMessages(socket, (message) => this.receive(socket, message));
    socket.on('error', (error) =>
      log.debug({ err: error }, 'The connection to the replica that holds the lease failed.'),
    );
    socket.on('close', () => this.lost(socket));
  }

  private receive(socket: TLSSocket, message: unknown): void {
    if (isNumberResponses(message)) {
      const frames = socket === this.socket ? this.frames : this.draining.get(socket);
      const frame = frames?.get(message.id);
      frames?.delete(message.id);
      frame?.groups.forEach((group, index) => {
        const step = this.options.stepOf(group[0]?.counter ?? '');
        splitAmongRequests(message.answers[index] ?? null, group, step);
      });
      return;
    }
    if (socket !== this.socket) return;
    if (isHeartbeat(message)) {
      const promise: PromiseMessage = { promised: message.sentAt };
      if (this.options.onHeartbeat(message)) socket.write(encodeFrame(promise));
    } else if (isReleased(message)) {
      this.options.onReleased(message.invited);
    } else if (!this.ready) {
      // This is the welcome message, after which the holder accepts requests.
      socket.setTimeout(0);
      this.ready = true;
      this.options.onChange();
    }
  }

  private send(): void {
    const unsent = this.unsent;
    this.unsent = [];
    const socket = this.socket;
    if (!this.ready || socket === undefined) {
      for (const { resolve } of unsent) resolve(undefined);
      return;
    }
    const groups = [...Map.groupBy(unsent, ({ counter }) => counter).entries()];
    this.lastFrame += 1;
    const message: NumberRequests = {
      id: this.lastFrame,
      asks: groups.map(([counter, group]) => [counter, group.reduce((sum, { count }) => sum + count, 0)]),
    };
    this.frames.set(message.id, {
      sentAt: this.options.clock.monotonic(),
      groups: groups.map(([, group]) => group),
    });
    socket.write(encodeFrame(message));
    this.watch();
  }

  /**
   * Runs one timer while frames are unanswered, to detect a paused holder that keeps its connection open without
   * responding.
   */
  private watch(): void {
    if (this.watching) return;
    const [oldest] = this.frames.values();
    if (oldest === undefined) return;
    this.watching = true;
    const { clock, silenceMs } = this.options;
    clock.setTimer(oldest.sentAt + silenceMs - clock.monotonic(), () => {
      this.watching = false;
      const [stillOldest] = this.frames.values();
      if (stillOldest === oldest) this.socket?.destroy();
      else this.watch();
    });
  }

  private lost(socket: TLSSocket): void {
    if (socket !== this.socket) return;
    const { clock, onLost } = this.options;
    this.drop();
    const target = this.target;
    if (target === undefined) return;
    this.cancelReconnect = clock.setTimer(RECONNECT_MS, () => {
      if (target === this.target) this.connect(target);
    });
    onLost();
  }

  /**
   * Closes the connection and resolves unanswered requests to undefined so that they are retried. Numbers in transit
   * become gaps.
   */
  private drop(): void {
    this.cancelReconnect();
    const socket = this.socket;
    this.socket = undefined;
    this.ready = false;
    socket?.destroy();
    abandon(this.frames);
  }
}

function abandon(frames: Map<number, Frame>): void {
  const groups = [...frames.values()].flatMap((frame) => frame.groups);
  frames.clear();
  for (const { resolve } of groups.flat()) resolve(undefined);
}

/** Splits the numbers granted for a group's total among its requests. */
function splitAmongRequests(response: NumberResponse, group: readonly Waiting[], step: bigint): void {
  let grant: Grant | undefined;
  try {
    grant = decodeGrant(response);
  } catch (error) {
    for (const { reject } of group) reject(error);
    return;
  }
  const sizes = group.map(({ count }) => count);
  const shares = grant === undefined ? undefined : splitRanges(grant.ranges, sizes, step);
  group.forEach(({ resolve }, index) => {
    const ranges = shares?.[index];
    resolve(ranges === undefined || grant === undefined ? undefined : { ranges, epoch: grant.epoch });
  });
}

function hostAndPort(address: string): { host: string; port: number } {
  const colon = address.lastIndexOf(':');
  return { host: address.slice(0, colon).replace(/^\[|\]$/g, ''), port: Number(address.slice(colon + 1)) };
}
