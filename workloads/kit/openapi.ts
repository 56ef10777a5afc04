import type { FastifyInstance, RouteOptions } from 'fastify';
import { type ErrorDefinition, serviceErrors } from './errors.ts';

declare module 'fastify' {
  interface FastifySchema {
    /** One line in the API description. */
    summary?: string;
  }
  interface FastifyContextConfig {
    /** What the route rejects with, besides what every route can: for the API description. */
    errors?: readonly ErrorDefinition[];
    /** Headers that the route reads, each with its schema: for the API description. */
    headers?: Readonly<Record<string, object>>;
    /** Parameters of the query that the route checks itself, each with its schema: for the API description. */
    query?: Readonly<Record<string, object>>;
    /** Which of those headers and parameters must be there. */
    required?: readonly string[];
    /** Schema of the bodies that the route rejects with, where they are no problem documents. */
    rejection?: object;
  }
}

interface ApiDescription {
  readonly name: string;
  readonly version: string;
  /** Routes need a bearer token unless they are open. */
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

/** Serves `GET /openapi.json`, an OpenAPI 3.1 description made of the schemas that the routes are checked with. */
export function serveOpenApi(app: FastifyInstance, api: ApiDescription): void {
  const routes: RouteOptions[] = [];
  app.addHook('onRoute', (route) => {
    if (route.method !== 'HEAD' && route.url !== '/openapi.json') routes.push(route);
  });
  // Built at the first request, when all routes are there, and the same bytes for everybody.
  let description: Buffer | undefined;
  app.get('/openapi.json', { config: { open: true } }, (_request, reply) => {
    description ??= Buffer.from(JSON.stringify(describe(routes, api)));
    reply.type('application/json; charset=utf-8').send(description);
  });
}

function describe(routes: readonly RouteOptions[], { name, version, secured }: ApiDescription): object {
  const paths: Record<string, Record<string, object>> = {};
  for (const route of routes) {
    const path = route.url.replace(/:([A-Za-z]+)/g, '{$1}').replace('*', '{path}');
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
  const asksToken = secured && route.config?.open !== true;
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
        content: { 'application/json': { schema: described(schema.body) } },
      },
    }),
    responses: { ...answers(schema), ...problems(route, schema, asksToken) },
    // For bearer tokens the list has the names that the scope claim must have.
    ...(asksToken && { security: [{ bearer: scope === undefined ? [] : [scope] }] }),
  };
}

/** No body is null: a schema that takes that needs none. */
function mayBeNull({ type }: { readonly type?: unknown }): boolean {
  return Array.isArray(type) && type.includes('null');
}

function answers({ response = { 200: {} } }: RouteSchema): Record<string, object> {
  const entries = Object.entries(response).map(([code, body]) => {
    const { description = 'Done' } = body as { description?: string };
    // What an upgrade leads to is no body.
    const content = code === '101' ? {} : { content: { 'application/json': { schema: described(body) } } };
    return [code, { description, ...content }] as const;
  });
  return Object.fromEntries(entries);
}

/** What a route can reject with, by status; `default` stands for what no route promises. */
function problems(route: RouteOptions, schema: RouteSchema, asksToken: boolean): Record<string, object> {
  const { errors = [], scope, rejection } = route.config ?? {};
  if (rejection !== undefined) {
    return { default: { description: 'Any rejection.', content: { 'application/json': { schema: rejection } } } };
  }
  const { invalidRequest, bodyTooLarge, unsupportedMediaType, unauthenticated, keysUnavailable } = serviceErrors;
  const possible = new Set<ErrorDefinition>(errors);
  for (const error of schema.body === undefined ? [] : [invalidRequest, bodyTooLarge, unsupportedMediaType]) {
    possible.add(error);
  }
  if (schema.querystring !== undefined || schema.params !== undefined) possible.add(invalidRequest);
  for (const error of asksToken ? [unauthenticated, keysUnavailable] : []) possible.add(error);
  if (scope !== undefined) possible.add(serviceErrors.forbidden);
  possible.add(serviceErrors.internal);
  const entries = [...Map.groupBy(possible, ({ status }) => status)].map(([status, group]) => {
    const description = group.map(({ code, title }) => `\`${code}\`: ${title}.`).join(' ');
    const code = { properties: { code: { enum: group.map((error) => error.code) } } };
    return [status, problemAnswer(description, { allOf: [reference, code] })] as const;
  });
  return { ...Object.fromEntries(entries), default: problemAnswer('Any other problem (RFC 9457).', reference) };
}

function problemAnswer(description: string, schema: object): object {
  return { description, content: { 'application/problem+json': { schema } } };
}

const text = { type: 'string' };
const reference = { $ref: '#/components/schemas/Problem' };
const problem = {
  type: 'object',
  description: 'A problem document (RFC 9457).',
  properties: {
    type: { ...text, description: 'A URN that ends in the code.' },
    title: { ...text, description: 'The kind of failure.' },
    status: { type: 'integer' },
    detail: { ...text, description: 'What was wrong this time, for people.' },
    code: { ...text, description: 'Stable, for programs.' },
  },
  required: ['type', 'title', 'status', 'detail', 'code'],
};

function parameters({ properties = {}, required = [] }: Properties = {}, place: 'path' | 'query' | 'header'): object[] {
  return Object.entries(properties).map(([name, property]) => ({
    name,
    in: place,
    required: place === 'path' || required.includes(name),
    schema: described(property),
  }));
}

/** What stands in braces must be declared, also where the route checks it itself. */
function pathParameters(path: string): Record<string, object> {
  return Object.fromEntries(Array.from(path.matchAll(/\{(\w+)\}/g), ([, name = '']) => [name, text]));
}

/** A schema in the words of JSON Schema 2020-12, which OpenAPI 3.1 uses: the validator takes a tuple as a list of `items`, as before it. */
function described(schema: object): object {
  const words = Object.entries(schema).flatMap(([word, value]): [string, unknown][] => {
    if (word === 'additionalItems') return [];
    if (word === 'items' && Array.isArray(value)) {
      return [
        ['prefixItems', value.map((item: object) => described(item))],
        ['items', false],
      ];
    }
    return [[word, describedValue(value)]];
  });
  return Object.fromEntries(words);
}

function describedValue(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(describedValue);
  return typeof value === 'object' && value !== null ? described(value) : value;
}
