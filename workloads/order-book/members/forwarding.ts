import { type IncomingHttpHeaders, type IncomingMessage, request as send } from 'node:http';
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
  serviceErrors,
} from '@sluice/kit';
import { type Clock, every, pause } from '@sluice/runtime/clock';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import { errors } from '../errors.ts';
import type { MemberStatus } from '../log/book-store.ts';
import { podOf } from './registry.ts';

/** What it takes to reach the leader. */
export interface LeaderRoute {
  readonly clock: Clock;
  readonly keys: PeerKeys;
  readonly member: () => MemberStatus;
  /** Host of the pod of a member. */
  readonly hostOf: (pod: string) => string;
  readonly port?: number;
}

export interface ForwardingOptions extends LeaderRoute {
  /** Whether only the leader can answer. */
  readonly isForLeader: (request: FastifyRequest) => boolean;
  /** Whether a change may be sent again when nobody knows what came of it. */
  readonly isRepeatable: (request: FastifyRequest, body: Buffer) => boolean;
  /** Whether this member is about to end. */
  readonly isEnding: () => boolean;
}

/** A client waits so long for a leader: longer than an election takes. */
const ELECTION_MS = 8_000;
const RETRY_MS = 25;
/** How often somebody looks who leads now. */
const LOOK_MS = 5;
/**
 * Connections that are ready for the next leader. Where there are network policies, a member that hands over and ends may be able to make none:
 * its last requests share these.
 */
const READY_CONNECTIONS = 8;
const CONNECT_EVERY_MS = 5_000;
/** Bodies are not larger anywhere in this service. */
const MAX_BODY_BYTES = 64 * 1024;
/** Of one connection, and not of the request. RFC 9110, section 7.6.1. */
const HOP_BY_HOP = new Set([
  'connection',
  'keep-alive',
  'transfer-encoding',
  'te',
  'trailer',
  'upgrade',
  'proxy-connection',
]);
/** Answers that say that nothing was done, in the shapes of all protocols: another try, perhaps at another member, is safe. */
const NOT_TAKEN = /SLUICE_(NOT_LEADER|STOPPING)\b|"code":-10(01|16)\b/;
/** Answers of a leader that lost the log while an order was on its way. */
const UNKNOWN = /SLUICE_OUTCOME_UNKNOWN\b|"code":-1007\b/;
/** Without an answer for so long, the leader is perhaps none any more. */
const SILENCE_MS = 2_000;
/** A leader that has handed over answers within this. One whose node is gone says nothing, and its connections do not end. */
const LAST_ANSWER_MS = 50;
/** The same on the binary port, where thousands of results may be on their way, and a client that misses one has to find out itself. */
const LAST_RESULTS_MS = 250;

/** Of a request without a final answer. */
type Fate = 'not taken' | 'unknown';

interface Answer {
  readonly status: number;
  readonly headers: IncomingHttpHeaders;
  readonly body: Buffer;
}

/** A request on its way to another member. */
interface Asked {
  /** Resolves to the answer; or, where the other member gave none that is final, to what is known. */
  readonly answer: Promise<Answer | Fate>;
  /** Whether the other member may have it. */
  isSent(): boolean;
  /** Waits no longer. What is not sent by now never is. */
  giveUp(): void;
}

/**
 * Has any member take any request: what only the leader can answer is passed on to it. While there is none, requests wait, so a client
 * behind the Service sees a fail-over as a slow answer.
 */
export function addForwarding(app: FastifyInstance, options: ForwardingOptions): void {
  const { clock, member, isForLeader, isEnding } = options;
  const agent = new PeerAgent(options.keys, { maxSockets: 256, timeout: 30_000 });
  const stopConnecting = every(clock, CONNECT_EVERY_MS, () => {
    for (const id of member().others) void agent.connect(placeOf(id, options), READY_CONNECTIONS);
  });
  app.addHook('onClose', async () => {
    stopConnecting();
    agent.destroy();
  });
  /** Bodies that were read for another member, until this one led. */
  const bodies = new WeakMap<FastifyRequest, Buffer>();
  app.addHook('onRequest', async (request, reply) => {
    // Never passed on twice: two members that take each other for the leader would do so for ever.
    if (isFromPeer(request.raw) || request.is404 || member().leads || !isForLeader(request)) return undefined;
    // What the file system lets somebody do here is no right at another member.
    if (isOverAdminSocket(request.raw)) return undefined;
    if (isEnding()) agent.maxSockets = READY_CONNECTIONS;
    const body = await readBody(request.raw, MAX_BODY_BYTES).catch((error: unknown) => {
      // The rest of it is not waited for.
      reply.header('connection', 'close');
      throw error;
    });
    const answer = await forward(request, body, options, agent);
    if (answer !== 'here') return sendOn(reply, answer);
    bodies.set(request, body);
    return undefined;
  });
  app.addHook('preParsing', (request, _reply, payload, done) => {
    const body = bodies.get(request);
    if (body === undefined) done(null, payload);
    else done(null, Object.assign(Readable.from([body]), { receivedEncodedLength: body.length }));
  });
}

function sendOn(reply: FastifyReply, { status, headers, body }: Answer): FastifyReply {
  for (const [name, value] of Object.entries(headers)) {
    if (value !== undefined && !HOP_BY_HOP.has(name) && name !== 'content-length') reply.header(name, value);
  }
  return reply
    .code(status)
    .serializer((payload: unknown) => payload as string)
    .send(body);
}

/**
 * Connects a client of the binary port, which is at `address`, with the leader. Rejects with SLUICE_NOT_LEADER when none is found within
 * the time of an election. The connection ends when another member leads.
 */
export async function connectToLeader(route: LeaderRoute, address: string): Promise<Socket> {
  const { clock, keys } = route;
  const until = clock.monotonic() + ELECTION_MS;
  for (let tries = 0; ; tries++) {
    const id = leaderOf(route, tries);
    if (id !== undefined) {
      const socket = await openTunnel(keys, placeOf(id, route), address).catch(() => undefined);
      if (socket !== undefined) return endingWithLeader(route, id, socket);
    }
    if (clock.monotonic() > until) failWithoutLeader();
    await pause(clock, RETRY_MS);
  }
}

function endingWithLeader(route: LeaderRoute, id: string, socket: Socket): Socket {
  const stopLooking = whileReplaced(route, id, LAST_RESULTS_MS, () => {
    // A slow client still gets the results that are here.
    if (socket.readableLength === 0) socket.destroy();
  });
  return socket.once('close', stopLooking);
}

/** Calls `giveUp` every `ms` once a member other than `id` has led for so long, until what it returns is called. */
function whileReplaced({ clock, member }: LeaderRoute, id: string, ms: number, giveUp: () => void): () => void {
  let wasReplaced = false;
  return every(clock, ms, () => {
    const { isConnected, leader } = member();
    const isReplaced = isConnected && leader !== '' && leader !== id;
    if (wasReplaced && isReplaced) giveUp();
    wasReplaced = isReplaced;
  });
}

function placeOf(id: string, { hostOf, port = PEER_PORT }: LeaderRoute): Place {
  return { host: hostOf(podOf(id)), port };
}

/** Its id; undefined while nobody leads. A member whose log is away goes from one to the next: whoever does not lead takes nothing. */
function leaderOf(route: LeaderRoute, tries: number): string | undefined {
  const { leader, others, isConnected } = route.member();
  const id = isConnected ? leader : others[tries % others.length];
  return id === '' ? undefined : id;
}

/** Resolves to the answer of the leader; or to 'here' when this member has become it. */
async function forward(
  request: FastifyRequest,
  body: Buffer,
  options: ForwardingOptions,
  agent: PeerAgent,
): Promise<Answer | 'here'> {
  const { clock, member, isRepeatable } = options;
  const mayRepeat = (): boolean => request.method === 'GET' || isRepeatable(request, body);
  const askLeader = (id: string): Promise<Answer | Fate> => {
    const { answer, isSent, giveUp } = ask(request.raw, body, agent, placeOf(id, options));
    const stopLooking = whileReplaced(options, id, LAST_ANSWER_MS, () => {
      // For what cannot be sent again, a late answer is better than none.
      if (!isSent() || mayRepeat()) giveUp();
    });
    return answer.finally(stopLooking);
  };
  const until = clock.monotonic() + ELECTION_MS;
  let mayBeDone = false;
  for (let tries = 0; !member().leads; tries++) {
    const id = leaderOf(options, tries);
    const answer = id === undefined ? 'not taken' : await askLeader(id);
    if (typeof answer === 'object') return answer;
    // No later try can say that it was not taken.
    mayBeDone ||= answer === 'unknown' && request.method !== 'GET';
    const isLate = clock.monotonic() > until;
    if (mayBeDone && (isLate || !mayRepeat())) throw new CodedError(errors.outcomeUnknown);
    if (isLate) failWithoutLeader();
    await pause(clock, id === undefined ? LOOK_MS : RETRY_MS);
  }
  return 'here';
}

function failWithoutLeader(): never {
  throw new CodedError(errors.notLeader, 'No member leads the book now: the order was not taken. Send it again later.');
}

/** Rejects with SLUICE_BODY_TOO_LARGE as soon as that shows: a body in chunks need never end. */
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

function ask({ method, url, headers }: IncomingMessage, body: Buffer, agent: PeerAgent, to: Place): Asked {
  const { promise: answer, resolve } = Promise.withResolvers<Answer | Fate>();
  const kept = Object.entries(headers).filter(([name]) => !HOP_BY_HOP.has(name) && name !== 'expect');
  const outgoing = send({
    ...to,
    agent,
    method,
    path: url,
    headers: { ...Object.fromEntries(kept), 'content-length': body.length },
  });
  // It has a socket from the moment on at which the other one was known by its key.
  const isSent = (): boolean => outgoing.socket instanceof Socket;
  const giveUp = (): void => {
    // Not by its error: without a socket, that waits for the connection.
    resolve(isSent() ? 'unknown' : 'not taken');
    outgoing.destroy();
  };
  outgoing.setTimeout(SILENCE_MS, giveUp);
  outgoing.on('error', giveUp);
  outgoing.once('response', (response) => {
    const { statusCode: status = 502 } = response;
    readBody(response).then(
      (content) => resolve(fateIn(status, content) ?? { status, headers: response.headers, body: content }),
      () => resolve('unknown'),
    );
  });
  outgoing.end(body);
  return { answer, isSent, giveUp };
}

function fateIn(status: number, body: Buffer): Fate | undefined {
  if (status !== 503) return undefined;
  const text = body.toString('utf8');
  if (UNKNOWN.test(text)) return 'unknown';
  return NOT_TAKEN.test(text) ? 'not taken' : undefined;
}
