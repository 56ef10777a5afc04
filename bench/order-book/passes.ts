import type { MessageColumns } from '../../test-harness/order-book-verification/oracle/columns.ts';

/** One replay of a workload into an empty order book. */
export interface Pass {
  readonly messages: number;
  readonly seconds: number;
  readonly fills: number;
}

/** Replays messages [from, to) and returns the number of resulting trades. */
export type Play = (columns: MessageColumns, from: number, to: number) => number;

const SLICE = 2_048;
/** Timeout of one pass. The rate of an engine that times out is based on the messages it processed. */
const PASS_SECONDS = 3;
const TOTAL_SECONDS = 2;
const MOST_PASSES = 7;

/**
 * Runs passes until TOTAL_SECONDS or MOST_PASSES is reached. The first passes warm up the JIT compiler and are included
 * in the result.
 */
export function runPasses(columns: MessageColumns, createPlay: () => Play): Pass[] {
  const passes: Pass[] = [];
  let spent = 0;
  while (passes.length === 0 || (spent < TOTAL_SECONDS && passes.length < MOST_PASSES)) {
    const pass = runPass(columns, createPlay());
    passes.push(pass);
    spent += pass.seconds;
  }
  return passes;
}

function runPass(columns: MessageColumns, play: Play): Pass {
  const started = performance.now();
  let messages = 0;
  let fills = 0;
  while (messages < columns.count && performance.now() - started < PASS_SECONDS * 1_000) {
    const to = Math.min(columns.count, messages + SLICE);
    fills += play(columns, messages, to);
    messages = to;
  }
  return { messages, seconds: (performance.now() - started) / 1_000, fills };
}
