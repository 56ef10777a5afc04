import { printable } from './output.ts';

export interface OutputStream {
  write(text: string): unknown;
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
}

/** The output of a command. Each method except `writeDocument` escapes control characters and appends a line feed. */
export interface Terminal {
  /** Whether standard output is a terminal, on which `redraw` replaces text. */
  readonly canRedraw: boolean;
  /** Prints a result to standard output. */
  print(text: string): void;
  /** Like `print`, but on a terminal it replaces the text of the preceding `redraw`. */
  redraw(text: string): void;
  /** Prints progress or a notice to standard error. */
  progress(text: string): void;
  warn(text: string): void;
  /** Writes a manifest to standard output. Unless that is a terminal, the text is not changed. */
  writeDocument(text: string): void;
}

export function createTerminal(stdout: OutputStream, stderr: OutputStream): Terminal {
  let replaceableRows = 0;
  const write = (stream: OutputStream, text: string): void => {
    replaceableRows = 0;
    stream.write(`${printable(text)}\n`);
  };
  return {
    canRedraw: stdout.isTTY === true,
    print: (text) => write(stdout, text),
    progress: (text) => write(stderr, text),
    warn: (text) => write(stderr, `Warning: ${text}`),
    writeDocument: (text) => void stdout.write(stdout.isTTY ? printable(text) : text),
    redraw(text) {
      if (replaceableRows > 0) stdout.write(`\x1b[${replaceableRows}A\x1b[J`);
      write(stdout, text);
      const rows = wrappedRows(printable(text), stdout.columns || Number.POSITIVE_INFINITY);
      // The cursor cannot reach rows that have scrolled off the screen.
      if (stdout.isTTY && rows < (stdout.rows || Number.POSITIVE_INFINITY)) replaceableRows = rows;
    },
  };
}

function wrappedRows(text: string, columns: number): number {
  return text.split('\n').reduce((rows, line) => rows + Math.max(1, Math.ceil(line.length / columns)), 0);
}
