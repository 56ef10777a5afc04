import type { Socket } from 'node:net';
import { type AccessLog, CodedError, exchangeFrames, type Tracing } from '@sluice/kit';
import type { FastifyError, FastifyInstance, FastifyReply, FastifyRequest, RouteOptions } from 'fastify';
import { errors } from '../../errors.ts';
import type { MemberStatus } from '../../log/book-store.ts';
import { deliveryAfter, type Outcome } from './delivery.ts';
import { type Call, type FromFollower, type FromLeader, MAX_FRAME_BYTES, routeIdOf } from './link-protocol.ts';
import { RecordedReply } from './recorded-reply.ts';

type ApiKey = FastifyRequest['apiKey'];

export interface CommandHandlersOptions {
  readonly member: () => MemberStatus;
  /** Adds the headers that describe the leader's state to a response. */
  readonly onSend?: (reply: FastifyReply) => void;
  readonly isSecured: boolean;
  /** `get` throws unless the key is valid in this member's state. */
  readonly apiKeys?: { get(id: string): ApiKey } | undefined;
  readonly accessLog?: AccessLog | undefined;
  readonly tracing?: Tracing | undefined;
}

interface Route extends Pick<RouteOptions, 'url' | 'handler'> {
  readonly method: string;
  /** The fastify scope of the route, whose error handler renders errors in the format of its API. */
  readonly scope: FastifyInstance;
}

/** Executes commands that a member has already authenticated and validated, without fastify's routing and hooks. */
export class CommandHandlers {
  private readonly options: CommandHandlersOptions;
  private readonly routes = new Map<string, Route>();

  constructor(options: CommandHandlersOptions) {
    this.options = options;
  }

  /** Returns the ID by which calls name the route. */
  add(scope: FastifyInstance, route: RouteOptions): string {
    const id = routeIdOf(route, this.options.isSecured);
    this.routes.set(id, { scope, method: String(route.method), url: route.url, handler: route.handler });
    return id;
  }

  /** Serves the command link of another member. */
  serve(socket: Socket): void {
    const { remoteAddress = '' } = socket;
    const write: (message: FromLeader) => void = exchangeFrames(socket, MAX_FRAME_BYTES, (message) => {
      const { id, call } = message as FromFollower;
      if (call === undefined) return write({ id, outcome: 'not taken' });
      this.execute(call, remoteAddress)
        .then((outcome) => write({ id, outcome }))
        .catch(() => write({ id, outcome: 'unknown' }));
    });
    write({ routes: [...this.routes.keys()] });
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

  private async run({ scope, handler, method, url }: Route, call: Call, recorded: RecordedReply): Promise<Outcome> {
    const { onSend, accessLog, tracing } = this.options;
    const { headers, params, query, body, ip, subject, keyId } = call;
    const caller = subject === undefined ? undefined : { subject };
    // Fastify's types are wider than what the handlers use. A test sends every command through a follower.
    const request = { method, url, routeOptions: { url }, headers, params, query, body, ip, caller } as FastifyRequest;
    const reply = recorded as unknown as FastifyReply;
    try {
      if (keyId !== undefined) request.apiKey = this.apiKeyOf(keyId);
      const result = await handler.call(scope, request, reply);
      if (result !== reply) recorded.send(result);
    } catch (error) {
      const line = accessLog?.current;
      if (line !== undefined && error instanceof CodedError) line.code = error.code;
      if (error instanceof CodedError) tracing?.current?.set({ 'sluice.error.code': error.code });
      scope.errorHandler(error as FastifyError, request, reply);
      const delivery = deliveryAfter(error);
      if (delivery !== 'final') return delivery;
    }
    onSend?.(reply);
    return recorded.response;
  }

  private apiKeyOf(id: string): ApiKey {
    const { apiKeys } = this.options;
    if (apiKeys === undefined) throw new CodedError(errors.invalidApiKey);
    return apiKeys.get(id);
  }
}
