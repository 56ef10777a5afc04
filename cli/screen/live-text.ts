export interface OutputStream {
  write(text: string): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
}

/** Lines at the end of a terminal that can be replaced. */
export interface LiveText {
  /** Replaces the live lines with `lines`, after printing the lines `above` them for good. */
  replace(lines: readonly string[], above?: readonly string[]): void;
  /** Keeps the live lines, because other output follows them. */
  keep(): void;
}

export function createLiveText(output: OutputStream): LiveText {
  let liveRows = 0;
  return {
    replace(lines, above = []) {
      const erase = liveRows === 0 ? '' : `\x1b[${liveRows}A\x1b[J`;
      output.write(erase + [...above, ...lines].map((line) => `${line}\n`).join(''));
      const columns = output.columns || Number.POSITIVE_INFINITY;
      const rows = lines.reduce((sum, line) => sum + Math.max(1, Math.ceil(line.length / columns)), 0);
      // The cursor cannot reach rows that have scrolled off the screen.
      liveRows = output.isTTY && rows < (output.rows || Number.POSITIVE_INFINITY) ? rows : 0;
    },
    keep() {
      liveRows = 0;
    },
  };
}
