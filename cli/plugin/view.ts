import { pause } from '@sluice/runtime';
import { messageOf } from './errors.ts';
import type { ViewFlags } from './flags.ts';
import { formatData } from './output.ts';
import type { Session } from './session.ts';
import type { Terminal } from './terminal.ts';

const WATCH_MS = 2_000;

/** The result of a command that only reads. */
export interface View {
  /** Printed with `-o`. A watch prints the view again when this changes, so it should hold timestamps, not ages. */
  readonly data: unknown;
  /** Printed without `-o`. */
  readonly text: string;
  readonly exitCode?: number;
}

/**
 * Prints a view as `-o` and `-w` specify, and resolves to its exit code. A watch continues after a failed read, unless
 * it was the first.
 */
export async function showView(
  { clock, signal, writeDocument, redraw, warn }: Terminal & Pick<Session, 'clock' | 'signal'>,
  { output, watch = false }: ViewFlags,
  read: () => Promise<View>,
): Promise<number> {
  const show = ({ data, text }: View): void => {
    if (output === undefined) redraw(watch ? `${text}\n` : text);
    else writeDocument(`${watch && output === 'yaml' ? '---\n' : ''}${formatData(data, output)}\n`);
  };
  let view = await read();
  let failure: string | undefined;
  show(view);
  while (watch) {
    await pause(clock, WATCH_MS, signal).catch(() => {});
    if (signal.aborted) break;
    try {
      const next = await read();
      if (failure !== undefined || JSON.stringify(next.data) !== JSON.stringify(view.data)) show(next);
      [view, failure] = [next, undefined];
    } catch (error) {
      if (messageOf(error) !== failure) warn(`${messageOf(error)}. Retrying`);
      failure = messageOf(error);
    }
  }
  return view.exitCode ?? 0;
}
