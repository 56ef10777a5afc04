/** A queued request and the address of its client. */
export interface QueuedRequest {
  readonly address: string;
  readonly run: () => void;
}

/** The two ways in which `FairScheduler` defers a callback. */
export interface Pauses {
  /** Runs `fn` after the event loop has done its other pending work. */
  readonly later: (fn: () => void) => void;
  /** Runs `fn` after all pending promise callbacks. */
  readonly afterPromises: (fn: () => void) => void;
}

const eventLoop: Pauses = {
  later: setImmediate,
  // Node drains the microtask queue before it runs `nextTick` callbacks that a microtask scheduled.
  afterPromises: (fn) => queueMicrotask(() => process.nextTick(fn)),
};

/** Time in milliseconds that requests may use before they yield to the event loop. */
const TIME_SLICE_MS = 10;
/** Maximum number of connections that are accepted in a row while queued requests are held back. */
const MAX_CONSECUTIVE_ACCEPTS = 64;
/**
 * Maximum time for those accepts. TLS handshakes and the requests of other ports can make every iteration slow. Clients
 * whose requests time out then reconnect, which would hold the requests back indefinitely.
 */
const MAX_ACCEPTING_MS = 50;

/**
 * Shares the event loop fairly between requests. A request runs immediately if the current iteration has time left.
 * Otherwise it is queued, and the queues are served round-robin by client address. Expensive requests therefore delay
 * only the client that sent them, while probes, timers and other clients are still served. The queues are bounded
 * elsewhere, by the limit of one request per connection.
 *
 * Node accepts one connection per event loop iteration (https://github.com/libuv/libuv/pull/3696). With 10 ms of
 * requests in each iteration, the last of 511 connections in the kernel's backlog would wait 5 s or more. Queued
 * requests are therefore held back while connections keep arriving.
 */
export class FairScheduler {
  private readonly monotonic: () => number;
  private readonly pauses: Pauses;
  /** Queued requests by client address, in the order in which the addresses are served. */
  private readonly waiting = new Map<string, QueuedRequest[]>();
  private began: number | undefined;
  /** Whether a connection was accepted in this event loop iteration, in which case more may be in the backlog. */
  private hasAccepted = false;
  /** Number of event loop iterations spent accepting connections since queued requests last ran. */
  private accepts = 0;
  private acceptingSince = 0;

  /** `monotonic` returns the monotonic time in milliseconds. */
  constructor(monotonic: () => number, pauses: Pauses = eventLoop) {
    this.monotonic = monotonic;
    this.pauses = pauses;
  }

  /** Reports whether a new request may run immediately. If not, queue it with `wait`. */
  isFree(): boolean {
    return this.waiting.size === 0 && this.hasTime();
  }

  wait(request: QueuedRequest): void {
    this.waiting.getOrInsert(request.address, []).push(request);
  }

  /** Records that a connection was accepted. */
  accepted(): void {
    this.hasAccepted = true;
  }

  private hasTime(): boolean {
    if (this.began !== undefined) return this.monotonic() - this.began < TIME_SLICE_MS;
    this.began = this.monotonic();
    this.pauses.later(this.nextIteration);
    return true;
  }

  private readonly nextIteration = (): void => {
    if (this.isAccepting()) {
      this.pauses.later(this.nextIteration);
      return;
    }
    this.began = undefined;
    this.runWaiting();
  };

  private isAccepting(): boolean {
    const now = this.monotonic();
    if (this.accepts === 0) this.acceptingSince = now;
    const isAccepting =
      this.hasAccepted && this.accepts < MAX_CONSECUTIVE_ACCEPTS && now - this.acceptingSince < MAX_ACCEPTING_MS;
    this.hasAccepted = false;
    this.accepts = isAccepting ? this.accepts + 1 : 0;
    return isAccepting;
  }

  private readonly runWaiting = (): void => {
    if (this.waiting.size === 0 || !this.hasTime()) return;
    for (const [address, requests] of this.waiting) {
      this.waiting.delete(address);
      const request = requests.shift();
      // Move the address to the back of the round-robin order.
      if (requests.length > 0) this.waiting.set(address, requests);
      request?.run();
      break;
    }
    // Run the next request only after this one's promise callbacks, because only then is its run time known.
    this.pauses.afterPromises(this.runWaiting);
  };
}
