import type { Socket } from 'node:net';
import { type AccessLog, CodedError, exchangeFrames, type Tracing } from '@sluice/kit';
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest, RouteOptions } from 'fastify';
import type { CommandHandler, CommandReply, CommandRequest } from '../../api/commands.ts';
import { errors } from '../../errors.ts';
import type { MemberStatus } from '../../log/book-store.ts';
import type { OwnClock } from './deadline.ts';
import { deliveryAfter, type Outcome } from './delivery.ts';
import { type Call, type FromFollower, type FromLeader, MAX_FRAME_BYTES, routeIdOf } from './link-protocol.ts';
import { RecordedReply } from './recorded-reply.ts';

type ApiKey = FastifyRequest['apiKey'];

export interface CommandHandlersOptions {
  readonly member: () => MemberStatus;
  /** Adds the headers that describe the leader's state to a response. */
  readonly onSend?: (reply: CommandReply) => void;
  readonly isSecured: boolean;
  /** `get` throws unless the key is valid in this member's state. */
  readonly apiKeys?: { get(id: string): ApiKey } | undefined;
  readonly accessLog?: AccessLog | undefined;
  readonly tracing?: Tracing | undefined;
}

interface Route {
  readonly url: string;
  readonly handler: CommandHandler;
  readonly method: string;
  /** The fastify scope of the route, whose error handler renders errors in the format of its API. */
  readonly scope: FastifyInstance;
}

/** Executes commands that a member has already authenticated and validated, without fastify's routing and hooks. */
export class CommandHandlers {
  private readonly options: CommandHandlersOptions;
  private readonly routes = new Map<string, Route>();
  private readonly ownClock: OwnClock;

  constructor(options: CommandHandlersOptions, ownClock: OwnClock) {
    this.ownClock = ownClock;
    this.options = options;
  }

  /** Returns the ID by which calls name the route, or undefined if its handler needs an HTTP request. */
  add(scope: FastifyInstance, route: RouteOptions): string | undefined {
    const handler = route.config?.command;
    if (handler === undefined) return undefined;
    const id = routeIdOf(route, this.options.isSecured);
    this.routes.set(id, { scope, method: String(route.method), url: route.url, handler });
    return id;
  }

  /** Serves the command link of another member. */
  serve(socket: Socket): void {
    const { ownClock } = this;
    const { remoteAddress = '' } = socket;
    const write: (message: FromLeader) => void = exchangeFrames(socket, MAX_FRAME_BYTES, (message) => {
      const { id, call, deadline } = message as FromFollower;
      if (call === undefined || ownClock.hasExpired(deadline))
        return write({ id, outcome: 'not taken', time: ownClock.read() });
      this.execute(call, remoteAddress)
        .then((outcome) => write({ id, outcome }))
        .catch(() => write({ id, outcome: 'unknown' }));
    });
    write({ routes: [...this.routes.keys()], time: ownClock.read() });
  }

  /** `remoteAddress` is that of the forwarding member. Omit it for a request that this member logs anyway. */
  async execute(call: Call, remoteAddress?: string): Promise<Outcome> {
    const { member, tracing } = this.options;
    const route = this.routes.get(call.route);
    if (route === undefined || !member().leads) return 'not taken';
    const reply = new RecordedReply();
    if (call.ignored !== undefined) reply.header('sluice-ignored', call.ignored);
    const handle = (): Promise<Outcome> => this.runLogged(route, call, reply, remoteAddress);
    if (tracing === undefined) return handle();
    return tracing.traceForwarded(route, call.headers, handle, () => reply.response.status);
  }

  private runLogged(route: Route, call: Call, reply: RecordedReply, remoteAddress?: string): Promise<Outcome> {
    const { accessLog, tracing } = this.options;
    if (accessLog === undefined || remoteAddress === undefined) return this.run(route, call, reply);
    const fields = { method: route.method, route: route.url, remoteAddress, subject: call.subject };
    return accessLog.logForwarded(call.headers, fields, async (line) => {
      line.traceId = tracing?.current?.traceId;
      const outcome = await this.run(route, call, reply);
      line.status = reply.response.status;
      return outcome;
    });
  }

  private async run({ scope, handler, method, url }: Route, call: Call, reply: RecordedReply): Promise<Outcome> {
    const { onSend, accessLog, tracing } = this.options;
    const { headers, params, query, body, ip, subject, keyId } = call;
    const caller = subject === undefined ? undefined : { subject };
    const request: CommandRequest = {
      method,
      url,
      routeOptions: { url },
      headers,
      params,
      query,
      body,
      ip,
      caller,
      apiKey: undefined,
    };
    try {
      if (keyId !== undefined) request.apiKey = this.apiKeyOf(keyId);
      reply.send(await handler(request, reply));
    } catch (error) {
      const line = accessLog?.current;
      if (line !== undefined && error instanceof CodedError) line.code = error.code;
      if (error instanceof CodedError) tracing?.current?.set({ 'sluice.error.code': error.code });
      // Only fastify knows the error handler of a scope. The Binance and Coinbase handlers declare the narrow types.
      // The kit's `sendProblem` does not, and must use only what `CommandRequest` and `RecordedReply` have.
      scope.errorHandler(error as FastifyError, request as FastifyRequest, reply as unknown as FastifyReply);
      const delivery = deliveryAfter(error);
      if (delivery !== 'final') return delivery;
    }
    onSend?.(reply);
    return reply.response;
  }

  private apiKeyOf(id: string): ApiKey {
    const { apiKeys } = this.options;
    if (apiKeys === undefined) throw new CodedError(errors.invalidApiKey);
    return apiKeys.get(id);
  }
}
