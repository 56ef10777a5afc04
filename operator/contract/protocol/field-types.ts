import { MAX_TIMELINE } from '../data-loss.ts';
import { paddedValue } from '../program.ts';
import type { FieldType } from './codec.ts';
import { isIdentifier, isTime, parseJson } from './json.ts';

const MAX_MESSAGE_LENGTH = 1_024;

function textWhere(isValid: (text: string) => boolean): FieldType<string> {
  return { decode: (text) => (isValid(text) ? text : undefined), encode: (value) => value };
}

export function textMatching(pattern: RegExp): FieldType<string> {
  return textWhere((text) => pattern.test(text));
}

export const anyText = textWhere(() => true);
export const nonEmptyText = textWhere((text) => text !== '');
export const identifier = textWhere(isIdentifier);
/** `ok`, or an error code. */
export const stateCode = textMatching(/^\w{1,64}$/);
/** A version that fits into the status. */
export const version = textWhere((text) => text !== '' && text.length <= 63 && text.isWellFormed());
/** An error message, which is truncated when it is written. */
export const message: FieldType<string> = { ...anyText, encode: (value) => value.slice(0, MAX_MESSAGE_LENGTH) };

/** `true` or `false`. */
export const flag: FieldType<boolean> = {
  decode: (text) => (text === 'true' || text === 'false' ? text === 'true' : undefined),
  encode: String,
};

/** `true`, or absent. */
export const marker: FieldType<true> = { decode: (text) => text === 'true' || undefined, encode: String };

export function count(max = Number.MAX_SAFE_INTEGER): FieldType<number> {
  return {
    decode: (text) => (/^\d{1,16}$/.test(text) && Number(text) <= max ? Number(text) : undefined),
    encode: String,
  };
}

export const percentage = count(100);
export const milliseconds = count(999_999_999);

export const timeline: FieldType<number> = {
  decode: (text) => (text.startsWith('0') ? undefined : count(MAX_TIMELINE).decode(text)),
  encode: String,
};

/** An unsigned 64-bit number. It is read with or without padding. */
export const decimal: FieldType<bigint> = {
  decode: (text) => (/^\d{1,20}$/.test(text) ? BigInt(text) : undefined),
  encode: String,
};

/** A `decimal` that is written with 20 digits. */
export const paddedDecimal: FieldType<bigint> = { ...decimal, encode: paddedValue };

/** Comma-separated items. */
export const list: FieldType<readonly string[]> = {
  decode: (text) => (text === '' ? [] : text.split(',')),
  encode: (items) => items.join(),
};

/** An RFC 3339 time with any offset, as milliseconds since the epoch. */
export const time: FieldType<number> = {
  decode(text) {
    const timeMs = /^\d{4}-\d\d-\d\dT/.test(text) ? Date.parse(text) : Number.NaN;
    return Number.isNaN(timeMs) ? undefined : timeMs;
  },
  encode: (timeMs) => new Date(timeMs).toISOString(),
};

/** A `time` that must be in UTC, on a day that exists. */
export const utcTime: FieldType<number> = { ...time, decode: (text) => (isTime(text) ? Date.parse(text) : undefined) };

/** A `time` that is written without fractional seconds. */
export const timeInSeconds: FieldType<number> = {
  ...time,
  encode: (timeMs) => time.encode(timeMs).replace(/\.\d+Z$/, 'Z'),
};

/** `<name>/<sequence number>`, where the name is the property `property` of the value. */
export function sequenceOf<Property extends string>(
  property: Property,
): FieldType<Readonly<Record<Property, string>> & { readonly sequence: bigint }> {
  return {
    decode(text) {
      const [, name, sequence] = /^(.+)\/(\d{1,20})$/.exec(text) ?? [];
      if (name === undefined || sequence === undefined) return undefined;
      return { ...({ [property]: name } as Record<Property, string>), sequence: BigInt(sequence) };
    },
    encode: (value) => `${value[property]}/${value.sequence}`,
  };
}

/** `validate` gets the parsed JSON, or undefined if the text is not JSON. */
export function json<T>(validate: (value: unknown) => T | undefined): FieldType<T> {
  return { decode: (text) => validate(parseJson(text)), encode: (value) => JSON.stringify(value) };
}

/** Writes an undefined value as the empty string instead of omitting the annotation. */
export function orEmpty<T>(type: FieldType<T>): FieldType<T> {
  return { ...type, unset: '' };
}
