import { printable } from '@sluice/kit/terminal-text';
import { createLiveText, type OutputStream } from '../screen/live-text.ts';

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
  const live = createLiveText(stdout);
  const write = (stream: OutputStream, text: string): void => {
    live.keep();
    stream.write(`${printable(text)}\n`);
  };
  return {
    canRedraw: stdout.isTTY === true,
    print: (text) => write(stdout, text),
    progress: (text) => write(stderr, text),
    warn: (text) => write(stderr, `Warning: ${text}`),
    writeDocument: (text) => void stdout.write(stdout.isTTY ? printable(text) : text),
    redraw: (text) => live.replace(printable(text).split('\n')),
  };
}
