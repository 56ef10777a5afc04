import type { Schema } from '../compare/schema.ts';
import { sortedRecord, sortedSet } from './sorted.ts';

type Json = Readonly<Record<string, unknown>>;

const PROSE = new Set([
  'description',
  'title',
  'summary',
  'example',
  'examples',
  'deprecated',
  '$comment',
  'externalDocs',
]);

/**
 * Reduces a JSON Schema to what constrains values: drops prose and the messages of CEL rules, resolves references to
 * `components`, and writes every choice between constants as an `enum`.
 */
export function normalizeSchema(schema: object, components: Readonly<Record<string, object>> = {}): Schema {
  const normalize = (child: unknown): unknown =>
    typeof child === 'object' && child !== null ? normalizeSchema(child, components) : child;
  const { $ref, ...keywords } = schema as Json;
  if (typeof $ref === 'string') {
    const target = components[$ref.split('/').at(-1) ?? ''];
    if (target === undefined) throw new Error(`Cannot resolve the schema reference ${$ref}.`);
    return normalizeSchema({ ...target, ...keywords }, components);
  }
  const entries = Object.entries(keywords).flatMap(([keyword, value]): [string, unknown][] => {
    switch (keyword) {
      case 'properties':
      case 'patternProperties':
        return [[keyword, sortedRecord(Object.entries(value as Json).map(([name, one]) => [name, normalize(one)]))]];
      case 'items':
      case 'additionalProperties':
      case 'propertyNames':
      case 'not':
        return [[keyword, normalize(value)]];
      case 'anyOf':
      case 'oneOf':
      case 'allOf':
      case 'prefixItems':
        return [[keyword, (value as unknown[]).map(normalize)]];
      case 'required':
        return (value as string[]).length === 0 ? [] : [[keyword, sortedSet(value as string[])]];
      case 'const':
        return [['enum', [value]]];
      case 'x-kubernetes-validations':
        return [
          ['rules', sortedSet((value as { rule: string }[]).map(({ rule }) => rule.replace(/\s+/g, ' ').trim()))],
        ];
      default:
        return PROSE.has(keyword) || value === undefined ? [] : [[keyword, value]];
    }
  });
  return mergeConstants(sortedRecord(entries));
}

function mergeConstants(schema: Schema): Schema {
  const { anyOf, ...rest } = schema;
  const [first] = anyOf ?? [];
  if (first === undefined || !anyOf?.every((one) => one.enum !== undefined && one.type === first.type)) return schema;
  return { ...rest, ...first, enum: anyOf.flatMap((one) => one.enum) };
}
