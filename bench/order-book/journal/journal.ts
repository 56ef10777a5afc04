import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { recordFigures } from '../../figures/record.ts';
import type { Latency } from '../../load/recorder.ts';
import { runBundled } from '../bundled.ts';
import { conditionsLine } from '../report.ts';
import { pace } from './journal-load.ts';
import type { JournalMeasured, JournalTask } from './journal-measure.ts';
import { type JournalFigures, journalSection } from './journal-section.ts';

const rounds = Number(process.env.ROUNDS || 5);
const seconds = Number(process.env.SECONDS || 3);
const cache = join(import.meta.dirname, '../../../.cache/bench-order-book');
const run = promisify(execFile);

async function measure(directory: string): Promise<JournalMeasured> {
  const task: JournalTask = { directory, rounds, seconds };
  return JSON.parse(await runBundled('journal/journal-measure.ts', JSON.stringify(task))) as JournalMeasured;
}

/**
 * Measures the latency of the disk alone, by writing as many bytes as the journal at half load, on the same schedule.
 */
async function diskAlone(directory: string, halfLoad: number): Promise<Latency> {
  const { everyMs, bytes } = pace(halfLoad);
  const program = join(import.meta.dirname, 'journal-disk.ts');
  const { stdout } = await run(process.execPath, [program, directory, `${bytes}`, `${everyMs}`, `${seconds}`], {
    maxBuffer: 1 << 24,
  });
  return JSON.parse(stdout) as Latency;
}

async function recovery(directory: string): Promise<JournalFigures['recovery']> {
  await runBundled('journal/journal-recovery.ts', 'fill', directory);
  return JSON.parse(
    await runBundled('journal/journal-recovery.ts', 'recover', directory),
  ) as JournalFigures['recovery'];
}

const conditions = await conditionsLine();
mkdirSync(cache, { recursive: true });
const folder = mkdtempSync(join(cache, 'journal-'));
try {
  const measured = await measure(folder);
  const disk = await diskAlone(folder, measured.halfLoad);
  const recovered = await recovery(join(folder, 'recovery'));
  const text = journalSection({ conditions, ...measured, seconds, disk, recovery: recovered });
  console.log(text);
  await recordFigures('bench-journal', {
    peak: { ours: measured.rates },
    latency: { ours: measured.latencies.map(({ p99 }) => p99) },
    startup: { ours: [recovered.seconds] },
  });
} finally {
  rmSync(folder, { recursive: true });
}
