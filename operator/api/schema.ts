import type { Static, TArray, TBoolean, TInteger, TObject, TProperties, TSchema, TString, TUnsafe } from 'typebox';
import * as Type from 'typebox';

// Schema builders. Each one requires the bounds that the Kubernetes API conventions call for, so a field without a
// limit or a description does not compile. `hack/build/generate` turns these schemas into CRDs.

/** A CEL validation rule (`x-kubernetes-validations`). The message describes which values are accepted. */
export interface Rule {
  readonly rule: string;
  readonly message: string;
  /** Makes `oldSelf` a CEL optional, so that the rule also runs on create and can exempt values already stored. */
  readonly optionalOldSelf?: true;
  /** The path of the missing field, such as `.auth`, if the rule requires a field. */
  readonly fieldPath?: string;
  /** The regular expression that the rule requires of a string, for validation without CEL. It is not part of the CRD. */
  readonly pattern?: string;
}

export const RULES = 'x-kubernetes-validations';

/** A rule that the string at `subject` matches an RE2 expression. */
export function patternRule(pattern: string, message: string, subject = 'self'): Rule {
  return { rule: `${subject}.matches(${celString(pattern)})`, message, pattern };
}

interface Common<T> {
  readonly default?: T;
  readonly rules?: readonly Rule[];
}

/** Converts builder options to schema keywords. Absent options produce no key. */
function keywords<T>({ rules, ...rest }: Common<T>): Record<string, unknown> {
  return { ...rest, ...(rules === undefined ? {} : { [RULES]: rules }) };
}

/** A string of `min` (default 1) to `max` characters. */
export function text(description: string, options: Common<string> & { max: number; min?: number }): TString {
  const { max, min = 1, ...common } = options;
  return Type.String({ description, minLength: min, maxLength: max, ...keywords(common) });
}

/** A string that matches an RE2 expression. Uses a CEL rule, because a `pattern` error only quotes the expression. */
export function textLike(
  description: string,
  options: Common<string> & { max: number; min?: number; expression: string; message: string },
): TString {
  const { expression, message, rules = [], ...rest } = options;
  return text(description, { ...rest, rules: [patternRule(expression, message), ...rules] });
}

/** A Kubernetes quantity. `example` is shown in the error message for an invalid value. */
export function quantity(
  description: string,
  options: Common<string> & { readonly min: string; readonly max: string; readonly example: string },
): TString {
  const { min, max, example, rules = [], ...rest } = options;
  const within = {
    rule: `isQuantity(self) && quantity(self).compareTo(quantity('${min}')) >= 0 && quantity(self).compareTo(quantity('${max}')) <= 0`,
    message: `must be a Kubernetes quantity from "${min}" to "${max}", such as ${example}`,
  };
  return text(description, { ...rest, max: 20, rules: [within, ...rules] });
}

/** An RFC 3339 time. */
export function time(description: string): TString {
  return Type.String({ description, format: 'date-time' });
}

/** A 64-bit number as a decimal string, since JSON numbers lose precision above 2^53. */
export function decimal64(description: string): TString {
  return text(description, { max: 20 });
}

/** An int32, or an int64 if a bound is beyond ±2^31. Both bounds must be within ±(2^53 − 1). */
export function integer(description: string, options: Common<number> & { min: number; max: number }): TInteger {
  const { min, max, ...common } = options;
  const format = max > 2_147_483_647 || min < -2_147_483_648 ? 'int64' : 'int32';
  return Type.Integer({ description, minimum: min, maximum: max, format, ...keywords(common) });
}

export function flag(description: string, options: Common<boolean> = {}): TBoolean {
  return Type.Boolean({ description, ...keywords(options) });
}

/** One of the CamelCase `values`. */
export function choice<const V extends readonly string[]>(
  description: string,
  values: V,
  options: Common<V[number]> = {},
): TUnsafe<V[number]> {
  return Type.Unsafe<V[number]>({ type: 'string', description, enum: [...values], ...keywords(options) });
}

const PERCENTAGE = '^(100|[1-9]?[0-9])%$';

/** A count of 0 to 1,000 or a percentage `0%` to `100%`, as in a Deployment. */
export function countOrPercent(description: string, options: Common<number | string> = {}): TUnsafe<number | string> {
  return Type.Unsafe<number | string>({
    description,
    'x-kubernetes-int-or-string': true,
    maxLength: 4,
    ...keywords({
      ...options,
      rules: [
        {
          rule: `type(self) == string ? self.matches(${celString(PERCENTAGE)}) : type(self) == int && self >= 0 && self <= 1000`,
          message: 'must be a count from 0 to 1000 or a percentage from "0%" to "100%"',
          pattern: PERCENTAGE,
        },
        ...(options.rules ?? []),
      ],
    }),
  });
}

/** An object with the given fields. A field whose schema has a default is always present after the server's defaulting. */
export function object<P extends TProperties>(
  description: string,
  properties: P,
  options: Common<object> = {},
): TObject<P> {
  return Type.Object(properties, { description, ...keywords(options) });
}

/** A list of objects with list type `map`, so that server-side apply and CEL identify the items by `key`. */
export function listBy<T extends TSchema>(
  key: string,
  items: T,
  description: string,
  options: Common<unknown[]> & { max: number; min?: number },
): TArray<T> {
  return listOf(items, description, options, { 'x-kubernetes-list-type': 'map', 'x-kubernetes-list-map-keys': [key] });
}

/** A list that is replaced as a whole. */
export function listOf<T extends TSchema>(
  items: T,
  description: string,
  options: Common<unknown[]> & { max: number; min?: number },
  kind: Record<string, unknown> = { 'x-kubernetes-list-type': 'atomic' },
): TArray<T> {
  const { max, min = 0, ...common } = options;
  return Type.Array(items, { description, minItems: min, maxItems: max, ...kind, ...keywords(common) });
}

/** A map of at most `max` strings. The API server validates the keys of labels and annotations when they are set on a pod. */
export function stringMap(description: string, max: number, maxLength = 4096): TUnsafe<Record<string, string>> {
  return Type.Unsafe<Record<string, string>>({
    type: 'object',
    description,
    maxProperties: max,
    additionalProperties: { type: 'string', maxLength },
  });
}

/**
 * An object whose schema is defined elsewhere. It is stored as written, and the API server validates it when it is
 * copied into a child object.
 */
export function foreign<T>(description: string): TUnsafe<T> {
  return Type.Unsafe<T>({ type: 'object', description, 'x-kubernetes-preserve-unknown-fields': true });
}

/** A CEL string literal. */
export function celString(value: string): string {
  return `'${value.replaceAll('\\', '\\\\').replaceAll("'", "\\'")}'`;
}

export const optional = Type.Optional;
export type { Static, TSchema };
