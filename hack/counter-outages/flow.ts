/**
 * The program of a pod: eight clients behind the Service of a counter (COUNTER), each with one request at a time. Every 500 ms it says how many
 * numbers were answered, the longest silence, and how many requests failed or were slow. When the file END appears, it says whether a number came
 * twice or out of order, and ends.
 */
import { existsSync } from 'node:fs';
import { setTimeout as pause } from 'node:timers/promises';
import { countDuplicates, findInversions, type Observation } from '../../workloads/sequence-counter/load/checkers.ts';
import type { CounterLine } from './counter-line.ts';

const { COUNTER = '', END = '' } = process.env;
const SLOW_MS = 100;
const TIMEOUT_MS = 10_000;
const seen: Observation[] = [];
let lastAnswer = performance.now();
let silenceMs = 0;
let failed = 0;
let slow = 0;

async function take(): Promise<bigint | undefined> {
  try {
    const answer = await fetch(`${COUNTER}/v1/next`, { method: 'POST', signal: AbortSignal.timeout(TIMEOUT_MS) });
    const { value } = (await answer.json()) as { readonly value?: string };
    return value === undefined ? undefined : BigInt(value);
  } catch {
    return undefined;
  }
}

async function client(): Promise<void> {
  while (!existsSync(END)) {
    const start = performance.now();
    const value = await take();
    const end = performance.now();
    if (value === undefined) failed += 1;
    else {
      seen.push({ value, start, end });
      silenceMs = Math.max(silenceMs, end - lastAnswer);
      lastAnswer = end;
      if (end - start > SLOW_MS) slow += 1;
    }
    await pause(40);
  }
}

function say(verdict?: CounterLine['verdict']): void {
  // Also while it lasts.
  const longest = Math.round(Math.max(silenceMs, performance.now() - lastAnswer));
  const line: CounterLine = { atMs: Date.now(), answers: seen.length, silenceMs: longest, failed, slow };
  console.log(JSON.stringify({ ...line, ...(verdict && { verdict }) }));
  silenceMs = 0;
}

const timer = setInterval(say, 500);
await Promise.all(Array.from({ length: 8 }, client));
clearInterval(timer);
say({ duplicates: countDuplicates(seen), isInverted: findInversions(seen).length > 0 });
