import { type NumberFormat, PLACEHOLDER } from '@sluice/contract';
import { numberOf } from '../core/number-text.ts';
import { SEPARATOR, storable } from './series.ts';

// Different series can produce the same text: `a-b/c` and `a/b-c` in `{tenant}-{month}-`, or number 1 of `a1` and number
// 11 of `a` in `{tenant}`. The database has no index of texts, so a new text is instead parsed in every possible way.

/** A number of a series that a text may stand for. */
export interface Reading {
  readonly series: string;
  readonly number: bigint;
}

/** The name of the placeholder that stands for the number. No part can have it. */
const NUMBER = '';
const MAX_STEPS = 5_000;
const MAX_READINGS = 500;

/**
 * Returns the readings of `text` in other series than `series`, which has produced it, or undefined if there are too many
 * to list. A part that the format omits keeps its value, because the texts of different tenants may be equal.
 */
export function findOtherReadings(
  text: string,
  series: string,
  parts: readonly string[],
  format: NumberFormat,
): Reading[] | undefined {
  // The literal texts have even indexes, and the placeholders between them odd ones.
  const pieces = storable(`${format.prefix}{${NUMBER}}${format.suffix ?? ''}`).split(PLACEHOLDER);
  const own = series.split(SEPARATOR);
  const values = new Map<string, string>();
  const readings: Reading[] = [];
  let steps = 0;
  const isOverLimit = (): boolean => steps > MAX_STEPS || readings.length > MAX_READINGS;

  function addReading(): void {
    const number = numberOf(values.get(NUMBER) ?? '', format);
    if (number === undefined) return;
    const other = parts.map((part, index) => values.get(part) ?? own[index]).join(SEPARATOR);
    if (other !== series) readings.push({ series: other, number });
  }

  /** Tries each value that begins at `start` for the placeholder at `index`. */
  function match(index: number, start: number): void {
    const [name = NUMBER, literal = ''] = pieces.slice(index);
    const isLast = index + 2 === pieces.length;
    const earlier = values.get(name);
    let end = text.indexOf(literal, isLast ? text.length - literal.length : start + 1);
    for (; end > start && !isOverLimit(); end = end < text.length ? text.indexOf(literal, end + 1) : -1) {
      steps += 1;
      const value = text.slice(start, end);
      if (value.includes(SEPARATOR)) break;
      if (earlier !== undefined && earlier !== value) continue;
      values.set(name, value);
      if (isLast) addReading();
      else match(index + 2, end + literal.length);
    }
    if (earlier === undefined) values.delete(name);
  }

  match(1, pieces[0]?.length ?? 0);
  return isOverLimit() ? undefined : readings;
}
