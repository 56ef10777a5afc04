import { isDeepStrictEqual } from 'node:util';

/** The OpenAPI schema of a CRD, or a part of it. */
export interface Schema {
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
  readonly additionalProperties?: Schema;
  readonly required?: readonly string[];
  readonly enum?: readonly unknown[];
  readonly 'x-kubernetes-validations'?: readonly { readonly rule: string }[];
  readonly [keyword: string]: unknown;
}

/** Keywords that are prose, or that are compared by their content. */
const SKIPPED = /^(description|properties|items|additionalProperties|required|x-kubernetes-validations)$/;

/** Lists the changes that can invalidate a stored resource or change its meaning, as `<path>: <change>`. */
export function breakingChanges(path: string, before: Schema | undefined, after: Schema | undefined): string[] {
  if (before === undefined) return [];
  if (after === undefined) return [`${path}: removed`];
  const keywords = Object.keys({ ...before, ...after }).filter((keyword) => !SKIPPED.test(keyword));
  const rulesOf = (schema: Schema) => schema['x-kubernetes-validations']?.map(({ rule }) => rule) ?? [];
  // The API server applies defaults before it validates.
  const required = after.required?.filter((name) => after.properties?.[name]?.default === undefined) ?? [];
  return [
    ...keywords.filter((keyword) => !isCompatible(keyword, before, after)).map((keyword) => `${path}: ${keyword}`),
    ...(rulesOf(after).every((rule) => rulesOf(before).includes(rule)) ? [] : [`${path}: new rule`]),
    ...required.filter((name) => !before.required?.includes(name)).map((name) => `${path}.${name}: required`),
    ...Object.entries(before.properties ?? {}).flatMap(([name, field]) =>
      breakingChanges(`${path}.${name}`, field, after.properties?.[name]),
    ),
    ...breakingChanges(`${path}[]`, before.items, after.items),
    ...breakingChanges(`${path}.*`, before.additionalProperties, after.additionalProperties),
  ];
}

function isCompatible(keyword: string, before: Schema, after: Schema): boolean {
  const old = before[keyword];
  const current = after[keyword];
  if (current === undefined) return /^(min|max|enum|pattern|format)/.test(keyword);
  if (keyword.startsWith('min')) return Number(current) <= Number(old);
  if (keyword.startsWith('max')) return Number(current) >= Number(old);
  if (keyword === 'enum') return before.enum?.every((value) => after.enum?.includes(value)) ?? false;
  return isDeepStrictEqual(old, current);
}
