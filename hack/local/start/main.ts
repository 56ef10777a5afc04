/** `npm start`: runs a standalone order book and counter with the samples until it is interrupted. */
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { parse, stringify } from 'yaml';
import { createCommand, integer, runProgram } from '../../../libraries/kit/index.ts';
import repository from '../../../package.json' with { type: 'json' };
import { programPath } from '../../../test-harness/programs.ts';
import { hasFileLedger } from '../../../workloads/sequence-counter/ledger/file-ledger.ts';
import { rejectFlagsTakenByNpm } from '../install/npm-flags.ts';
import { placeOrders, SAMPLE_SYMBOL, sampleRound } from './sample-traffic.ts';
import { startServer } from './server.ts';

const ROUND_MS = 1_000;
const samples = resolve(import.meta.dirname, '../../../config/samples/symbols.yaml');

interface Flags {
  readonly data: string;
  readonly bookPort: number;
  readonly counterPort: number;
  readonly sampleTraffic: boolean;
}

function parseFlags(): Flags {
  const port = integer(0, 65_535);
  rejectFlagsTakenByNpm('npm start', ['data', 'book-port', 'counter-port', 'sample-traffic'], process.env);
  return createCommand('npm start --', 'Runs a standalone order book and counter on loopback.', repository.version)
    .option('--data <folder>', 'directory for the data of both', (path: string) => resolve(path), './data')
    .option('--book-port <number>', 'port of the order book', port, 8080)
    .option('--counter-port <number>', 'port of the counter', port, 8081)
    .option('--no-sample-traffic', `place no sample orders in ${SAMPLE_SYMBOL.name}`)
    .parse()
    .opts<Flags>();
}

/** Returns the path of the sample symbols file, or of a copy that also lists the symbol of the sample traffic. */
async function symbolsFile({ data, sampleTraffic }: Flags): Promise<string> {
  if (!sampleTraffic) return samples;
  const { symbols } = parse(await readFile(samples, 'utf8')) as { symbols: readonly object[] };
  const path = join(data, 'sample-symbols.yaml');
  await writeFile(path, `# Overwritten by npm start.\n${stringify({ symbols: [SAMPLE_SYMBOL, ...symbols] })}`);
  return path;
}

function summary(book: string, counter: string, { data }: Flags): string {
  return `
  Order book   ${book}/  (open it in a browser)
  Counter      curl -s -X POST ${counter}/v1/next
  Data         ${resolve(data)}  (kept between runs)

Press Ctrl-C to stop.`;
}

async function sendSampleTraffic(book: string, signal: AbortSignal): Promise<void> {
  const { name } = SAMPLE_SYMBOL;
  console.log(`Sample traffic is trading in ${name}. To start without it: npm start -- --no-sample-traffic`);
  let priceCents: number | undefined;
  let hasTraded = false;
  while (!signal.aborted) {
    const round = sampleRound(Math.random, Date.now(), priceCents);
    priceCents = round.priceCents;
    const [fill] = await placeOrders(book, round.orders);
    if (fill !== undefined && !hasTraded) console.log(`First sample trade: ${fill.quantity} ${name} at ${fill.price}`);
    hasTraded ||= fill !== undefined;
    await sleep(ROUND_MS, undefined, { signal });
  }
}

async function main(): Promise<void> {
  const flags = parseFlags();
  await mkdir(flags.data, { recursive: true });
  // Both programs use the directory itself, so that they have the same data when the user starts them directly.
  const bookFlags = ['--symbols', await symbolsFile(flags), '--data', flags.data];
  const book = await startServer(programPath('order-book'), flags.bookPort, bookFlags);
  const counterFlags = ['--data', flags.data];
  // Deleting the directory resets this sample. The counter would otherwise refuse to start over.
  if (!hasFileLedger(flags.data)) counterFlags.push('--new-ledger');
  const counter = await startServer(programPath('sequence-counter'), flags.counterPort, counterFlags);
  const servers = [book, counter];

  const stopping = new AbortController();
  const { signal } = stopping;
  signal.onabort = () => {
    for (const server of servers) server.stop();
  };
  for (const name of ['SIGINT', 'SIGTERM', 'SIGHUP']) process.on(name, () => stopping.abort());
  void Promise.all([book.address, counter.address]).then(async ([bookAddress, counterAddress]) => {
    console.log(summary(bookAddress, counterAddress, flags));
    if (!flags.sampleTraffic) return;
    await sendSampleTraffic(bookAddress, signal).catch(({ message }: Error) => {
      if (!signal.aborted) console.error(`The sample traffic has stopped: ${message}`);
    });
  });

  const first = await Promise.race(servers.map((server) => server.exited.then(() => server)));
  if (!signal.aborted) {
    console.error(`The ${first === book ? 'order book' : 'counter'} has exited, so npm start stops.`);
    process.exitCode = 1;
  }
  stopping.abort();
  await Promise.all(servers.map(({ exited }) => exited));
}

await runProgram(main);
