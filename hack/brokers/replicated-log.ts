import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { connect } from 'node:net';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { freePorts } from '../control-plane/free-ports.ts';
import { goBinary, writeContents } from '../images/contents.ts';
import { orderBookLog } from '../images/sources.ts';
import { type BrokerServer, startBroker } from './server.ts';

/** One member of the log of an order book (workloads/order-book-log). `wipe` takes its volume away: it comes back as a new member. */
export interface LogServer extends BrokerServer {
  /** The Unix socket for its book. */
  readonly socket: string;
  /** Where the other members reach it. */
  readonly address: string;
}

export interface LogServerOptions {
  /** Name of its pod, so to speak. */
  readonly name: string;
  readonly book?: string;
  readonly flags?: readonly string[];
  /** Size of a log segment. The sidecar writes each new segment full of zeros, so small ones make a test start faster. */
  readonly segmentMiB?: number;
  /** Another folder for the log than one in its own directory. */
  readonly data?: string;
  /** Command that runs the program, for another mount namespace. */
  readonly within?: readonly string[];
}

let program: Promise<string> | undefined;

/** Builds the program as for its image, once for this process: in about a second when Go has its parts. Resolves to its path. */
export function logProgram(): Promise<string> {
  program ??= buildProgram();
  return program;
}

async function buildProgram(): Promise<string> {
  const folder = await mkdtemp(join(tmpdir(), 'sluice-log-program-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const root = resolve(import.meta.dirname, '../..');
  await writeContents(folder, [await goBinary(root, orderBookLog, folder)]);
  return join(folder, orderBookLog.name);
}

/** Starts a member that waits to be made the first one of its book, or to be added by the others. */
export async function startLog({
  name,
  book = 'test',
  flags = [],
  segmentMiB,
  data,
  within = [],
}: LogServerOptions): Promise<LogServer> {
  const path = await logProgram();
  const [port = 0] = await freePorts(1);
  const address = `127.0.0.1:${port}`;
  let socket = '';
  const server = await startBroker({
    name: 'log',
    port,
    command: async (directory) => {
      socket = join(directory, 'socket');
      const place = data ?? join(directory, 'data');
      const own = ['--book', book, '--name', name, '--data', place, '--socket', socket, '--listen', address];
      if (segmentMiB !== undefined) own.push('--segment-mib', String(segmentMiB));
      return [...within, path, ...own, '--advertise', address, '--message', join(directory, 'message'), ...flags];
    },
    ready: () => answers(socket),
  });
  return Object.assign(server, { socket, address });
}

function answers(path: string): Promise<boolean> {
  return new Promise((settle) => {
    const socket = connect(path, () => {
      socket.destroy();
      settle(true);
    });
    socket.once('error', () => settle(false));
  });
}
