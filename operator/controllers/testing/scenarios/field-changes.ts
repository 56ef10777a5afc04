import { type KindName, kinds, RULES, type SchemaNode } from '@sluice/api';

type Json = Readonly<Record<string, unknown>>;

/** A change to one mutable field, derived from the schema of its kind. */
export interface FieldChange {
  /** The field's path, such as `spec.drain.mode` or `spec.counters[].step`. */
  readonly path: string;
  /** Returns the spec with another valid value for the field. */
  set(spec: Json): Json;
  /** Returns the spec without the field. Undefined if the field cannot be removed. */
  readonly remove: ((spec: Json) => Json) | undefined;
  /** Whether the API server rejects reverting the change, as it does for the size of a volume. */
  readonly oneWay: boolean;
}

type Step = string | 'first item';

/** Fields that are immutable once the status records them. */
const FROZEN_BY_STATUS = ['spec.symbols[].tickSize', 'spec.symbols[].lotSize'];

/**
 * Returns a change for every mutable field of `spec`. The fields come from the schema, so new ones are covered
 * automatically. `examples` provides valid values, such as those that the schema tests use.
 */
export function fieldChanges(kind: KindName, examples: Json): FieldChange[] {
  const { spec, rules } = kinds[kind];
  const frozen = [
    ...FROZEN_BY_STATUS,
    ...rules.flatMap(({ rule }) => /self\.(spec\.\w+) == oldSelf\.\1/.exec(rule)?.[1] ?? []),
  ];
  const outerRules = [
    ...rules.map(({ rule }) => rule),
    ...rulesOf(spec).map((rule) => rule.replaceAll('oldSelf', '$&.spec')),
  ];
  const hasOuterRule = (path: string): boolean =>
    outerRules.some((rule) => rule.includes(`quantity(oldSelf.${path})`) || rule.includes(`oldSelf.${path}.all(`));
  return [...changesIn(spec, [], examples, hasOuterRule)].filter(
    ({ path }) => !frozen.some((field) => path.startsWith(field)),
  );
}

/** `hasOuterRule` reports whether a rule of the spec or of the whole resource lets a field only grow. */
function* changesIn(
  schema: SchemaNode,
  path: readonly Step[],
  examples: Json,
  hasOuterRule: (path: string) => boolean,
): Generator<FieldChange> {
  const required = schema.required ?? [];
  const frozen = frozenIn(schema);
  for (const [name, field] of Object.entries(schema.properties ?? {})) {
    const here = [...path, name];
    // The `name` of a list item is its key, so it never changes.
    if (frozen.has(name) || isFrozen(field) || (path.at(-1) === 'first item' && name === 'name')) continue;
    const optional = !required.includes(name) || field.default !== undefined;
    const fieldPath = `spec.${here.join('.').replaceAll('.first item', '[]')}`;
    const oneWay = isOneWay(field) || hasOuterRule(fieldPath);
    const change: FieldChange = {
      path: fieldPath,
      set: (spec) =>
        changed(spec, here, (value) => another(field, value, read(examples, here), oneWay), examples) as Json,
      remove: optional && !oneWay ? (spec) => changed(spec, here, () => undefined) as Json : undefined,
      oneWay,
    };
    // An object that has an immutable field is changed field by field.
    if (frozenIn(field).size === 0) yield change;
    if (field.properties !== undefined) yield* changesIn(field, here, examples, hasOuterRule);
    if (field.items?.properties !== undefined)
      yield* changesIn(field.items, [...here, 'first item'], examples, hasOuterRule);
  }
}

function rulesOf(schema: SchemaNode): readonly string[] {
  const rules = schema[RULES] ?? [];
  // Rules with `optionalOldSelf` constrain only new values, so they do not forbid a change.
  return rules.filter(({ optionalOldSelf }) => optionalOldSelf !== true).map(({ rule }) => rule);
}

function isFrozen(schema: SchemaNode): boolean {
  return rulesOf(schema).some((rule) => /^self == oldSelf$/.test(rule));
}

/** Returns the fields that the object's validation rules make immutable. */
function frozenIn(schema: SchemaNode): Set<string> {
  const names = rulesOf(schema).flatMap((rule) =>
    [...rule.matchAll(/self\.(\w+) == oldSelf\.\1/g)].map(([, name]) => name),
  );
  return new Set(names.filter((name) => name !== undefined));
}

function isOneWay(schema: SchemaNode): boolean {
  return rulesOf(schema).some((rule) => rule.includes('oldSelf'));
}

/** Returns a value for the field that differs from `value`. */
function another(schema: SchemaNode, value: unknown, example: unknown, oneWay: boolean): unknown {
  if (schema.type === 'integer') {
    const now = Number(value ?? schema.default ?? schema.minimum);
    return now < (schema.maximum ?? Number.MAX_SAFE_INTEGER) ? now + 1 : now - 1;
  }
  if (schema.type === 'boolean') return !(value ?? schema.default ?? false);
  if (schema.enum !== undefined) return schema.enum.find((one) => one !== (value ?? schema.default)) ?? value;
  if (example === undefined) return sample(schema);
  if (!Array.isArray(example)) return example;
  const few = example.slice(0, 2);
  return oneWay && Array.isArray(value) ? [...value, ...few] : few;
}

/** Returns a value of the right type for a field that the examples omit because it excludes another field. */
function sample(schema: SchemaNode): unknown {
  if (schema.enum !== undefined) return schema.enum[0];
  if (schema.type === 'integer') return schema.minimum;
  if (schema.type === 'boolean') return true;
  if (schema.items !== undefined) return [sample(schema.items)];
  if (schema.type !== 'object') return schema.default ?? 'sample';
  const { properties = {}, required = [] } = schema;
  return Object.fromEntries(required.map((name) => [name, sample(properties[name] ?? {})]));
}

function read(value: unknown, [step, ...rest]: readonly Step[]): unknown {
  if (step === undefined || typeof value !== 'object' || value === null) return value;
  if (step === 'first item') return read((value as readonly unknown[])[0], rest);
  return read((value as Json)[step], rest);
}

/** Returns `value` with the part at `path` changed. Missing parent objects are first copied from `examples`. */
function changed(
  value: unknown,
  path: readonly Step[],
  change: (part: unknown) => unknown,
  examples?: unknown,
): unknown {
  const [step, ...rest] = path;
  if (step === undefined) return change(value);
  const base = value ?? examples;
  if (step === 'first item') {
    const [first, ...others] = Array.isArray(base) ? base : [];
    if (first === undefined) return value;
    return [changed(first, rest, change, read(examples, [step])), ...(value === undefined ? [] : others)];
  }
  const fields = typeof base === 'object' && base !== null ? (base as Json) : {};
  const part = changed(fields[step], rest, change, read(examples, [step]));
  const { [step]: _, ...others } = fields;
  return part === undefined ? others : { ...others, [step]: part };
}
