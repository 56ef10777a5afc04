import type { TSchema as TypeBoxSchema } from './schema.ts';
import type { KindName } from './workload-kinds.ts';

/**
 * A schema whose keywords can be read by name.
 * @deprecated Use `SchemaNode` to read a schema, or `TSchema` of `typebox` to build one.
 */
// biome-ignore lint/suspicious/noExplicitAny: callers read arbitrary keywords, which `@sinclair/typebox` typed as `any`.
export type TSchema = TypeBoxSchema & Record<string, any>;

/**
 * The schema keyword that marked a field as not implemented.
 * @deprecated Every field is implemented, so no schema has this keyword. Remove the check.
 */
export const UNBUILT = 'x-sluice-unbuilt';

/**
 * The value of the `UNBUILT` keyword: the whole field, some of its enum values, or numbers above a limit.
 * @deprecated Every field is implemented, so no schema has such a value. Remove the check.
 */
export type Unbuilt = true | { readonly values: readonly string[] } | { readonly above: number };

/**
 * Returns the paths in a spec that are not implemented, which is always an empty list.
 * @deprecated Every field is implemented. Read the `Accepted` condition to learn whether the operator accepts a spec.
 */
export function unbuiltFields(_kind: KindName, _spec: unknown): string[] {
  return [];
}
