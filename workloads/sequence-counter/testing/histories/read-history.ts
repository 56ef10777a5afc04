import { getHeapStatistics } from 'node:v8';
import type { Observation } from '../load/checkers.ts';

const MAX_OBSERVATIONS = 10_000_000;
/** The heap that an observation takes while it is checked. */
const OBSERVATION_BYTES = 300;
/** The part of the heap limit that the young generation and the program take. */
const RESERVED_BYTES = 224 * 2 ** 20;
/** Maximum `count` of one response, chosen so that the sum over all responses is still exact. */
const MAX_RESPONSE_COUNT = 100_000_000;

type Fields = Readonly<Record<string, unknown>>;
type Numbers = Pick<Observation, 'value' | 'count'>;

/**
 * Parses a history of a counter with the increment `step`. Rejects with an Error that names the first invalid line.
 * Empty lines and unknown fields are ignored.
 */
export async function readHistory(
  lines: AsyncIterable<string> | Iterable<string>,
  step = 1n,
  heapBytes = getHeapStatistics().heap_size_limit,
): Promise<Observation[]> {
  const limit = Math.min(
    MAX_OBSERVATIONS,
    Math.max(10_000, Math.floor((heapBytes - RESERVED_BYTES) / OBSERVATION_BYTES)),
  );
  const history: Observation[] = [];
  const timesOf = createTimeReader();
  let number = 0;
  for await (const line of lines) {
    number += 1;
    const text = line.trim();
    if (text === '') continue;
    try {
      const fields: Fields = JSON.parse(text, /\d{16}|[\d.]{17}/.test(text) ? keepDigits : undefined) ?? {};
      for (const { value, count = 1 } of numbersIn(fields, step)) {
        if (history.push({ value, count, ...timesOf(fields), ...sessionOf(fields) }) > limit) throw tooLarge(limit);
      }
    } catch (error) {
      throw new Error(`line ${number}: ${(error as Error).message}`);
    }
  }
  if (history.length === 0) throw new Error('the file contains no responses');
  return history;
}

/** Keeps the text of a number that a double would change. */
function keepDigits(_key: string, value: unknown, { source = '' }: { source?: string } = {}): unknown {
  const isChanged = typeof value === 'number' && (Math.abs(value) > Number.MAX_SAFE_INTEGER || `${value}` !== source);
  return isChanged && source.length > 15 && !/e/i.test(source) ? source : value;
}

function tooLarge(limit: number): Error {
  const remedy = limit < MAX_OBSERVATIONS ? ' for this heap. Raise it with NODE_OPTIONS=--max-old-space-size=4096' : '';
  return new Error(`the file contains more than ${limit} entries, which is the limit${remedy}`);
}

/** Reads `values` and `ranges` as the counter returns them, or else `value` and `count`. */
function* numbersIn({ value, values, ranges, count, step: ownStep }: Fields, defaultStep: bigint): Generator<Numbers> {
  if (values !== undefined) {
    for (const one of listOf('values', values)) yield { value: integerOf('values', one) };
    return;
  }
  const step = ownStep === undefined ? defaultStep : integerOf('step', ownStep);
  for (const range of ranges === undefined ? [{ first: value, count }] : listOf('ranges', ranges)) {
    const { first, count: length = 1 } = (range ?? {}) as Fields;
    const start = integerOf(ranges === undefined ? 'value' : 'first', first);
    if (typeof length !== 'number' || !Number.isInteger(length) || length < 1 || length > MAX_RESPONSE_COUNT) {
      throw new Error(`"count" must be an integer from 1 to ${MAX_RESPONSE_COUNT}`);
    }
    if (step === 1n) yield { value: start, count: length };
    else for (let index = 0n; index < length; index++) yield { value: start + index * step };
  }
}

function listOf(name: string, value: unknown): readonly unknown[] {
  if (Array.isArray(value) && value.length > 0) return value;
  throw new Error(`"${name}" must be a list that is not empty`);
}

function integerOf(name: string, value: unknown): bigint {
  const digits = Number.isSafeInteger(value) ? String(value) : value;
  if (typeof digits === 'string' && /^-?\d{1,40}$/.test(digits)) return BigInt(digits);
  throw new Error(`"${name}" must hold integers of at most 40 digits`);
}

/** Times are counted from the first one, so that a double keeps the nanoseconds of a Unix time. */
function createTimeReader(): (fields: Fields) => Pick<Observation, 'start' | 'end'> {
  let origin: bigint | undefined;
  const timeOf = (value: unknown): number => {
    const [, whole, fraction = ''] = /^(\d{1,40})(\.\d+)?$/.exec(typeof value === 'object' ? '' : `${value}`) ?? [];
    origin ??= BigInt(whole ?? 0);
    if (whole === undefined) return typeof value === 'number' ? value - Number(origin) : Number.NaN;
    return Number(BigInt(whole) - origin) + Number(fraction);
  };
  return (fields) => {
    const [start, end] = [timeOf(fields.start), timeOf(fields.end)];
    if (start <= end) return { start, end };
    throw new Error('"start" and "end" must be numbers, and "end" must not be less than "start"');
  };
}

function sessionOf({ session }: Fields): Pick<Observation, 'session'> {
  if (session === undefined) return {};
  if (typeof session === 'string' || typeof session === 'number') return { session: String(session) };
  throw new Error('"session" must be a string or a number');
}
