import { parse as parseForm } from 'node:querystring';
import type { FastifyRequest } from 'fastify';

/** The path of a field of the JSON body; or a parameter of the query or of a form. */
type ClientIdPlace = { readonly field: readonly string[] } | { readonly parameter: string };

declare module 'fastify' {
  interface FastifyContextConfig {
    /** Where the route finds a client order id, with which a second request does nothing and tells what the first one did. */
    clientId?: ClientIdPlace;
  }
}

export const FORM_TYPE = 'application/x-www-form-urlencoded';

/**
 * Whether a change may be sent again although it may have been done. `body` is as it came. Only an id that the route reads counts: some
 * routes ignore what they do not know. One that is not valid counts too, for it is rejected both times.
 */
export function isRepeatable({ routeOptions, query, headers }: FastifyRequest, body: Buffer): boolean {
  const { clientId } = routeOptions.config;
  if (clientId === undefined) return false;
  if ('parameter' in clientId) {
    const form = headers['content-type']?.startsWith(FORM_TYPE) ? parseForm(String(body)) : {};
    return [query, form].some((parameters) => hasText(parameters, [clientId.parameter]));
  }
  try {
    return hasText(JSON.parse(String(body)), clientId.field);
  } catch {
    return false;
  }
}

function hasText(value: unknown, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined) return typeof value === 'string';
  return typeof value === 'object' && value !== null && hasText(Reflect.get(value, name), rest);
}
