import type { Caller } from '@sluice/kit';
import type {
  FastifyInstance,
  FastifyRequest,
  HTTPMethods,
  RouteGenericInterface,
  RouteShorthandOptions,
} from 'fastify';

// The leader runs the handler of a forwarded command without an HTTP request. These types are all that it can provide.

type Fields = 'method' | 'url' | 'headers' | 'params' | 'query' | 'body' | 'ip' | 'apiKey' | 'validationError';

export type CommandRequest<Route extends RouteGenericInterface = RouteGenericInterface> = Pick<
  FastifyRequest<Route>,
  Fields
> & {
  readonly routeOptions: { readonly url: string | undefined };
  /** The scopes were checked before the handler. */
  readonly caller?: Pick<Caller, 'subject'> | undefined;
};

export interface CommandReply {
  code(status: number): CommandReply;
  header(name: string, value: string): CommandReply;
  getHeader(name: string): unknown;
  type(contentType: string): CommandReply;
}

/** The reply of an error handler, which sends its payload itself. */
export interface ErrorReply {
  code(status: number): ErrorReply;
  header(name: string, value: string): ErrorReply;
  send(payload: unknown): unknown;
}

/** Resolves to the payload of the response. */
export type CommandHandler<Route extends RouteGenericInterface = RouteGenericInterface> = (
  request: CommandRequest<Route>,
  reply: CommandReply,
) => Promise<unknown>;

declare module 'fastify' {
  interface FastifyContextConfig {
    /** The handler of a route that `commandsOf` has added. */
    command?: CommandHandler;
  }
}

type AddCommand = <Route extends RouteGenericInterface>(
  url: string,
  options: RouteShorthandOptions,
  handler: CommandHandler<Route>,
) => void;

/** Returns the functions that add routes which change the order book. */
export function commandsOf(app: FastifyInstance): Record<'post' | 'put' | 'patch' | 'delete', AddCommand> {
  const adding =
    (method: HTTPMethods): AddCommand =>
    (url, options, handler) => {
      // As in fastify, the route's schema is what makes a request fit `Route`.
      const command = handler as CommandHandler;
      app.route({ ...options, method, url, config: { ...options.config, command }, handler: command });
    };
  return { post: adding('POST'), put: adding('PUT'), patch: adding('PATCH'), delete: adding('DELETE') };
}
