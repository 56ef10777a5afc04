/** The server loads one piece while the next one is formatted. */
const ROWS_PER_PIECE = 250;
const SPECIAL = /[\\\t\n\r]/;
const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r' };

/** Yields rows in the text format of COPY. Their values must be strings, numbers or null. */
export function* copyText<Row>(columns: readonly (keyof Row)[], rows: readonly Row[]): Generator<string> {
  for (let first = 0; first < rows.length; first += ROWS_PER_PIECE) {
    let text = '';
    for (const row of rows.slice(first, first + ROWS_PER_PIECE))
      text += `${columns.map((column) => fieldOf(row[column])).join('\t')}\n`;
    yield text;
  }
}

function fieldOf(value: unknown): unknown {
  if (typeof value !== 'string') return value ?? '\\N';
  return SPECIAL.test(value) ? value.replaceAll(new RegExp(SPECIAL, 'g'), (one) => ESCAPES[one] ?? one) : value;
}
