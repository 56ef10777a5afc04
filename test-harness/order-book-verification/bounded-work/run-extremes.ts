import { readdirSync, readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { seededRandom } from '@sluice/runtime/testing';
import { EPISODES, type EpisodeContext, leaveOrders, reset, type Scale } from './episodes.ts';
import { LimitedBook } from './limited-book.ts';

export interface ExtremesReport extends Scale {
  readonly seed: number;
  /** Whether the replay of the whole journal produced the same snapshot as the process that accepted the commands. */
  readonly sameState: boolean;
  /** For each test scenario, the duration of its expensive request and the number of trades that the request caused. */
  readonly episodes: Readonly<Record<string, { readonly ms: number; readonly trades: number }>>;
  readonly rejections: readonly string[];
  readonly restartMs: number;
  readonly peakMB: number;
}

/**
 * Runs every test scenario in a seeded order against an order book with trade publishing and WebSocket readers, then
 * replays the journal in a new process. That process also compares every replayed trade with the outbox, and fails if
 * one differs.
 */
export async function runExtremes(seed: number, scale: Scale): Promise<ExtremesReport> {
  const book = await LimitedBook.create({ maxOpenOrders: scale.orders, publish: true });
  try {
    await book.process.start();
    const episodes = await play({ ...scale, book, random: seededRandom(seed) });
    const accepted = await takeSnapshot(book);
    const started = performance.now();
    await book.process.start();
    const restartMs = Math.round(performance.now() - started);
    const sameState = accepted.equals(await takeSnapshot(book));
    return { seed, ...scale, sameState, episodes, rejections: [...book.codes].sort(), restartMs, peakMB: book.peakMB };
  } catch (cause) {
    throw new Error(`The run with seed ${seed} failed. The book's last output: ${book.process.stderr}`, { cause });
  } finally {
    await book.remove();
  }
}

async function play(context: EpisodeContext): Promise<ExtremesReport['episodes']> {
  const { book, random } = context;
  const shuffled = Object.entries(EPISODES)
    .map(([name, episode]) => ({ name, episode, rank: random() }))
    .sort((a, b) => a.rank - b.rank);
  const results: Record<string, { ms: number; trades: number }> = {};
  for (const { name, episode } of shuffled) {
    await reset(context);
    const decisive = await episode(context);
    await book.subscribe();
    const before = await book.trades();
    const started = performance.now();
    await decisive();
    results[name] = { ms: Math.round(performance.now() - started), trades: (await book.trades()) - before };
    book.unsubscribe();
  }
  await reset(context);
  await leaveOrders(context);
  return results;
}

/** Stops the book, and removes and returns the snapshot that it writes then. The next start has to replay the whole journal. */
async function takeSnapshot(book: LimitedBook): Promise<Buffer> {
  await book.stop('SIGTERM');
  const { data } = book.process;
  const [name, ...others] = readdirSync(data).filter((file) => file.startsWith('snapshot-'));
  if (name === undefined || others.length > 0) throw new Error(`Expected exactly one snapshot in ${data}.`);
  const content = readFileSync(join(data, name));
  rmSync(join(data, name));
  return content;
}
