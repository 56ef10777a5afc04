import { CodedError, singleLine, UsageError } from '@sluice/kit';
import { type Clock, every } from '@sluice/runtime/clock';
import { errors } from '../errors.ts';
import { followFeed } from './feed.ts';
import { BookModel } from './model.ts';
import { type Frame, render, summary } from './render.ts';

/** The stream that the view is written to, such as `process.stdout`. */
interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
  on(event: 'resize', listener: () => void): unknown;
  off(event: 'resize', listener: () => void): unknown;
}

export interface WatchOptions {
  readonly clock: Clock;
  readonly output: Output;
  /** The base URL of the order book, such as `http://127.0.0.1:8080`. */
  readonly url: string;
  readonly symbol: string;
  /** The bearer token, if the order book requires one. */
  readonly token?: string | undefined;
  /** Whether to print a single screen and return. */
  readonly once: boolean;
  readonly color: boolean;
  /** Stops the watch when it is aborted. */
  readonly signal: AbortSignal;
}

const FRAME_MS = 100;
const SECOND_MS = 1_000;
const ONCE_MS = 5_000;
const PLAIN: Frame = { columns: 100, rows: 24, color: false };

// ENTER switches to the alternate screen and hides the cursor, and LEAVE undoes that. Each frame overwrites the
// previous one to avoid flicker.
const ENTER = '\x1b[?1049h\x1b[?25l';
const LEAVE = '\x1b[?25h\x1b[?1049l';
const HOME = '\x1b[H';
const CLEAR_LINE = '\x1b[K';
const CLEAR_BELOW = '\x1b[J';

/**
 * Displays a running order book until `signal` aborts. A terminal gets a full-screen view that adapts to its size, and
 * other outputs get one line per second. Rejects with a UsageError if the symbol or token is rejected. With `once`, it
 * also rejects if the order book is unreachable.
 */
export function watchBook(options: WatchOptions): Promise<void> {
  const { output, once } = options;
  if (once) return watchOnce(options);
  return output.isTTY === true ? watchScreen(options) : watchLines(options);
}

function watchOnce(options: WatchOptions): Promise<void> {
  const { clock, output, url, color } = options;
  return follow(options, (model, done) => {
    const frame = { columns: output.columns ?? PLAIN.columns, rows: output.rows ?? PLAIN.rows, color };
    const giveUp = (): void =>
      done(
        new CodedError(
          errors.unreachable,
          `Cannot reach an order book at ${url}. Start one, or specify its address with --url.`,
        ),
      );
    const cancel = clock.setTimer(ONCE_MS, giveUp);
    return {
      change: () => {
        if (model.status === 'lost') giveUp();
        if (model.status !== 'live' || !model.hasHistory) return;
        output.write(`${render(model, { ...frame, rows: frame.rows - 1 }).join('\n')}\n`);
        done();
      },
      end: cancel,
    };
  });
}

function watchLines(options: WatchOptions): Promise<void> {
  const { clock, output } = options;
  return follow(options, (model) => ({
    second: () => void output.write(`${summary(model, clock.now())}\n`),
  }));
}

function watchScreen(options: WatchOptions): Promise<void> {
  const { clock, output, color } = options;
  return follow(options, (model) => {
    let waiting: (() => void) | undefined;
    const draw = (): void => {
      waiting = undefined;
      const { columns = PLAIN.columns, rows = PLAIN.rows } = output;
      const lines = render(model, { columns, rows, color });
      output.write(`${HOME}${lines.join(`${CLEAR_LINE}\r\n`)}${CLEAR_LINE}${CLEAR_BELOW}`);
    };
    const change = (): void => {
      waiting ??= clock.setTimer(FRAME_MS, draw);
    };
    output.write(ENTER);
    output.on('resize', draw);
    draw();
    return {
      change,
      second: change,
      end: () => {
        waiting?.();
        output.off('resize', draw);
        output.write(LEAVE);
      },
    };
  });
}

interface Screen {
  /** Called when the model has changed. */
  change?(): void;
  /** Called once a second. */
  second?(): void;
  end?(): void;
}

/**
 * Drives a screen from the feed until the signal aborts, the screen calls `done`, or the order book rejects the client.
 */
function follow(
  options: WatchOptions,
  show: (model: BookModel, done: (error?: Error) => void) => Screen,
): Promise<void> {
  const { clock, url, symbol, token, signal } = options;
  return new Promise((resolve, reject) => {
    const model = new BookModel(singleLine(symbol), singleLine(url));
    let ended = false;
    const done = (error?: Error): void => {
      if (ended) return;
      ended = true;
      stop();
      cancelSecond();
      signal.removeEventListener('abort', onAbort);
      screen.end?.();
      if (error === undefined) resolve();
      else reject(error);
    };
    const onAbort = (): void => done();
    const screen = show(model, done);
    const cancelSecond = every(clock, SECOND_MS, () => {
      model.second();
      screen.second?.();
    });
    const stop = followFeed({
      clock,
      url,
      token,
      model,
      onChange: () => screen.change?.(),
      onRejected: (reason) => done(new UsageError(`The order book at ${url} rejected the request: ${reason}`)),
    });
    signal.addEventListener('abort', onAbort);
    if (signal.aborted) done();
  });
}
