/** Validates a converted AppDeployment against the schema from which the CRD is generated, without a cluster. */
import { appDeploymentKind, MAX_NAME_LENGTH, RULES, type Rule, type SchemaNode } from '@sluice/api';
import { isObject } from '../manifests/manifest-files.ts';
import { error, type Finding } from './findings.ts';

/** Checks types, bounds and the CEL rules that are a regular expression. The conversion satisfies the other rules. */
export function schemaFindings(name: string, spec: object): Finding[] {
  const nameProblems = [
    ...(name.length > MAX_NAME_LENGTH ? [`metadata.name must be at most ${MAX_NAME_LENGTH} characters`] : []),
    ...brokenPatterns(name, appDeploymentKind.rules),
  ];
  return [
    ...nameProblems.map((problem) =>
      error('InvalidName', `${problem}, but is ${name}. Pass --name to choose another.`),
    ),
    ...problemsOf(spec, appDeploymentKind.spec, 'spec').map((problem) => error('InvalidValue', `${problem}.`)),
  ];
}

function problemsOf(value: unknown, schema: SchemaNode, path: string): string[] {
  const own = ownProblems(value, schema);
  if (own.length > 0) {
    const actual = typeof value === 'object' ? '' : `, but is ${JSON.stringify(value)?.slice(0, 80)}`;
    return own.map((problem) => `${path} ${problem}${actual}`);
  }
  if (typeof value !== 'object' || value === null) return [];
  return Object.entries(value).flatMap(([key, item]) => {
    const child = schema.items ?? schema.additionalProperties ?? schema.properties?.[key];
    return child === undefined ? [] : problemsOf(item, child, schema.properties ? `${path}.${key}` : `${path}[${key}]`);
  });
}

const hasType: Readonly<Record<NonNullable<SchemaNode['type']>, (value: unknown) => boolean>> = {
  object: isObject,
  array: Array.isArray,
  string: (value) => typeof value === 'string',
  integer: Number.isInteger,
  boolean: (value) => typeof value === 'boolean',
};

function ownProblems(value: unknown, schema: SchemaNode): string[] {
  const { type, minimum = -Infinity, maximum = Infinity } = schema;
  if (type !== undefined && !hasType[type](value)) return [`must be of type ${type}`];
  if (typeof value === 'number')
    return value < minimum || value > maximum ? [`must be from ${minimum} to ${maximum}`] : [];
  const limit = schema.maxLength ?? schema.maxItems ?? schema.maxProperties ?? Infinity;
  const size = typeof value === 'string' ? value.length : Object.keys(value ?? {}).length;
  if (size > limit) return [`must have at most ${limit} ${typeof value === 'string' ? 'characters' : 'entries'}`];
  return typeof value === 'string' ? brokenPatterns(value, schema[RULES] ?? []) : [];
}

/** Returns the messages of the rules whose pattern a string does not match. */
function brokenPatterns(text: string, rules: readonly Rule[]): string[] {
  const broken = rules.filter(({ pattern }) => pattern !== undefined && !new RegExp(pattern).test(text));
  return broken.map(({ message }) => message);
}
