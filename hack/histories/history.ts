import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import {
  countDuplicates,
  countMissing,
  countNumbers,
  findInversions,
  findSessionInversions,
  type Observation,
} from '../../workloads/sequence-counter/load/checkers.ts';

// A history is what clients saw of a service that hands out numbers, one answer a line: docs/sequence-counter/history-checker.md.

export const guarantees = ['unique', 'session', 'strict', 'gapless'] as const;

/** What is counted in a history, and which guarantees hold by that. */
export interface HistoryVerdict extends Readonly<Record<(typeof guarantees)[number], boolean>> {
  readonly numbers: number;
  readonly duplicates: number;
  readonly inversions: number;
  readonly missing: number;
}

/** All are in memory at once, about 200 bytes each. */
const MOST_ANSWERS = 10_000_000;
/** The numbers of all answers are still counted exactly. */
const MOST_COUNT = 100_000_000;
const KEPT_IN = resolve(import.meta.dirname, '../../.cache/histories');

/** Pure. `step`: what the service counts by. */
export function judgeHistory(history: readonly Observation[], step = 1n): HistoryVerdict {
  const duplicates = countDuplicates(history);
  const inversions = findInversions(history).length;
  const missing = countMissing(history, step);
  const first = history[0]?.value ?? 0n;
  // A number between two steps would be counted in the place of one that is missing.
  const isInStep = step === 1n || history.every(({ value, count = 1 }) => count === 1 && (value - first) % step === 0n);
  const unique = duplicates === 0;
  const strict = unique && inversions === 0;
  return {
    ...{ numbers: countNumbers(history), duplicates, inversions, missing, unique },
    session: unique && findSessionInversions(history).length === 0,
    strict,
    gapless: strict && missing === 0 && isInStep,
  };
}

/** One line of a history. */
export function lineOf(observation: Observation): string {
  return JSON.stringify({ ...observation, value: String(observation.value) });
}

/** Writes `.cache/histories/<name>.jsonl`, over that of the run before. */
export async function keepHistory(name: string, history: readonly Observation[]): Promise<void> {
  await mkdir(KEPT_IN, { recursive: true });
  await writeFile(join(KEPT_IN, `${name}.jsonl`), history.map((one) => `${lineOf(one)}\n`).join(''));
}

/** Rejects with an Error that names the first wrong line. Empty lines and unknown fields are passed over. */
export async function readHistory(lines: AsyncIterable<string> | Iterable<string>): Promise<Observation[]> {
  const history: Observation[] = [];
  let number = 0;
  for await (const line of lines) {
    number += 1;
    const text = line.trim();
    if (text === '') continue;
    try {
      history.push(observationIn(text));
    } catch (error) {
      throw new Error(`line ${number}: ${(error as Error).message}`);
    }
    if (history.length > MOST_ANSWERS) throw new Error(`it has more than ${MOST_ANSWERS} answers`);
  }
  if (history.length === 0) throw new Error('it has no answers, and so shows nothing');
  return history;
}

function observationIn(text: string): Observation {
  const { value, count = 1, start, end, session } = (JSON.parse(text) ?? {}) as Record<string, unknown>;
  const digits = Number.isSafeInteger(value) ? String(value) : value;
  if (typeof digits !== 'string' || !/^-?\d{1,40}$/.test(digits)) {
    throw new Error('"value" must be a whole number, and in quotes from 2^53 on');
  }
  if (typeof count !== 'number' || !Number.isInteger(count) || count < 1 || count > MOST_COUNT) {
    throw new Error(`"count" must be 1 to ${MOST_COUNT}`);
  }
  if (typeof start !== 'number' || typeof end !== 'number' || end < start) {
    throw new Error('"start" and "end" must be numbers, and "end" not the smaller one');
  }
  const answer = { value: BigInt(digits), count, start, end };
  if (session === undefined) return answer;
  if (typeof session === 'string' || typeof session === 'number') return { ...answer, session: String(session) };
  throw new Error('"session" must be text or a number');
}
