import { parse as parseForm } from 'node:querystring';
import { parseJson, propertiesOf } from '@sluice/contract';
import type { FastifyRequest } from 'fastify';

/**
 * The location of a client order ID: the path of a field in the JSON body, or the name of a query or form parameter.
 */
type ClientIdLocation = { readonly field: readonly string[] } | { readonly parameter: string };

declare module 'fastify' {
  interface FastifyContextConfig {
    /**
     * Where the route reads the client order ID. A retry with the same ID has no effect and returns the result of the
     * first request.
     */
    clientId?: ClientIdLocation;
  }
}

export const FORM_TYPE = 'application/x-www-form-urlencoded';

/**
 * Whether a write can safely be retried even though it may already have been applied. `body` is the raw request body.
 * Only a client order ID that the route reads counts, because some routes ignore unknown fields. An invalid ID also
 * counts, because both attempts are rejected.
 */
export function isRepeatable({ routeOptions, query }: FastifyRequest, body: Buffer): boolean {
  const { clientId } = routeOptions.config;
  if (clientId === undefined) return false;
  if ('parameter' in clientId) {
    // Hummingbot labels its forms as JSON, so only the body tells them apart.
    const form = /^\s*[{["]/.test(String(body)) ? {} : parseForm(String(body));
    return [query, form].some((parameters) => hasText(parameters, [clientId.parameter]));
  }
  return hasText(parseJson(String(body)), clientId.field);
}

function hasText(value: unknown, [name, ...rest]: readonly string[]): boolean {
  if (name === undefined) return typeof value === 'string';
  return hasText(propertiesOf(value)[name], rest);
}
