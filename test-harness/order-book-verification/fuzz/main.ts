import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { createCommand, runProgram } from '@sluice/kit';
import { seededRandom } from '@sluice/runtime/testing';
import { InvalidArgumentError, Option } from 'commander';
import { encodeInput, readCorpus, writeCorpus } from './corpus.ts';
import { Coverage } from './coverage.ts';
import { Fuzzer } from './fuzzer.ts';
import { Finding, type Target } from './target.ts';

/** The code whose coverage guides the search: protocols, parsers, and the conversion of their input to commands. */
const WATCHED =
  /\/order-book\/(admission|api\/binary|api\/rest)\/|\/order-book\/exchange\/(decimal|record-entry|order-entry|placement)\.ts$|\/kit\//;
/** Allowed heap growth after the first tenth of the run, for the corpus, coverage data and compiled code. */
const HEAP_MIB = 16;
const REPORT_MS = 30_000;

interface Flags {
  minutes: number;
  seed: number;
  write: boolean;
}

function readFlags(): Flags {
  const number = (text: string): number => {
    if (Number(text) > 0) return Number(text);
    throw new InvalidArgumentError('It must be a number greater than 0.');
  };
  return createCommand(
    'fuzz',
    "Fuzzes the order book's REST and binary protocol parsers to find inputs that violate an invariant.",
    '1.0.0',
  )
    .addOption(new Option('--minutes <number>', 'duration of the run in minutes').default(10).argParser(number))
    .addOption(new Option('--seed <number>', 'random seed for the mutations').default(1).argParser(number))
    .addOption(new Option('--write', 'save the discovered inputs to fuzz/corpus').default(false))
    .parse()
    .opts<Flags>();
}

setFlagsFromString('--expose-gc');
const collect = runInNewContext('gc') as () => void;

function heapMiB(): number {
  collect();
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / 2 ** 20;
}

async function main(): Promise<void> {
  const { minutes, seed, write } = readFlags();
  const coverage = new Coverage((url) => WATCHED.test(url) && url.startsWith('file:'));
  // Import the targets after coverage has started, because code compiled earlier has no counters.
  const { createRestTarget } = await import('./rest-target.ts');
  const { createBinaryTarget } = await import('./binary-target.ts');
  const targets = [await createRestTarget(), await createBinaryTarget()];
  const random = seededRandom(seed);
  const fuzzers = targets.map((target) => ({ target, fuzzer: new Fuzzer(target, random, coverage) }));
  for (const { target, fuzzer } of fuzzers) await fuzzer.learn([...target.seeds, ...readCorpus(target.name)]);

  const startMs = performance.now();
  const endMs = startMs + minutes * 60_000;
  let reportMs = startMs + REPORT_MS;
  let warm: number | undefined;
  while (performance.now() < endMs) {
    for (const { fuzzer } of fuzzers) await fuzzer.step();
    const now = performance.now();
    if (warm === undefined && now - startMs >= (endMs - startMs) / 10) warm = heapMiB();
    if (now >= reportMs) {
      reportMs += REPORT_MS;
      process.stderr.write(`${Math.round((now - startMs) / 1_000)} s: ${fuzzers.map(shown).join(', ')}\n`);
    }
  }
  const seconds = (performance.now() - startMs) / 1_000;
  const end = heapMiB();
  coverage.stop();
  for (const { target, fuzzer } of fuzzers) {
    const perSecond = Math.round(fuzzer.executions / seconds);
    print(
      `${target.name}: ${fuzzer.executions.toLocaleString('en')} executions (${perSecond} per second), ${fuzzer.corpus.length} inputs in the corpus, no findings`,
    );
    if (write) writeCorpus(target.name, smallest(fuzzer.corpus, target));
  }
  const start = warm ?? end;
  print(`heap: ${start.toFixed(1)} MiB after a tenth of the time, ${end.toFixed(1)} MiB at the end`);
  if (end - start > HEAP_MIB) throw new Finding(`the heap grew by ${(end - start).toFixed(1)} MiB`);
}

function shown({ target, fuzzer }: { target: Target; fuzzer: Fuzzer }): string {
  return `${target.name} ${fuzzer.executions} executions, corpus ${fuzzer.corpus.length}`;
}

/** Returns the discovered inputs, shortest first. The seeds are excluded because they are in the source. */
function smallest(corpus: readonly Uint8Array[], { seeds }: Target): Uint8Array[] {
  const inSource = new Set(seeds.map((seed) => encodeInput(seed)));
  return corpus.filter((input) => !inSource.has(encodeInput(input))).sort((a, b) => a.length - b.length);
}

function print(line: string): void {
  process.stdout.write(`${line}\n`);
}

await runProgram(main);
