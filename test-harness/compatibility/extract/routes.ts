import type { Route, Routes } from '../compare/routes.ts';
import type { Schema } from '../compare/schema.ts';
import { normalizeSchema } from './normalize-schema.ts';
import { sortedRecord, sortedSet } from './sorted.ts';

type Content = Readonly<Record<string, { readonly schema: object }>>;

interface Operation {
  readonly parameters?: readonly {
    readonly name: string;
    readonly in: string;
    readonly required?: boolean;
    readonly schema: object;
  }[];
  readonly requestBody?: { readonly required?: boolean; readonly content: Content };
  readonly responses: Readonly<Record<string, { readonly content?: Content }>>;
  readonly security?: readonly Readonly<Record<string, readonly string[]>>[];
}

export interface OpenApiDocument {
  readonly paths: Readonly<Record<string, Readonly<Record<string, Operation>>>>;
  readonly components?: { readonly schemas?: Readonly<Record<string, object>> };
}

/** Extracts the routes from OpenAPI documents. `documents` is keyed by program name. */
export function extractRoutes(documents: Readonly<Record<string, OpenApiDocument>>): Routes {
  return sortedRecord(
    Object.entries(documents).flatMap(([program, { paths, components }]) =>
      Object.entries(paths).flatMap(([path, operations]) =>
        Object.entries(operations).map(([method, operation]) => {
          const route = routeOf(operation, (schema) => normalizeSchema(schema, components?.schemas));
          return [`${program} ${method.toUpperCase()} ${path}`, route] as const;
        }),
      ),
    ),
  );
}

function routeOf(operation: Operation, normalize: (schema: object) => Schema): Route {
  const { parameters = [], requestBody, responses, security } = operation;
  const inputs = [
    ...parameters.map((parameter) => ({
      ...parameter,
      name: `${parameter.in}.${parameter.in === 'header' ? parameter.name.toLowerCase() : parameter.name}`,
    })),
    ...Object.entries(requestBody?.content ?? {}).map(([mediaType, { schema }]) => ({
      name: mediaType === 'application/json' ? 'body' : `body (${mediaType})`,
      required: requestBody?.required,
      schema,
    })),
  ];
  const bodies: [string, Schema][] = [];
  const errors: string[] = [];
  for (const [status, { content }] of Object.entries(responses)) {
    if (content === undefined) bodies.push([status, {}]);
    for (const [mediaType, { schema }] of Object.entries(content ?? {})) {
      const body = normalize(schema);
      // A problem response is the common problem schema plus a list of codes. The schema is recorded once, as `default`.
      const codes = (body.allOf as Schema[] | undefined)?.flatMap((part) => part.properties?.code?.enum ?? []) ?? [];
      errors.push(...codes.map((code) => `${status} ${code}`));
      if (codes.length === 0) bodies.push([`${status} ${mediaType}`, body]);
    }
  }
  return {
    ...(security !== undefined && { scopes: sortedSet(security.flatMap((scheme) => Object.values(scheme).flat())) }),
    request: normalize({
      properties: Object.fromEntries(inputs.map(({ name, schema }) => [name, schema])),
      required: inputs.filter(({ required }) => required).map(({ name }) => name),
    }),
    responses: sortedRecord(bodies),
    errors: sortedSet(errors),
  };
}
