import { isDeepStrictEqual } from 'node:util';
import { type BreakingChange, compareEntries, type Direction, missingFrom, show } from './breaking-change.ts';

/** A JSON Schema without prose, in the form that `normalizeSchema` produces. */
export interface Schema {
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema | boolean;
  readonly prefixItems?: readonly Schema[];
  readonly anyOf?: readonly Schema[];
  /** The CEL expressions of `x-kubernetes-validations`. */
  readonly rules?: readonly string[];
  readonly [keyword: string]: unknown;
}

const LOWER_BOUNDS = ['minimum', 'exclusiveMinimum', 'minLength', 'minItems', 'minProperties'];
const UPPER_BOUNDS = ['maximum', 'exclusiveMaximum', 'maxLength', 'maxItems', 'maxProperties'];
/** Schema keywords whose presence makes a schema accept more values. */
const PERMISSIONS = ['nullable', 'x-kubernetes-preserve-unknown-fields', 'x-kubernetes-int-or-string'];
/**
 * Schema keywords that have dedicated comparison logic. Any other keyword of an input schema may be dropped, but not
 * added or changed.
 */
const HANDLED = new Set([
  ...['type', 'enum', 'properties', 'required', 'additionalProperties', 'items', 'prefixItems', 'anyOf', 'rules'],
  ...['default', 'x-kubernetes-list-type', 'x-kubernetes-list-map-keys', 'x-kubernetes-map-type'],
  ...LOWER_BOUNDS,
  ...UPPER_BOUNDS,
  ...PERMISSIONS,
]);

const remedies: Record<Direction, string> = {
  input: 'Keep accepting what was valid before, with the same meaning.',
  output: 'Keep returning what clients received before. Add a new field for new data.',
};

/**
 * Compares two versions of the schema of `item`. An input schema must accept every value that it accepted before. An
 * output schema must keep its fields, their types and their enum values.
 */
export function compareSchemas(item: string, before: Schema, after: Schema, direction: Direction): BreakingChange[] {
  if (before.anyOf !== undefined || after.anyOf !== undefined) return compareUnions(item, before, after, direction);
  return compareNodes(item, before, after, direction);
}

function compareNodes(item: string, before: Schema, after: Schema, direction: Direction): BreakingChange[] {
  const problems = direction === 'input' ? inputProblems(before, after) : outputProblems(before, after);
  return [
    ...problems.map((problem) => ({ item, problem, remedy: remedies[direction] })),
    ...compareRequired(item, before, after, direction),
    ...compareEntries(
      before.properties ?? {},
      after.properties ?? {},
      (name) => ({
        item: `${item}.${name}`,
        problem: 'was removed or renamed',
        remedy: 'Restore the field and describe it as deprecated.',
      }),
      (name, old, current) => compareSchemas(`${item}.${name}`, old, current, direction),
    ),
    ...compareChildren(`${item}[]`, before.items, after.items, direction),
    ...compareChildren(`${item}.*`, before.additionalProperties, after.additionalProperties, direction),
    ...(before.prefixItems ?? []).flatMap((old, index) =>
      compareChildren(`${item}[${index}]`, old, after.prefixItems?.[index] ?? after.items, direction),
    ),
  ];
}

/**
 * Compares `anyOf` unions. Every old alternative needs a compatible new one, except that an output may stop being null.
 * If there is none, the differences from the closest new alternative are reported.
 */
function compareUnions(item: string, before: Schema, after: Schema, direction: Direction): BreakingChange[] {
  const alternatives = ({ anyOf = [{}], ...shared }: Schema): Schema[] => anyOf.map((one) => ({ ...shared, ...one }));
  const closest = (results: BreakingChange[][]) => results.sort((a, b) => a.length - b.length)[0] ?? [];
  const [olds, currents] = [alternatives(before), alternatives(after)];
  const needed = direction === 'input' ? olds : olds.filter(({ type }) => type !== 'null');
  const lost = needed.flatMap((old) =>
    closest(currents.map((current) => compareSchemas(item, old, current, direction))),
  );
  if (direction === 'input' || lost.length > 0) return lost;
  const added = missingFrom(currents.flatMap(typesOf), olds.flatMap(typesOf));
  return added.map((type) => ({ item, problem: `can now be of type ${type}`, remedy: remedies.output }));
}

/** Compares subschemas, where an absent schema or `true` allows anything and `false` allows nothing. */
function compareChildren(
  item: string,
  before: Schema | boolean | undefined,
  after: Schema | boolean | undefined,
  direction: Direction,
): BreakingChange[] {
  if (before === false || (typeof before !== 'object' && typeof after !== 'object' && after !== false)) return [];
  if (after === false) {
    const breaks = direction === 'input' || typeof before === 'object';
    return breaks ? [{ item, problem: 'is no longer allowed', remedy: remedies[direction] }] : [];
  }
  const asSchema = (child: Schema | true | undefined): Schema => (typeof child === 'object' ? child : {});
  return compareSchemas(item, asSchema(before), asSchema(after), direction);
}

function compareRequired(item: string, before: Schema, after: Schema, direction: Direction): BreakingChange[] {
  if (direction === 'output') {
    return missingFrom(before.required, after.required)
      .filter((name) => after.properties?.[name] !== undefined)
      .map((name) => ({ item: `${item}.${name}`, problem: 'may now be absent', remedy: remedies.output }));
  }
  // Defaults are applied before validation, so a new field with a default never rejects an existing object.
  const isNewWithDefault = (name: string): boolean =>
    before.properties?.[name] === undefined && after.properties?.[name]?.default !== undefined;
  return missingFrom(after.required, before.required)
    .filter((name) => !isNewWithDefault(name))
    .map((name) => ({ item: `${item}.${name}`, problem: 'is now required', remedy: 'Make the field optional.' }));
}

function typesOf({ type }: Schema): string[] {
  return [type ?? []].flat();
}

/** Whether the `type` keyword of `outer` allows every type that `inner` allows. */
function hasTypesWithin(inner: Schema, outer: Schema): boolean {
  if (outer.type === undefined) return true;
  const allowed = typesOf(outer).flatMap((type) => (type === 'number' ? ['number', 'integer'] : [type]));
  return inner.type !== undefined && missingFrom(typesOf(inner), allowed).length === 0;
}

function changed(keyword: string, before: Schema, after: Schema): string {
  return `changed ${keyword} from ${show(before[keyword])} to ${show(after[keyword])}`;
}

function lostValues(before: Schema, after: Schema): string[] {
  return after.enum === undefined ? [] : missingFrom(before.enum?.map(show), after.enum.map(show));
}

function outputProblems(before: Schema, after: Schema): string[] {
  const problems = lostValues(before, after).map((value) => `lost the value ${value}`);
  if (!hasTypesWithin(after, before)) problems.push(changed('type', before, after));
  if (before.format !== undefined && before.format !== after.format) problems.push(changed('format', before, after));
  return problems;
}

function inputProblems(before: Schema, after: Schema): string[] {
  const differs = (keyword: string): boolean => show(before[keyword]) !== show(after[keyword]);
  const bound = (schema: Schema, keyword: string, absent: number): number => Number(schema[keyword] ?? absent);
  const mergeStrategy = (keyword: string, absent: string) => (before[keyword] ?? absent) !== (after[keyword] ?? absent);
  const keywords = [
    ...(hasTypesWithin(before, after) ? [] : ['type']),
    ...(before.enum === undefined && after.enum !== undefined ? ['enum'] : []),
    ...LOWER_BOUNDS.filter((keyword) => bound(after, keyword, -Infinity) > bound(before, keyword, -Infinity)),
    ...UPPER_BOUNDS.filter((keyword) => bound(after, keyword, Infinity) < bound(before, keyword, Infinity)),
    ...PERMISSIONS.filter((keyword) => before[keyword] === true && after[keyword] !== true),
    ...(hasSameDefault(before, after) ? [] : ['default']),
    ...['x-kubernetes-list-map-keys'].filter(differs),
    ...(mergeStrategy('x-kubernetes-list-type', 'atomic') ? ['x-kubernetes-list-type'] : []),
    ...(mergeStrategy('x-kubernetes-map-type', 'granular') ? ['x-kubernetes-map-type'] : []),
    ...Object.keys(after).filter((keyword) => !HANDLED.has(keyword) && differs(keyword)),
  ];
  return [
    ...keywords.map((keyword) => changed(keyword, before, after)),
    ...lostValues(before, after).map((value) => `no longer accepts ${value}`),
    ...missingFrom(after.rules, before.rules)
      .filter((rule) => !appliesOnlyToNewField(rule, before, after))
      .map((rule) => `has a new or changed CEL rule: ${rule}`),
  ];
}

/** Whether the default value is unchanged. An object's default may gain the defaults of newly added fields. */
function hasSameDefault(before: Schema, after: Schema): boolean {
  const { default: value } = after;
  if (typeof value !== 'object' || value === null || after.properties === undefined) {
    return isDeepStrictEqual(before.default, value);
  }
  const known = Object.entries(value).filter(([name]) => before.properties?.[name] !== undefined);
  return isDeepStrictEqual(before.default, Object.fromEntries(known));
}

/** A rule that starts with `!has(self.newField) ||` holds for every existing object, unless the field has a default. */
function appliesOnlyToNewField(rule: string, before: Schema, after: Schema): boolean {
  // CEL's `?:` operator binds less tightly than `||`, so a leading `!has(…) ||` would not guard the whole rule.
  if (rule.includes(' ? ')) return false;
  return Array.from(rule.matchAll(/!has\(self\.([\w.]+)\) \|\| /gy)).some(([, path = '']) => {
    const fieldOf = (schema: Schema) =>
      path.split('.').reduce<Schema | undefined>((node, name) => node?.properties?.[name], schema);
    return fieldOf(before) === undefined && fieldOf(after)?.default === undefined;
  });
}
