import type { Clock } from '@sluice/runtime';
import { createLiveText, type OutputStream } from './live-text.ts';

/** A running task, displayed as one line that is updated until the task finishes. */
export interface Step {
  /** Sets the progress text. */
  update(text: string): void;
  done(text: string): void;
  fail(text: string): void;
}

/** The start and end of a step, in milliseconds since the screen was created, for the final timing table. */
export interface Timing {
  readonly title: string;
  readonly startMs: number;
  readonly endMs: number;
}

export interface Screen {
  step(title: string): Step;
  /** Prints a line above the running steps. */
  line(text: string): void;
  /** The finished steps, in order of completion. */
  readonly timings: readonly Timing[];
}

interface Running {
  readonly title: string;
  readonly startMs: number;
  text: string;
  /** When this step's progress was last printed to an output that is not a terminal. */
  lastPrintedMs: number;
  cancelHeartbeat?: () => void;
}

const TITLE_WIDTH = 22;
/** Minimum interval between the progress lines of a step when the output is not a terminal, as in CI or a pipe. */
const QUIET_MS = 10_000;
/** Maximum interval between those lines. A step without an update repeats its last text. */
const HEARTBEAT_MS = 25_000;

/**
 * Creates a progress display for concurrent steps. On a terminal, running steps are redrawn in place. Otherwise, each
 * step prints a line when it finishes, and one every 10 to 25 seconds until then.
 */
export function createScreen(clock: Clock, output: OutputStream): Screen {
  const begin = clock.monotonic();
  const running: Running[] = [];
  const timings: Timing[] = [];
  const live = output.isTTY === true;
  const liveText = createLiveText(output);

  const elapsed = (): number => clock.monotonic() - begin;
  const format = (mark: string, title: string, ms: number, text: string): string =>
    `${mark} ${title.padEnd(TITLE_WIDTH)} ${`${(ms / 1000).toFixed(1)} s`.padStart(8)}  ${text}`;

  function redraw(above: readonly string[]): void {
    const cut = (line: string): string => line.slice(0, (output.columns ?? 120) - 1);
    const lines = running.map(({ title, startMs, text }) => cut(format('…', title, elapsed() - startMs, text)));
    liveText.replace(lines, above);
  }

  function print(line: string): void {
    if (live) redraw([line]);
    else output.write(`${line}\n`);
  }

  function end(step: Running, mark: string, text: string): void {
    const index = running.indexOf(step);
    if (index === -1) return;
    running.splice(index, 1);
    step.cancelHeartbeat?.();
    const endMs = elapsed();
    timings.push({ title: step.title, startMs: step.startMs, endMs });
    print(format(mark, step.title, endMs - step.startMs, text));
  }

  function update(step: Running, text: string): void {
    step.text = text;
    if (live) {
      redraw([]);
    } else if (elapsed() - step.lastPrintedMs >= QUIET_MS) {
      step.lastPrintedMs = elapsed();
      print(format('…', step.title, elapsed() - step.startMs, text));
      scheduleHeartbeat(step);
    }
  }

  function scheduleHeartbeat(step: Running): void {
    step.cancelHeartbeat?.();
    if (running.includes(step)) step.cancelHeartbeat = clock.setTimer(HEARTBEAT_MS, () => update(step, step.text));
  }

  return {
    timings,
    line: print,
    step: (title) => {
      const step: Running = { title, startMs: elapsed(), text: '', lastPrintedMs: elapsed() };
      running.push(step);
      if (live) redraw([]);
      else scheduleHeartbeat(step);
      return {
        update: (text) => update(step, text),
        done: (text) => end(step, '✓', text),
        fail: (text) => end(step, '✗', text),
      };
    },
  };
}

/**
 * Runs `work` as a step. On success, the step shows the `summary` of the result. On failure, it is marked as failed and
 * the error is rethrown.
 */
export async function during<T>(
  screen: Screen,
  title: string,
  work: (step: Step) => Promise<T>,
  summary: (result: T) => string = () => '',
): Promise<T> {
  const step = screen.step(title);
  try {
    const result = await work(step);
    step.done(summary(result));
    return result;
  } catch (error) {
    step.fail('');
    throw error;
  }
}

/**
 * Formats each step's duration and share of the total time, in start order. Concurrent steps overlap, so the shares may
 * add up to more than 100%.
 */
export function timingTable(timings: readonly Timing[], totalMs: number): string[] {
  const rows = [...timings].sort((a, b) => a.startMs - b.startMs);
  const row = (title: string, ms: number): string => {
    const share = `${Math.round((100 * ms) / totalMs)} %`;
    return `  ${title.padEnd(TITLE_WIDTH)} ${`${(ms / 1000).toFixed(1)} s`.padStart(9)} ${share.padStart(6)}`;
  };
  return [...rows.map(({ title, startMs, endMs }) => row(title, endMs - startMs)), row('total', totalMs)];
}
