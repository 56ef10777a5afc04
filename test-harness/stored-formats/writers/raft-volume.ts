import { join } from 'node:path';
import type * as Clocks from '@sluice/runtime/clock';
import type * as Telemetry from '@sluice/runtime/telemetry';
import { run } from '../../../hack/local/cluster/command.ts';
import type * as Bytes from '../../../workloads/order-book/exchange/bytes.ts';
import type * as Commands from '../../../workloads/order-book/exchange/command.ts';
import type * as Exchanges from '../../../workloads/order-book/exchange/exchange.ts';
import type * as Replay from '../../../workloads/order-book/log/replay.ts';
import type * as BookCopies from '../../../workloads/order-book/log/replicated/book-copy.ts';
import type * as ReplicatedLogs from '../../../workloads/order-book/log/replicated/replicated-log.ts';
import { until } from '../../../workloads/order-book/log/replicated/testing/until.ts';
import type * as Snapshots from '../../../workloads/order-book/log/snapshot.ts';
import { freePorts } from '../../control-plane/free-ports.ts';
import { type BrokerServer, startBroker } from '../../servers/server.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { type Input, inputsThrough, orderAfterSnapshot, type Stage } from './book-commands.ts';

const BOOK = 'workloads/order-book';

/** The order book and member that the fixture's volume belongs to, and sidecar flags that keep the volume small. */
export const member = { book: 'fixture', name: 'book-0', flags: ['--segment-mib', '1'] } as const;

/** Writes the volume of the Raft sidecar of a one-member cluster: all entries, one snapshot, and an entry after it. */
export async function writeRaftVolume(
  tree: SourceTree,
  directory: string,
  stage: Stage,
  more: readonly Input[] = [],
): Promise<Files> {
  const { systemClock: clock } = await tree.load<typeof Clocks>('operator/runtime/clock.ts');
  const { createLogger } = await tree.load<typeof Telemetry>('operator/runtime/telemetry/index.ts');
  const { Exchange } = await tree.load<typeof Exchanges>(`${BOOK}/exchange/exchange.ts`);
  const { ReplicatedLog } = await tree.load<typeof ReplicatedLogs>(`${BOOK}/log/replicated/replicated-log.ts`);
  const { applyFrame } = await tree.load<typeof Replay>(`${BOOK}/log/replay.ts`);
  const exchange = new Exchange();
  const path = join(directory, 'socket');
  const ignore = (): void => undefined;
  const replica: ReplicatedLogs.Replica = {
    ...{ isOpen: false, apply: ignore, applied: ignore, lead: ignore, follow: ignore },
    restore: async () => undefined,
    snapshot: await snapshotMethod(tree, path, exchange),
  };
  const sidecar = await startSidecar(tree, directory, path);
  const log = new ReplicatedLog({ clock, log: createLogger('fixture', 'silent'), path, replica });
  const commit = async (input: Input): Promise<void> => {
    const batch = await batchOf(tree, input);
    await new Promise<void>((committed, rejected) => log.propose({ ...batch, committed, rejected }));
    applyFrame(exchange, { ...batch, firstSequence: exchange.sequence + 1, epoch: log.epoch });
  };
  try {
    await until('the sidecar responds', () => log.ask({ do: 'status' }).catch(ignore) as Promise<object | undefined>);
    await log.ask({ do: 'bootstrap' });
    await until('the member leads', () => log.isLeading);
    for (const input of [...inputsThrough(stage), ...more]) await commit(input);
    await log.ask({ do: 'snapshot' });
    await commit(orderAfterSnapshot);
    await sidecar.kill();
    return await readDirectory(join(directory, 'volume'));
  } finally {
    await log.close();
    await sidecar.stop();
  }
}

/** Builds and starts the sidecar of `tree`. */
async function startSidecar(tree: SourceTree, directory: string, socket: string): Promise<BrokerServer> {
  const program = join(directory, 'order-book-log');
  await run('go', ['build', '-buildvcs=false', '-o', program, '.'], {
    cwd: join(tree.root, 'workloads/order-book-log'),
  });
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  return startBroker({
    name: 'log',
    port,
    command: async () => [
      ...[program, '--book', member.book, '--name', member.name, ...member.flags],
      ...['--data', join(directory, 'volume'), '--socket', socket, '--message', join(directory, 'message')],
      ...['--listen', address, '--advertise', address],
    ],
    // The client reconnects until the socket exists.
    ready: async () => true,
  });
}

type Snapshot = ReplicatedLogs.Replica['snapshot'];

/** The module with which the commits that have it build a snapshot from the replicated log. */
interface Rebuilds {
  rebuild(socket: string, id: number, copy: object): Promise<number>;
}

/**
 * Returns the function with which the order book of `tree` supplies a Raft snapshot. Its signature depends on the
 * commit.
 */
async function snapshotMethod(tree: SourceTree, socket: string, exchange: Exchanges.Exchange): Promise<Snapshot> {
  if (tree.has(`${BOOK}/log/replicated/rebuild.ts`)) {
    const { rebuild } = await tree.load<Rebuilds>(`${BOOK}/log/replicated/rebuild.ts`);
    const { BookCopy } = await tree.load<typeof BookCopies>(`${BOOK}/log/replicated/book-copy.ts`);
    return ((id: number) => rebuild(socket, id, new BookCopy())) as unknown as Snapshot;
  }
  const { encodeExchange } = await tree.load<typeof Snapshots>(`${BOOK}/log/snapshot.ts`);
  if (tree.has(`${BOOK}/log/replicated/send-snapshot.ts`)) return (send) => send(encodeExchange(exchange));
  return (() => [encodeExchange(exchange)]) as unknown as Snapshot;
}

async function batchOf(tree: SourceTree, input: Input): Promise<{ count: number; payload: Uint8Array }> {
  const { ByteWriter } = await tree.load<typeof Bytes>(`${BOOK}/exchange/bytes.ts`);
  const { encodeCommand, sequencesOf, writeRecords } = await tree.load<typeof Commands>(`${BOOK}/exchange/command.ts`);
  if (input.kind !== 'records') return { count: sequencesOf(input), payload: encodeCommand(input) };
  const writer = new ByteWriter(256);
  const count = input.bytes.length / 40;
  writeRecords(writer, count).set(input.bytes);
  return { count, payload: writer.take() };
}
