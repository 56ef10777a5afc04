import { mkdir, mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { eventually, HopelessError } from '@sluice/runtime/clock';
import { type ServerProcess, startServer } from '../control-plane/server-process.ts';

/** A real message broker or database on this machine, for tests and benches. It dies with the process that started it. */
export interface BrokerServer {
  /** Such as `nats://127.0.0.1:<port>`: the same after every start. */
  readonly url: string;
  readonly port: number;
  readonly directory: string;
  readonly pid: number;
  /** How it ended by itself; undefined while it runs. */
  ended(): Promise<string | undefined>;
  /** SIGKILL; resolves when it is gone. Its data stay. */
  kill(): Promise<void>;
  /** Starts it again on its port and its data, and resolves when it serves. */
  start(): Promise<void>;
  /** Throws its data away; it must be down. */
  wipe(): Promise<void>;
  /** Ends it and removes its directory. */
  stop(): Promise<void>;
}

export interface ServerRecipe {
  readonly name: string;
  /** Of its address. Default: `name`. */
  readonly scheme?: string;
  /** Address of this machine that it listens on. Default 127.0.0.1. */
  readonly host?: string;
  readonly port: number;
  /** Writes what it needs into its directory and returns the command that starts it. Folder `data` in it is empty at first. */
  readonly command: (directory: string) => Promise<readonly string[]>;
  /** Resolves to whether it serves. */
  readonly ready: () => Promise<boolean>;
}

/** A database that was killed replays its log first. */
const START_LIMIT_MS = 120_000;

/** Starts a broker with a directory of its own and resolves when it serves. */
export async function startBroker(recipe: ServerRecipe): Promise<BrokerServer> {
  const { name, scheme = name, host = '127.0.0.1', port, command, ready } = recipe;
  const directory = await mkdtemp(join(tmpdir(), `sluice-${name}-`));
  const data = join(directory, 'data');
  let running: ServerProcess | undefined;

  const start = async (): Promise<void> => {
    await mkdir(data, { recursive: true });
    const server = startServer(name, await command(directory), directory);
    running = server;
    await eventually(`${name} serves`, { limitMs: START_LIMIT_MS, everyMs: 20 }, async () => {
      if (await ready()) return true;
      const end = await server.ended();
      if (end !== undefined) throw new HopelessError(end);
      return false;
    });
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
      await rm(directory, { recursive: true, force: true });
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
