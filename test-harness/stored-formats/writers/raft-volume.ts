import { join } from 'node:path';
import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { run } from '../../../hack/local/cluster/command.ts';
import { ByteWriter } from '../../../workloads/order-book/exchange/bytes.ts';
import { encodeCommand, sequencesOf, writeRecords } from '../../../workloads/order-book/exchange/command.ts';
import { Exchange } from '../../../workloads/order-book/exchange/exchange.ts';
import { applyFrame } from '../../../workloads/order-book/log/replay.ts';
import { type Replica, ReplicatedLog } from '../../../workloads/order-book/log/replicated/replicated-log.ts';
import { until } from '../../../workloads/order-book/log/replicated/testing/until.ts';
import { encodeExchange } from '../../../workloads/order-book/log/snapshot.ts';
import { freePorts } from '../../control-plane/free-ports.ts';
import { type BrokerServer, startBroker } from '../../servers/server.ts';
import { type Files, readDirectory } from '../fixture-file.ts';
import { workingTree } from '../source-tree.ts';
import { type Input, inputsThrough, orderAfterSnapshot, type Stage } from './book-commands.ts';

/** The order book and member that the fixture's volume belongs to, and sidecar flags that keep the volume small. */
export const member = { book: 'fixture', name: 'book-0', flags: ['--segment-mib', '1'] } as const;

/** Writes the volume of the Raft sidecar of a one-member cluster: all entries, one snapshot, and an entry after it. */
export async function writeRaftVolume(directory: string, stage: Stage, more: readonly Input[] = []): Promise<Files> {
  const exchange = new Exchange();
  const path = join(directory, 'socket');
  const ignore = (): void => undefined;
  const replica: Replica = {
    ...{ isOpen: false, apply: ignore, applied: ignore, lead: ignore, follow: ignore },
    restore: async () => undefined,
    snapshot: (send) => send(encodeExchange(exchange)),
  };
  const sidecar = await startSidecar(directory, path);
  const log = new ReplicatedLog({ clock, log: createLogger('fixture', 'silent'), path, replica });
  const commit = async (input: Input): Promise<void> => {
    const batch = batchOf(input);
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

/** Builds and starts the sidecar. */
async function startSidecar(directory: string, socket: string): Promise<BrokerServer> {
  const program = join(directory, 'order-book-log');
  await run('go', ['build', '-buildvcs=false', '-o', program, '.'], {
    cwd: join(workingTree.root, 'workloads/order-book-log'),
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

function batchOf(input: Input): { count: number; payload: Uint8Array } {
  if (input.kind !== 'records') return { count: sequencesOf(input), payload: encodeCommand(input) };
  const writer = new ByteWriter(256);
  const count = input.bytes.length / 40;
  writeRecords(writer, count).set(input.bytes);
  return { count, payload: writer.take() };
}
