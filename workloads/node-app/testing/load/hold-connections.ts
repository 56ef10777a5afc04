import { type ClientRequest, get, type IncomingMessage } from 'node:http';
import { Client, credentials } from '@grpc/grpc-js';
import { WebSocket } from 'ws';
import { watchTicks } from '../graceful-app/grpc.ts';

/**
 * Options for `holdConnections`, which opens connections to a sample app and records how each one ended. This
 * client-side view can be compared with the status of the AppDeployment. Each entry has its own TCP connection, which
 * is never reused.
 */
export interface HoldOptions {
  /** Base URL of the app, such as `http://127.0.0.1:30080`. */
  readonly baseUrl: string;
  /** The `Host` header, for a gateway that serves several hosts. Defaults to the host of `baseUrl`. */
  readonly host?: string;
  /** Connections to hold of each kind, 0 or more. */
  readonly webSockets?: number;
  readonly eventStreams?: number;
  readonly slowRequests?: number;
  readonly grpcStreams?: number;
  /** Address of the app's gRPC server, such as `127.0.0.1:30088`. Required for `grpcStreams`. */
  readonly grpcAddress?: string;
  /** How long the app takes to respond to a slow request. Default 60. */
  readonly slowSeconds?: number;
  /** Maximum number of connections being opened at once, so that no accept queue overflows. Default 20. */
  readonly openingAtOnce?: number;
}

type HeldKind = 'webSocket' | 'eventStream' | 'slowRequest' | 'grpcStream';

/** A connection that ended prematurely. */
interface Broken {
  readonly kind: HeldKind;
  /**
   * `closed`: the peer closed it cleanly. `reset`: it was aborted. `rejected`: it never opened. `silent`: the peer
   * became unresponsive, as after a power failure.
   */
  readonly how: 'closed' | 'reset' | 'rejected' | 'silent';
  readonly reason: string;
  /** The pod at the other end, if it reported its name. */
  readonly pod: string | undefined;
  /** When the connection broke, in Unix milliseconds. */
  readonly atMs: number;
}

export interface HoldLedger {
  readonly opened: number;
  /** Number of connections that are currently open. */
  readonly open: number;
  /**
   * Number of connections that ended normally: slow requests with a complete response, and streams closed by this
   * client.
   */
  readonly completed: number;
  readonly broken: readonly Broken[];
}

export interface HeldConnections {
  /** Returns the current connection counts and the list of broken connections. */
  ledger(): HoldLedger;
  /** Open connections by the version of the app at the other end. */
  versions(): Record<string, number>;
  /** Open connections by the pod at the other end. */
  pods(): Record<string, number>;
  /**
   * Closes all streams from the client side, waits for the slow requests, and returns the final connection counts and
   * broken connections. Connections still open after `timeoutMs` (default: twice `slowSeconds`) are aborted and counted
   * as `silent`.
   */
  release(timeoutMs?: number): Promise<HoldLedger>;
}

interface Held {
  readonly kind: HeldKind;
  version: string | undefined;
  pod: string | undefined;
  state: 'opening' | 'open' | 'completed' | 'broken';
  readonly close: () => void;
  /** Aborts the connection immediately and records it as broken. */
  readonly giveUp: (reason: string) => void;
  /** Monotonic time in ms at which data last arrived. */
  lastDataMs: number;
  /** Settles when the connection is open or has failed to open. */
  readonly opened: Promise<void>;
  readonly ended: Promise<void>;
}

/** Inactivity timeout for streams, on which the apps send a message every second. */
const SILENT_MS = 10_000;

/**
 * Opens connections to a sample app and keeps them open. Resolves when every connection has opened or failed to open.
 * It never rejects: a failure is recorded as a broken connection.
 */
export async function holdConnections(options: HoldOptions): Promise<HeldConnections> {
  const { webSockets = 0, eventStreams = 0, slowRequests = 0, slowSeconds = 60, openingAtOnce = 20 } = options;
  const { grpcStreams = 0, grpcAddress = '' } = options;
  const base = options.baseUrl.replace(/\/$/, '');
  const headers = options.host === undefined ? {} : { host: options.host };
  const broken: Broken[] = [];
  const held: Held[] = [];
  const openers = [
    ...Array.from(
      { length: webSockets },
      () => () => holdWebSocket({ url: `${base.replace(/^http/, 'ws')}/ws`, headers }, broken),
    ),
    ...Array.from(
      { length: eventStreams },
      () => () => holdRequest('eventStream', { url: `${base}/events`, headers }, broken),
    ),
    ...Array.from({ length: grpcStreams }, () => () => holdGrpcStream(grpcAddress, broken)),
    ...Array.from({ length: slowRequests }, () => () => {
      return holdRequest('slowRequest', { url: `${base}/slow?seconds=${slowSeconds}`, headers }, broken);
    }),
  ];
  const work = openers.values();
  const opener = async (): Promise<void> => {
    for (const open of work) {
      const one = open();
      held.push(one);
      await one.opened;
    }
  };
  await Promise.all(Array.from({ length: openingAtOnce }, opener));

  const watch = setInterval(() => {
    for (const one of inState('open')) {
      if (one.kind !== 'slowRequest' && performance.now() - one.lastDataMs > SILENT_MS) {
        one.giveUp(`no data received for ${SILENT_MS / 1000} s`);
      }
    }
  }, 1000);
  watch.unref();

  const inState = (state: Held['state']): Held[] => held.filter((one) => one.state === state);
  const ledger = (): HoldLedger => ({
    opened: held.length - broken.filter(({ how }) => how === 'rejected').length,
    open: inState('open').length,
    completed: inState('completed').length,
    broken: [...broken],
  });
  return {
    ledger,
    versions: () => countBy(inState('open'), ({ version }) => version),
    pods: () => countBy(inState('open'), ({ pod }) => pod),
    release: async (timeoutMs = 2000 * slowSeconds) => {
      clearInterval(watch);
      for (const one of inState('open')) if (one.kind !== 'slowRequest') one.close();
      const late = setTimeout(() => {
        for (const one of inState('open')) one.giveUp(`still open ${timeoutMs / 1000} s after release()`);
      }, timeoutMs);
      await Promise.all(held.map(({ ended }) => ended));
      clearTimeout(late);
      return ledger();
    },
  };
}

function countBy<T>(items: readonly T[], key: (item: T) => string | undefined): Record<string, number> {
  const counts: Record<string, number> = {};
  for (const item of items) counts[key(item) ?? 'unknown'] = (counts[key(item) ?? 'unknown'] ?? 0) + 1;
  return counts;
}

/** Creates the state of one connection, including its `opened` and `ended` promises. */
function start(kind: HeldKind, broken: Broken[], end: { close: () => void; cut: () => void }) {
  const opened = Promise.withResolvers<void>();
  const ended = Promise.withResolvers<void>();
  const held: Held = {
    kind,
    version: undefined,
    pod: undefined,
    state: 'opening',
    close: end.close,
    giveUp: (reason) => {
      fail('silent', reason);
      end.cut();
    },
    lastDataMs: performance.now(),
    opened: opened.promise,
    ended: ended.promise,
  };
  const finish = (state: 'completed' | 'broken'): void => {
    held.state = state;
    opened.resolve();
    ended.resolve();
  };
  const fail = (how: Exclude<Broken['how'], 'rejected'>, reason: string): void => {
    if (held.state === 'completed' || held.state === 'broken') return;
    broken.push({ kind, how: held.state === 'opening' ? 'rejected' : how, reason, pod: held.pod, atMs: Date.now() });
    finish('broken');
  };
  return {
    held,
    open: () => {
      if (held.state === 'opening') held.state = 'open';
      opened.resolve();
    },
    complete: () => {
      if (held.state === 'open') finish('completed');
    },
    fail,
    onData: (text: string) => {
      held.lastDataMs = performance.now();
      held.version ??= /"version":"([^"]*)"/.exec(text)?.[1];
      held.pod ??= /"pod":"([^"]*)"/.exec(text)?.[1];
    },
  };
}

interface Target {
  readonly url: string;
  readonly headers: Readonly<Record<string, string>>;
}

function holdWebSocket({ url, headers }: Target, broken: Broken[]): Held {
  const socket = new WebSocket(url, { headers });
  let released = false;
  const close = (): void => {
    released = true;
    socket.close();
  };
  const one = start('webSocket', broken, { close, cut: () => socket.terminate() });
  socket.on('open', () => one.open());
  socket.on('message', (data) => one.onData(String(data)));
  socket.on('error', (error) => one.fail('reset', error.message));
  socket.on('close', (code, reason) => {
    if (released) one.complete();
    // Code 1006 means that the connection closed without a close frame.
    else one.fail(code === 1006 ? 'reset' : 'closed', `close code ${code} ${reason}`.trim());
  });
  return one.held;
}

/** An event stream completes when this client closes it, and a slow request when the whole response has arrived. */
function holdRequest(kind: 'eventStream' | 'slowRequest', { url, headers }: Target, broken: Broken[]): Held {
  let released = false;
  const close = (): void => {
    released = true;
    request.destroy();
  };
  const one = start(kind, broken, { close, cut: close });
  const request: ClientRequest = get(url, { agent: false, headers }, (response: IncomingMessage) => {
    if (response.statusCode !== 200) one.fail('closed', `status ${response.statusCode}`);
    one.open();
    response.setEncoding('utf8');
    response.on('data', (text: string) => one.onData(text));
    response.on('end', () => {
      if (kind === 'slowRequest' && response.complete) one.complete();
      else one.fail('closed', 'the stream ended');
    });
    response.on('error', (error) => (released ? one.complete() : one.fail('reset', error.message)));
  });
  request.on('error', (error) => (released ? one.complete() : one.fail('reset', error.message)));
  return one.held;
}

function holdGrpcStream(address: string, broken: Broken[]): Held {
  let released = false;
  // A local subchannel pool gives each stream its own connection.
  const client = new Client(address, credentials.createInsecure(), { 'grpc.use_local_subchannel_pool': 1 });
  const { path, requestSerialize, responseDeserialize } = watchTicks;
  const stream = client.makeServerStreamRequest(path, requestSerialize, responseDeserialize, {});
  const close = (): void => {
    released = true;
    stream.cancel();
  };
  const one = start('grpcStream', broken, { close, cut: close });
  stream.on('data', (tick: object) => {
    one.open();
    one.onData(JSON.stringify(tick));
  });
  stream.on('end', () => one.fail('closed', 'the stream ended'));
  stream.on('error', (error) => (released ? one.complete() : one.fail('reset', error.message)));
  stream.once('close', () => client.close());
  return one.held;
}
