import { isDeepStrictEqual } from 'node:util';
import { parquetReadObjects } from 'hyparquet';
import { type ColumnSource, parquetWriteBuffer } from 'hyparquet-writer';

/** The version of the files' columns. A change to them needs a new version and a fixture. */
export const FORMAT = 2;
/** The string columns that can be null. */
const OPTIONAL_COLUMNS = ['fee', 'fee_asset'];

/** Numbers are integers. Amounts are strings, because a tick or lot size can have more digits than a Parquet decimal. */
export type Row = Readonly<Record<string, string | number | null>>;

export function encodeParquet(rows: readonly Row[]): Uint8Array {
  const columnData = Object.entries(rows[0] ?? {}).map(([name, sample]): ColumnSource => {
    const data = rows.map((row) => storedValue(row[name]));
    return {
      name,
      data,
      nullable: OPTIONAL_COLUMNS.includes(name),
      type: typeof sample === 'number' ? 'INT64' : 'STRING',
    };
  });
  return new Uint8Array(parquetWriteBuffer({ columnData, kvMetadata: [{ key: 'sluice.format', value: `${FORMAT}` }] }));
}

export function decodeParquet(file: Uint8Array): Promise<Record<string, unknown>[]> {
  return parquetReadObjects({ file: new Uint8Array(file).buffer });
}

/** Reports whether `file` is readable and holds exactly `rows`. */
export async function holdsRows(file: Uint8Array, rows: readonly Row[]): Promise<boolean> {
  const decoded = await decodeParquet(file).catch(() => []);
  const entriesOf = (row: Row): unknown[] => Object.entries(row).map(([name, value]) => [name, storedValue(value)]);
  return (
    decoded.length === rows.length &&
    rows.every((row, at) => isDeepStrictEqual(Object.entries(decoded[at] ?? {}), entriesOf(row)))
  );
}

function storedValue(value: Row[string] | undefined): string | bigint | null | undefined {
  return typeof value === 'number' ? BigInt(value) : value;
}
