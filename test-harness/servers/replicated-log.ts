import { rmSync } from 'node:fs';
import { mkdtemp } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { goBinary, writeContents } from '../../hack/build/images/contents.ts';
import { orderBookLog } from '../../hack/build/images/sources.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { BUNDLES_VARIABLE } from '../programs.ts';
import { type BrokerServer, isListening, startBroker } from './server.ts';
import { startDistantLink } from './tcp-proxy.ts';

/**
 * One Raft sidecar (workloads/order-book-log). `wipe` simulates the loss of its volume, after which it restarts as a
 * new member.
 */
export interface LogServer extends BrokerServer {
  /** The Unix socket on which the member's order book connects to this sidecar. */
  readonly socket: string;
  /** The address that the other members connect to. */
  readonly address: string;
}

export interface LogServerOptions {
  /** The member's name, which in a cluster is the pod name. */
  readonly name: string;
  readonly book?: string;
  /** The loopback address of the Raft port, as it is written in a URL. Default: `127.0.0.1`. */
  readonly host?: string;
  /** Default: a free port. */
  readonly port?: number;
  readonly flags?: readonly string[];
  /** Size of a log segment. The sidecar writes each new segment full of zeros, so small ones make a test start faster. */
  readonly segmentMiB?: number;
  /** Data directory for the replicated log. Defaults to `data` in the server's own directory. */
  readonly data?: string;
  /** Wrapper command that runs the sidecar, for example in another mount namespace. */
  readonly within?: readonly string[];
  /** The round-trip time of the connections that other members open to this one. */
  readonly roundTripMs?: number;
}

let program: Promise<string> | undefined;

/**
 * Resolves to the path of the sidecar binary. The integration project builds it once. Elsewhere, it is built once per
 * process, which takes a few seconds with a warm Go cache.
 */
export function logProgram(): Promise<string> {
  program ??= buildProgram();
  return program;
}

async function buildProgram(): Promise<string> {
  const bundles = process.env[BUNDLES_VARIABLE];
  if (bundles !== undefined) return join(bundles, orderBookLog.name);
  const folder = await mkdtemp(join(tmpdir(), 'sluice-log-program-'));
  process.once('exit', () => rmSync(folder, { recursive: true, force: true }));
  const root = resolve(import.meta.dirname, '../..');
  await writeContents(folder, [await goBinary(root, orderBookLog, folder)]);
  return join(folder, orderBookLog.name);
}

/**
 * Starts a member that waits to be bootstrapped as its order book's first member, or to be added by the existing
 * members.
 */
export async function startLog({
  name,
  book = 'test',
  host = '127.0.0.1',
  port: givenPort,
  flags = [],
  segmentMiB,
  data,
  within = [],
  roundTripMs,
}: LogServerOptions): Promise<LogServer> {
  const path = await logProgram();
  const [port = 0] = givenPort === undefined ? await freePorts(1) : [givenPort];
  const link = roundTripMs === undefined ? undefined : await startDistantLink(host, port, roundTripMs);
  const address = `${host}:${link?.port ?? port}`;
  let socket = '';
  const server = await startBroker({
    name: 'log',
    port,
    command: async (directory) => {
      socket = join(directory, 'socket');
      const place = data ?? join(directory, 'data');
      const own = ['--book', book, '--name', name, '--data', place, '--socket', socket, '--listen', `${host}:${port}`];
      if (segmentMiB !== undefined) own.push('--segment-mib', String(segmentMiB));
      return [...within, path, ...own, '--advertise', address, '--message', join(directory, 'message'), ...flags];
    },
    ready: () => isListening({ path: socket }),
  });
  const stopServer = server.stop.bind(server);
  const stop = (): Promise<void> => stopServer().finally(() => link?.stop());
  return Object.assign(server, { socket, address, stop });
}
