/** Runs the input in the first argument against a journal in this process, and prints its `Costs` as JSON. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { WorkLimits } from '../../../workloads/order-book/admission/work-limits.ts';
import type { PlaceCommand } from '../../../workloads/order-book/exchange/command.ts';
import { createPlacement } from '../../../workloads/order-book/exchange/placement.ts';
import { disk } from '../../../workloads/order-book/log/journal/disk.ts';
import { SnapshotStore } from '../../../workloads/order-book/log/journal/snapshot-store.ts';
import { replayDirectory } from '../../../workloads/order-book/log/replay.ts';
import { Sequencer } from '../../../workloads/order-book/log/sequencer.ts';
import { processMemory } from '../../../workloads/order-book/log/snapshot-memory.ts';
import { SnapshotWriter } from '../../../workloads/order-book/log/snapshot-writer.ts';
import { Store } from '../../../workloads/order-book/log/store.ts';
import { CONTAINER_MB } from '../bounded-work/limited-book.ts';
import { type Input, stagesOf, symbolName } from './inputs.ts';

export interface Costs {
  /** The CPU time of the slowest command, and its number of trades. */
  readonly commandMs: number;
  readonly trades: number;
  /** The CPU time of replaying the journal after the last snapshot. */
  readonly replayMs: number;
  /** The peak resident memory, with two snapshots of the full book. */
  readonly memoryMiB: number;
}

const [input, size, maxPortions] = JSON.parse(process.argv[2] ?? '') as [Input, number, number?];
const directory = mkdtempSync(join(tmpdir(), 'sluice-trial-'));
const store = await Store.start({ directory, log: createLogger('trial', 'silent') });
const { exchange } = store;
const sequencer = new Sequencer({ exchange, log: store.log, maxPending: 10_000 });
const limits = new WorkLimits(exchange);
const placement = createPlacement();
const cpuMs = (): number => (({ user, system }) => (user + system) / 1_000)(process.threadCpuUsage());
const writer = new SnapshotWriter(systemClock, () => ({ ...processMemory(), limitBytes: CONTAINER_MB << 20 }));
const save = (content: Uint8Array): Promise<number> =>
  new SnapshotStore(disk, directory).save({ sequence: exchange.sequence, content });
const snapshot = (): Promise<unknown> => writer.prepare(exchange, () => writer.write(exchange, save));

async function submit(command: PlaceCommand): Promise<void> {
  const releases: (() => void)[] = [];
  exchange.fill(placement, command);
  if (limits.reserveOrder(command.account, placement, releases) === undefined) await sequencer.submit(command);
  for (const release of releases) release();
}

exchange.reserve(size);
const symbols = Array.from({ length: 256 }, (_, number) => ({ name: symbolName(number), tickSize: '1', lotSize: '1' }));
await sequencer.submitAll(symbols.map((symbol) => ({ kind: 'symbol', ...symbol })));
let slowest = { commandMs: 0, trades: 0 };
for (const { name, orders } of stagesOf(input, size, maxPortions)) {
  const pending: Promise<void>[] = [];
  for (const command of orders) {
    const [startMs, trades] = name === 'attack' ? [cpuMs(), exchange.tally.trades] : [];
    if (pending.push(submit(command)) === 1_000 || startMs !== undefined) await Promise.all(pending.splice(0));
    if (startMs !== undefined && cpuMs() - startMs > slowest.commandMs)
      slowest = { commandMs: Math.round(cpuMs() - startMs), trades: exchange.tally.trades - (trades ?? 0) };
  }
  await Promise.all(pending);
  // The second snapshot shows whether the memory of the first was freed.
  if (name === 'fill') await snapshot().then(snapshot);
}
const memoryMiB = Math.round(process.resourceUsage().maxRSS / 1_024);
const replayStartMs = process.cpuUsage().user;
await replayDirectory({ disk, directory, warn: () => undefined });
const costs: Costs = {
  ...slowest,
  replayMs: Math.round((process.cpuUsage().user - replayStartMs) / 1_000),
  memoryMiB,
};
rmSync(directory, { recursive: true });
console.log(JSON.stringify(costs));
process.exit(0);
