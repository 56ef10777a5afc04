import type { FastifyInstance, RouteOptions } from 'fastify';
import type { ErrorDefinition } from '../coded-error.ts';
import { serviceErrors } from '../errors.ts';

declare module 'fastify' {
  interface FastifySchema {
    /** A one-line summary of the route, shown in the OpenAPI description. */
    summary?: string;
  }
  interface FastifyContextConfig {
    /** Errors that the route returns in addition to the common ones. Used for the API description. */
    errors?: readonly ErrorDefinition[];
    /** Schemas of the headers that the route reads. Used for the API description. */
    headers?: Readonly<Record<string, object>>;
    /** Schemas of the query parameters that the route validates itself. Used for the API description. */
    query?: Readonly<Record<string, object>>;
    /** Names of the entries in `headers` and `query` that are required. */
    required?: readonly string[];
    /** Schema of the route's error responses, if they are not problem documents. */
    rejection?: object;
  }
}

interface ApiDescription {
  readonly name: string;
  readonly version: string;
  /** Whether routes require a bearer token. Routes with `config.open` never do. */
  readonly secured: boolean;
}

interface Properties {
  readonly properties?: Readonly<Record<string, object>>;
  readonly required?: readonly string[];
}

interface RouteSchema {
  readonly summary?: string;
  readonly body?: object;
  readonly querystring?: Properties;
  readonly headers?: Properties;
  readonly params?: Properties;
  readonly response?: Readonly<Record<string, object>>;
}

/** Serves `GET /openapi.json`, an OpenAPI 3.1 description generated from the routes' validation schemas. */
export function serveOpenApi(app: FastifyInstance, api: ApiDescription): void {
  const routes: RouteOptions[] = [];
  app.addHook('onRoute', (route) => {
    if (route.method !== 'HEAD' && !route.config?.unlisted && !route.config?.peersOnly) routes.push(route);
  });
  // Built on the first request, when all routes are registered, and then cached.
  let description: Buffer | undefined;
  app.get('/openapi.json', { config: { open: true, unlisted: true } }, (_request, reply) => {
    description ??= Buffer.from(JSON.stringify(describe(routes, api)));
    reply.type('application/json; charset=utf-8').send(description);
  });
}

function describe(routes: readonly RouteOptions[], { name, version, secured }: ApiDescription): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const route of routes) {
    const path = route.url.replace(/:([A-Za-z]+)(?:\([^/]*\))?/g, '{$1}').replace('*', '{path}');
    for (const method of [route.method].flat()) {
      paths[path] = { ...paths[path], [method.toLowerCase()]: operation(route, method, path, secured) };
    }
  }
  return {
    openapi: '3.1.0',
    info: { title: name, version },
    paths,
    components: {
      schemas: { Problem: problem },
      ...(secured && { securitySchemes: { bearer: { type: 'http', scheme: 'bearer', bearerFormat: 'JWT' } } }),
    },
  };
}

function operation(route: RouteOptions, method: string, path: string, secured: boolean): object {
  const schema = (route.schema ?? {}) as RouteSchema;
  const { headers = {}, query = {}, required = [], scope } = route.config ?? {};
  const requiresToken = secured && route.config?.open !== true;
  return {
    operationId: `${method.toLowerCase()}${path.replace(/[^A-Za-z0-9]+(.)?/g, (_, next) => (next ?? '').toUpperCase())}`,
    ...(schema.summary !== undefined && { summary: schema.summary }),
    parameters: [
      ...parameters({ properties: { ...pathParameters(path), ...schema.params?.properties } }, 'path'),
      ...parameters(schema.querystring, 'query'),
      ...parameters({ properties: query, required }, 'query'),
      ...parameters(schema.headers, 'header'),
      ...parameters({ properties: headers, required }, 'header'),
    ],
    ...(schema.body !== undefined && {
      requestBody: {
        required: !mayBeNull(schema.body),
        content: { 'application/json': { schema: schema.body } },
      },
    }),
    responses: { ...successResponses(schema), ...problems(route, schema, requiresToken) },
    // In an OpenAPI security requirement for bearer tokens, the list contains the required scopes.
    ...(requiresToken && { security: [{ bearer: scope === undefined ? [] : [scope] }] }),
  };
}

/** A missing body is validated as null, so the body is optional if its schema allows null. */
function mayBeNull({ type }: { readonly type?: unknown }): boolean {
  return Array.isArray(type) && type.includes('null');
}

function successResponses({ response = { 200: {} } }: RouteSchema): Record<string, object> {
  const entries = Object.entries(response).map(([code, body]) => {
    const { description = 'The request succeeded.' } = body as { description?: string };
    // A protocol upgrade has no response body.
    const content = code === '101' ? {} : { content: { 'application/json': { schema: body } } };
    return [code, { description, ...content }] as const;
  });
  return Object.fromEntries(entries);
}

/** Returns the error responses of a route by status. `default` covers errors that the route does not declare. */
function problems(route: RouteOptions, schema: RouteSchema, requiresToken: boolean): Record<string, object> {
  const { errors = [], scope, rejection } = route.config ?? {};
  if (rejection !== undefined) {
    return { default: { description: 'Any error response.', content: { 'application/json': { schema: rejection } } } };
  }
  const { invalidRequest, bodyTooLarge, unsupportedMediaType, unauthenticated, keysUnavailable } = serviceErrors;
  const possible = new Set<ErrorDefinition>(errors);
  for (const error of schema.body === undefined ? [] : [invalidRequest, bodyTooLarge, unsupportedMediaType]) {
    possible.add(error);
  }
  if (schema.querystring !== undefined || schema.params !== undefined) possible.add(invalidRequest);
  for (const error of requiresToken ? [unauthenticated, keysUnavailable] : []) possible.add(error);
  if (scope !== undefined) possible.add(serviceErrors.forbidden);
  possible.add(serviceErrors.internal);
  const entries = [...Map.groupBy(possible, ({ status }) => status)].map(([status, group]) => {
    const description = group.map(({ code, title }) => `\`${code}\`: ${title}.`).join(' ');
    const code = { properties: { code: { enum: group.map((error) => error.code) } } };
    return [status, problemResponse(description, { allOf: [reference, code] })] as const;
  });
  return {
    ...Object.fromEntries(entries),
    default: problemResponse('Any other error, as a problem document (RFC 9457).', reference),
  };
}

function problemResponse(description: string, schema: object): object {
  return { description, content: { 'application/problem+json': { schema } } };
}

const text = { type: 'string' };
const reference = { $ref: '#/components/schemas/Problem' };
const problem = {
  type: 'object',
  description: 'A problem document (RFC 9457).',
  properties: {
    type: { ...text, description: 'A URN that identifies the error type and ends with the error code.' },
    title: { ...text, description: 'A short summary of the error type.' },
    status: { type: 'integer' },
    detail: { ...text, description: 'A human-readable explanation of this occurrence of the error.' },
    code: { ...text, description: 'A stable, machine-readable error code.' },
  },
  required: ['type', 'title', 'status', 'detail', 'code'],
};

function parameters(
  { properties = {}, required = [] }: Properties = {},
  location: 'path' | 'query' | 'header',
): object[] {
  return Object.entries(properties).map(([name, property]) => ({
    name,
    in: location,
    required: location === 'path' || required.includes(name),
    schema: property,
  }));
}

/** OpenAPI requires every `{parameter}` in a path to be declared, even if the route validates it itself. */
function pathParameters(path: string): Record<string, object> {
  return Object.fromEntries(Array.from(path.matchAll(/\{(\w+)\}/g), ([, name = '']) => [name, text]));
}
