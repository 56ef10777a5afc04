import { type NumberFormat, PLACEHOLDER } from '@sluice/contract';
import type { CounterConfig } from '../core/record.ts';

/** Identifies a sequence of numbers: a counter, or one series of a family. */
export interface SeriesKey {
  readonly counter: string;
  readonly series?: string | undefined;
}

export interface SeriesState {
  /** The next number to issue. */
  readonly next: bigint;
  readonly isRetired: boolean;
}

/** Separates the parts of a series name, and the counter from the series in an ID. */
export const SEPARATOR = '/';

/** Returns the ID of a series in the tables, such as `invoices` or `invoices/acme/2027-01`. */
export function seriesId({ counter, series }: SeriesKey): string {
  return series === undefined ? counter : `${counter}${SEPARATOR}${series}`;
}

export function parseSeriesId(id: string): SeriesKey {
  const index = id.indexOf(SEPARATOR);
  return index < 0 ? { counter: id } : { counter: id.slice(0, index), series: id.slice(index + 1) };
}

/** Returns the counter's format with the placeholders replaced by the parts of the name `series`. */
export function formatOfSeries(counter: CounterConfig, series: string | undefined): NumberFormat | undefined {
  const { format } = counter;
  if (format === undefined) return undefined;
  const values = series?.split(SEPARATOR) ?? [];
  const substitute = (placeholder: string, name: string): string =>
    values[counter.series?.parts.findIndex((part) => part.name === name) ?? -1] ?? placeholder;
  const expand = (text: string): string => storable(text.replace(PLACEHOLDER, substitute));
  return { ...format, prefix: expand(format.prefix), suffix: expand(format.suffix ?? '') };
}

/** Removes NUL characters, which PostgreSQL cannot store, and replaces unpaired surrogates. */
export function storable(text: string): string {
  return text.replaceAll('\0', '').toWellFormed();
}
