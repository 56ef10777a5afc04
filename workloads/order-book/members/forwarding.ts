import { type IncomingMessage, request as send } from 'node:http';
import { Socket } from 'node:net';
import { finished, Readable } from 'node:stream';
import { PEER_PORT } from '@sluice/contract';
import {
  CodedError,
  isFromPeer,
  isOverAdminSocket,
  openTunnel,
  PeerAgent,
  type PeerKeys,
  type Place,
  RECEIVED_HEADER,
  receivedTimeOf,
  serviceErrors,
} from '@sluice/kit';
import { type Clock, every, pause } from '@sluice/runtime/clock';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { errors, isNotLeader } from '../errors.ts';
import type { MemberStatus } from '../log/book-store.ts';
import {
  DELIVERY_HEADER,
  type Delivery,
  deliveryAfter,
  deliveryOf,
  isRejectedUnseen,
  type LeaderResponse,
} from './delivery.ts';
import { LeaderQueue } from './leader-queue.ts';
import { podOf } from './membership.ts';

/** The dependencies that are needed to reach the leader. */
export interface LeaderRoute {
  readonly clock: Clock;
  readonly keys: PeerKeys;
  readonly member: () => MemberStatus;
  /** Returns the host name of a member's pod. */
  readonly hostOf: (pod: string) => string;
  readonly port?: number;
}

export interface ForwardingOptions extends LeaderRoute {
  /** Returns whether only the leader can handle the request. */
  readonly isForLeader: (request: FastifyRequest) => boolean;
  /** Returns whether a write request can safely be retried when its outcome is unknown. */
  readonly isRepeatable: (request: FastifyRequest, body: Buffer) => boolean;
  /** Returns whether this member is shutting down. */
  readonly isEnding: () => boolean;
}

/** The maximum time that a request waits for a leader. It is longer than an election takes. */
export const ELECTION_MS = 8_000;
export const RETRY_MS = 25;
/** The polling interval while there is no leader. */
const POLL_MS = 5;
/**
 * The number of connections kept open to each potential leader. With network policies, a member that transfers
 * leadership and terminates may be unable to open new connections, so its last requests share these.
 */
const READY_CONNECTIONS = 8;
const CONNECT_EVERY_MS = 5_000;
/** The maximum request body size. No route of this service accepts a larger body. */
const MAX_BODY_BYTES = 64 * 1024;
/** Hop-by-hop headers, which apply to a single connection and are not forwarded. See RFC 9110, section 7.6.1. */
const HOP_BY_HOP = new Set([
  'connection',
  'keep-alive',
  'transfer-encoding',
  'te',
  'trailer',
  'upgrade',
  'proxy-connection',
  DELIVERY_HEADER,
]);
/**
 * The idle timeout of a forwarded request. A request waits for up to ELECTION_MS instead while it is advancing in the
 * leader's queue, or if it cannot be retried and the leader has not been replaced.
 */
const IDLE_TIMEOUT_MS = 2_000;
/**
 * How long to keep waiting for a replaced leader's response. A leader that transferred leadership responds within this
 * time. One whose node is down never responds, and its connections do not close.
 */
const LAST_RESPONSE_MS = 50;
/**
 * How long a tunnel for a binary port client stays open to a replaced leader. It exceeds LAST_RESPONSE_MS because
 * thousands of results may be in flight, and a client that misses one has to determine the outcome itself.
 */
const LAST_RESULTS_MS = 250;

/** An in-flight request to another member. */
interface ForwardedRequest {
  /** Resolves to the response, or to the request's `Delivery` if the other member gave no final response. */
  readonly outcome: Promise<LeaderResponse | Delivery>;
  /** Returns whether the other member may have received the request. */
  isSent(): boolean;
  /** Returns whether any part of the response has arrived since the last call. */
  hasProgressed(): boolean;
  /** Stops waiting for the response. If the request has not been sent yet, it never will be. */
  abandon(): void;
}

/**
 * Lets any member accept any request, by forwarding to the leader those that only the leader can handle. Requests wait
 * while there is no leader, so a client of the Service sees a failover as a slow response.
 */
export function addForwarding(app: FastifyInstance, options: ForwardingOptions): void {
  const { clock, member, isForLeader, isEnding } = options;
  const agent = new PeerAgent(options.keys, { maxSockets: 256, timeout: 30_000 });
  const queue = new LeaderQueue();
  const stopConnecting = every(clock, CONNECT_EVERY_MS, () => {
    for (const id of member().others) void agent.connect(addressOf(id, options), READY_CONNECTIONS);
  });
  app.addHook('onClose', async () => {
    stopConnecting();
    agent.destroy();
  });
  const mayForward = (request: FastifyRequest): boolean =>
    // Never forward a request twice. Two members that each consider the other the leader would loop forever.
    !isFromPeer(request.raw) &&
    // Access to the admin socket is granted by local file permissions, which do not authorize anything on another
    // member.
    !isOverAdminSocket(request.raw) &&
    !request.is404 &&
    isForLeader(request);
  /** Request bodies that were read for forwarding, but are handled locally because this member became the leader. */
  const bodies = new WeakMap<FastifyRequest, Buffer>();
  /** Resolves to whether the response was sent. */
  const forwardAsFollower = async (request: FastifyRequest, reply: FastifyReply): Promise<boolean> => {
    if (isEnding()) agent.maxSockets = READY_CONNECTIONS;
    const body = await readBody(request.raw, MAX_BODY_BYTES).catch((error: unknown) => {
      // Close the connection instead of waiting for the rest of the body.
      reply.header('connection', 'close');
      throw error;
    });
    const response = await forward(request, body, options, agent, queue, () => member().leads);
    if (response === undefined) bodies.set(request, body);
    else relayResponse(reply, response);
    return response !== undefined;
  };
  app.addHook('onRequest', (request, reply, done) => {
    if (isFromPeer(request.raw)) reply.header(DELIVERY_HEADER, 'final');
    if (member().leads || !mayForward(request)) done();
    else forwardAsFollower(request, reply).then((isSent) => isSent || done(), done);
  });
  app.addHook('preParsing', (request, _reply, payload, done) => {
    const body = bodies.get(request);
    if (body === undefined) done(null, payload);
    else done(null, Object.assign(Readable.from([body]), { receivedEncodedLength: body.length }));
  });
  // A member can lose the leadership while it handles a request, which then has had no effect. The request cannot be
  // parsed twice, so it is forwarded even if this member is elected again. Other errors reach the API's error handler.
  const forwardRejected = (error: unknown, request: FastifyRequest, reply: FastifyReply): Promise<unknown> => {
    if (isFromPeer(request.raw)) reply.header(DELIVERY_HEADER, deliveryAfter(error));
    if (!isNotLeader(error) || !mayForward(request) || error instanceof NoLeaderError) throw error;
    const body = request.rawBody ?? Buffer.alloc(0);
    return forward(request, body, options, agent, queue).then((response) => response && relayResponse(reply, response));
  };
  app.addHook('onRoute', (route) => {
    route.errorHandler = forwardRejected;
  });
}

function relayResponse(reply: FastifyReply, { status, headers, body }: LeaderResponse): FastifyReply {
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined && !HOP_BY_HOP.has(name) && name !== 'content-length') reply.header(name, value);
  }
  return reply
    .code(status)
    .serializer((payload: unknown) => payload as string)
    .send(body);
}

/**
 * Opens a tunnel to the leader for the binary port client at `address`. Rejects with SLUICE_NOT_LEADER if no leader is
 * found within ELECTION_MS. The connection closes when another member becomes the leader.
 */
export async function connectToLeader(route: LeaderRoute, address: string): Promise<Socket> {
  const { clock, keys } = route;
  const until = clock.monotonic() + ELECTION_MS;
  for (let tries = 0; ; tries++) {
    const id = leaderOf(route, tries);
    if (id !== undefined) {
      const socket = await openTunnel(keys, addressOf(id, route), address).catch(() => undefined);
      if (socket !== undefined) return closeOnLeaderChange(route, id, socket);
    }
    if (clock.monotonic() > until) throw new NoLeaderError();
    await pause(clock, RETRY_MS);
  }
}

function closeOnLeaderChange(route: LeaderRoute, id: string, socket: Socket): Socket {
  const stopWatching = whileReplaced(route, id, LAST_RESULTS_MS, () => {
    // Close the tunnel only after a slow client has read the buffered results.
    if (socket.readableLength === 0) socket.destroy();
  });
  return socket.once('close', stopWatching);
}

/**
 * Calls `abandon` repeatedly after a member other than `id` has been the leader for `ms` milliseconds. Returns a function
 * that stops the checks.
 */
function whileReplaced({ clock, member }: LeaderRoute, id: string, ms: number, abandon: () => void): () => void {
  let checks = 0;
  return every(clock, ms / 2, () => {
    checks = isReplaced(member(), id) ? checks + 1 : 0;
    if (checks > 2) abandon();
  });
}

function isReplaced({ isConnected, leader }: MemberStatus, id: string): boolean {
  return isConnected && leader !== '' && leader !== id;
}

export function addressOf(id: string, { hostOf, port = PEER_PORT }: LeaderRoute): Place {
  return { host: hostOf(podOf(id)), port };
}

/**
 * Returns the leader's ID, or undefined if there is no leader. A member whose sidecar is unavailable tries the other
 * members in turn, which is safe because followers reject the request.
 */
export function leaderOf(route: LeaderRoute, tries: number): string | undefined {
  const { leader, others, isConnected } = route.member();
  const id = isConnected ? leader : others[tries % others.length];
  return id === '' ? undefined : id;
}

/** Resolves to the leader's response, or to undefined as soon as `canHandleHere` returns true between two attempts. */
async function forward(
  request: FastifyRequest,
  body: Buffer,
  options: ForwardingOptions,
  agent: PeerAgent,
  queue: LeaderQueue,
  canHandleHere = (): boolean => false,
): Promise<LeaderResponse | undefined> {
  const { clock, member, isRepeatable } = options;
  const mayRepeat = (): boolean => request.method === 'GET' || isRepeatable(request, body);
  const until = clock.monotonic() + ELECTION_MS;
  const { method, url, headers } = request.raw;
  const message = { method, url, headers: { ...headers, [RECEIVED_HEADER]: `${receivedTimeOf(request.raw, clock)}` } };
  const sendToLeader = async (id: string): Promise<LeaderResponse | Delivery> => {
    const { outcome, isSent, hasProgressed, abandon } = sendToPeer(message, body, agent, addressOf(id, options));
    // If a request was sent and cannot be retried, a late response is better than none.
    const canRetry = (): boolean => !isSent() || mayRepeat();
    const stopWatching = whileReplaced(options, id, LAST_RESPONSE_MS, () => {
      if (canRetry()) abandon();
    });
    const position = queue.enter(podOf(id));
    const stopTimeout = every(clock, IDLE_TIMEOUT_MS, () => {
      if (hasProgressed()) return;
      const isLost = !position.isAdvancing() && (canRetry() || isReplaced(member(), id));
      if (isLost || clock.monotonic() >= until) abandon();
    });
    const result = await outcome;
    stopWatching();
    stopTimeout();
    // A sent request is `not taken` only if the leader has rejected it, which is a response too.
    if (isSent() && result !== 'unknown') position.recordResponse();
    return result;
  };
  let mayBeDone = false;
  for (let tries = 0; !canHandleHere(); tries++) {
    const id = leaderOf(options, tries);
    const outcome = id === undefined ? 'not taken' : await sendToLeader(id);
    if (typeof outcome === 'object') {
      if (mayBeDone && isRejectedUnseen(outcome)) throw new CodedError(errors.outcomeUnknown);
      return outcome;
    }
    // After one attempt has an unknown outcome, no later attempt can prove that the request had no effect.
    mayBeDone ||= outcome === 'unknown' && request.method !== 'GET';
    const isLate = clock.monotonic() > until;
    if (mayBeDone && (isLate || !mayRepeat())) throw new CodedError(errors.outcomeUnknown);
    if (isLate) throw new NoLeaderError();
    if (id === undefined) await pause(clock, POLL_MS);
    else if (!isReplaced(member(), id)) await pause(clock, RETRY_MS);
  }
  return undefined;
}

/** The rejection of a request that has waited ELECTION_MS for a leader. */
export class NoLeaderError extends CodedError {
  constructor() {
    super(errors.notLeader, 'The request was rejected because the order book has no leader. Retry later.');
  }
}

/**
 * Reads a body. Rejects with SLUICE_BODY_TOO_LARGE as soon as it exceeds `maxBytes`, because a chunked body may never
 * end.
 */
function readBody(message: IncomingMessage, maxBytes = Number.POSITIVE_INFINITY): Promise<Buffer> {
  return new Promise((resolve, reject) => {
    if (Number(message.headers['content-length']) > maxBytes) throw new CodedError(serviceErrors.bodyTooLarge);
    const chunks: Buffer[] = [];
    let bytes = 0;
    const take = (chunk: Buffer): void => {
      chunks.push(chunk);
      bytes += chunk.length;
      if (bytes <= maxBytes) return;
      message.off('data', take);
      reject(new CodedError(serviceErrors.bodyTooLarge));
    };
    message.on('data', take);
    finished(message, (error) => (error ? reject(error) : resolve(Buffer.concat(chunks))));
  });
}

export function sendToPeer(
  { method, url, headers }: Pick<IncomingMessage, 'method' | 'url' | 'headers'>,
  body: Buffer,
  agent: PeerAgent,
  to: Place,
): ForwardedRequest {
  const { promise: outcome, resolve } = Promise.withResolvers<LeaderResponse | Delivery>();
  const kept = Object.entries(headers).filter(([name]) => !HOP_BY_HOP.has(name) && name !== 'expect');
  const outgoing = send({
    ...to,
    agent,
    method,
    path: url,
    headers: { ...Object.fromEntries(kept), 'content-length': body.length },
  });
  // The request is assigned a socket only after the peer has been authenticated by its key.
  const isSent = (): boolean => outgoing.socket instanceof Socket;
  const abandon = (): void => {
    // Resolve without waiting for the error event, which a request without a socket emits only after the connection
    // attempt.
    resolve(isSent() ? 'unknown' : 'not taken');
    outgoing.destroy();
  };
  let chunks = 0;
  const hasProgressed = (): boolean => {
    const hasRead = chunks > 0;
    chunks = 0;
    return hasRead;
  };
  outgoing.on('error', abandon);
  outgoing.once('response', (response) => {
    const { statusCode: status = 502 } = response;
    readBody(response).then(
      (content) => {
        const received = { status, headers: response.headers, body: content };
        resolve(deliveryOf(received) ?? received);
      },
      () => resolve('unknown'),
    );
    response.on('data', () => chunks++);
  });
  outgoing.end(body);
  return { outcome, isSent, hasProgressed, abandon };
}
