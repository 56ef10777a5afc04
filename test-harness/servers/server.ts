import { once } from 'node:events';
import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { connect, type NetConnectOpts } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../control-plane/free-ports.ts';
import { type ServerProcess, startServer, whileRunning } from '../control-plane/server-process.ts';
import { statusOf } from '../http-request.ts';

/**
 * A real message broker or database that runs locally for tests and benchmarks. It exits with the process that started
 * it.
 */
export interface BrokerServer {
  /** The server's URL, such as `nats://127.0.0.1:<port>`. It does not change across restarts. */
  readonly url: string;
  readonly port: number;
  readonly directory: string;
  readonly pid: number;
  /** Describes how the server exited on its own. Resolves to undefined while it is running. */
  ended(): Promise<string | undefined>;
  /** Sends SIGKILL and resolves when the process has exited. The data is kept. */
  kill(): Promise<void>;
  /** Restarts the server with the same port and data, and resolves when it is ready. */
  start(): Promise<void>;
  /** Deletes the server's data. The server must not be running. */
  wipe(): Promise<void>;
  /** Stops the server and removes its directory. */
  stop(): Promise<void>;
}

export interface ServerRecipe {
  readonly name: string;
  /** The URL scheme. Defaults to `name`. */
  readonly scheme?: string;
  /** The local address to listen on. Defaults to 127.0.0.1. */
  readonly host?: string;
  readonly port: number;
  /**
   * Writes any files that the server needs to `directory` and returns its command. The `data` subdirectory is initially
   * empty.
   */
  readonly command: (directory: string) => Promise<readonly string[]>;
  /** Reports whether the server is ready. */
  readonly ready: () => Promise<boolean>;
}

/** Startup timeout. It is long because a database that was killed first replays its write-ahead log. */
const START_LIMIT_MS = 120_000;

/** Starts a broker in a new temporary directory and resolves when it is ready. */
export async function startBroker(recipe: ServerRecipe): Promise<BrokerServer> {
  const { name, scheme = name, host = '127.0.0.1', port, command, ready } = recipe;
  const directory = await mkdtemp(join(tmpdir(), `sluice-${name}-`));
  const data = join(directory, 'data');
  let running: ServerProcess | undefined;

  const start = async (): Promise<void> => {
    await mkdir(data, { recursive: true });
    const server = startServer(name, await command(directory), directory);
    running = server;
    await whileRunning([server], `${name} is ready`, { limitMs: START_LIMIT_MS, everyMs: 20 }, ready);
  };
  const broker: BrokerServer = {
    url: `${scheme}://${host}:${port}`,
    port,
    directory,
    get pid() {
      return running?.pid ?? 0;
    },
    ended: async () => running?.ended(),
    kill: async () => {
      if (running === undefined) return;
      process.kill(running.pid, 'SIGKILL');
      await running.stop();
      running = undefined;
    },
    start,
    wipe: () => rm(data, { recursive: true, force: true }),
    stop: async () => {
      await running?.stop();
      // The child processes of a server that had to be killed may still be writing files.
      await rm(directory, { recursive: true, force: true, maxRetries: 20 });
    },
  };
  try {
    await start();
  } catch (error) {
    await broker.stop();
    throw error;
  }
  return broker;
}

export interface HttpServerRecipe extends Pick<ServerRecipe, 'name' | 'host'> {
  readonly command: (directory: string, port: number) => Promise<readonly string[]>;
  /** The path and the status of the response that shows readiness. By default, any response does. */
  readonly ready?: readonly [path: string, status: number];
}

/** Starts an HTTP server on a free port. */
export async function startHttpServer({ name, host = '127.0.0.1', command, ready }: HttpServerRecipe) {
  const [port = 0] = await freePorts(1);
  const [path = '/', expected] = ready ?? [];
  const isReady = async (): Promise<boolean> => {
    const status = await statusOf(`http://${host}:${port}${path}`, {});
    return expected === undefined ? status !== undefined : status === expected;
  };
  return startBroker({
    name,
    scheme: 'http',
    host,
    port,
    command: (directory) => command(directory, port),
    ready: isReady,
  });
}

/** Reports whether a TCP port or a Unix socket accepts a connection. */
export async function isListening(address: NetConnectOpts): Promise<boolean> {
  const socket = connect(address);
  const isConnected = await once(socket, 'connect').then(Boolean, () => false);
  socket.destroy();
  return isConnected;
}
