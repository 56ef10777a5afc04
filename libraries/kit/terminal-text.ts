/** Escapes control characters other than tabs and line feeds, so that untrusted text cannot control a terminal. */
export function printable(text: string): string {
  return text.replace(/(?![\t\n])[\p{Cc}\p{Bidi_Control}]/gu, (character) => {
    return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
  });
}

export function singleLine(text: string): string {
  return printable(text.trim().replace(/[\t\r\n]+/g, ' '));
}

export type Cell = string | number | undefined;

/** Aligns rows under a header. An undefined cell is shown as `-`. */
export function formatTable(header: readonly string[], rows: readonly (readonly Cell[])[]): string {
  const cells = [header, ...rows].map((row) => row.map((cell) => singleLine(String(cell ?? '-'))));
  const widths = header.map((_, column) => cells.reduce((most, row) => Math.max(most, row[column]?.length ?? 0), 0));
  const lines = cells.map((row) => row.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  '));
  return lines.map((line) => line.trimEnd()).join('\n');
}
