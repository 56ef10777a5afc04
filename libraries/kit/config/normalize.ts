import { FieldError, withoutExponent } from '@sluice/contract';
import { isRecord } from '@sluice/runtime/kube';

export interface FieldRules {
  /**
   * The fields that count as absent if they are empty, besides those that have a default. Never list a field whose
   * absence widens access or removes a limit.
   */
  readonly optionalFields: readonly string[];
  /** The decimal strings. They may have an exponent, because programs write 0.00000001 as 1e-08. */
  readonly decimalFields?: readonly string[];
}

interface Schema {
  readonly type?: string;
  readonly default?: unknown;
  readonly properties?: Readonly<Record<string, Schema>>;
  readonly items?: Schema;
}

/**
 * Gives the scalars of a file the types of `schema`, and removes the empty fields that are optional. A value that does
 * not fit is left to `checkSchema`.
 */
export function normalize(value: unknown, schema: Schema, rules: FieldRules, path = ''): unknown {
  const { type, properties, items } = schema;
  if (items && Array.isArray(value))
    return value.map((item, index) => normalize(item, items, rules, `${path}[${index}]`));
  if (properties && isRecord(value)) {
    const fields = Object.entries(value).flatMap(([name, item]) => {
      const field = properties[name] ?? {};
      const isOptional = rules.optionalFields.includes(name) || field.default !== undefined;
      if (item === null && isOptional && name in properties) return [];
      if (typeof item === 'string' && rules.decimalFields?.includes(name)) return [[name, withoutExponent(item)]];
      return [[name, normalize(item, field, rules, path ? `${path}.${name}` : name)]];
    });
    return Object.fromEntries(fields);
  }
  if (typeof value !== 'string') return value;
  if (type === 'integer') return numberOf(value, path);
  // These are booleans for kubectl. In other fields they are text, such as the symbol ON.
  if (type === 'boolean' && /^(y|yes|on|n|no|off)$/i.test(value)) return /^(y|yes|on)$/i.test(value);
  return value;
}

function numberOf(text: string, path: string): number | string {
  const value = Number(text);
  if (text.trim() === '' || Number.isNaN(value)) return text;
  if (/^[1-9]\d{0,2}\.000$/.test(text))
    throw new FieldError(
      path,
      `${text} is ambiguous, because the point could separate thousands. Write ${value} or ${value}000`,
    );
  const octal = /^[-+]?0[0-7]+$/.test(text) ? Number.parseInt(text, 8) : value;
  if (octal === value) return value;
  throw new FieldError(
    path,
    `${text} is ambiguous, because kubectl reads it as an octal number. Write ${value} or ${octal}`,
  );
}
