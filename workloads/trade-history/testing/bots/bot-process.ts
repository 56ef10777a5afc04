import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { DatabaseSync } from 'node:sqlite';
import { eventually, HopelessError } from '@sluice/runtime/clock';
import { ensureInstalled } from '../../../../hack/local/cluster/from-source/debian.ts';
import { killedWithParent } from '../../../../test-harness/control-plane/server-process.ts';
import { pythonWith } from '../../../../test-harness/python-env.ts';
import { patience, type Venue } from './venue/venue.ts';

/** Installs the bot whose requirements.txt is in `folder`, and resolves to its Python interpreter. */
export async function installBot(folder: string, pythonVersion?: string): Promise<string> {
  await ensureInstalled('ip', 'iproute2', { log: '/dev/null', signal: new AbortController().signal });
  return pythonWith(join(folder, 'requirements.txt'), pythonVersion);
}

/** A third-party program in the venue's folder. It can reach nothing but the order book, at 127.0.0.1:8080. */
export class BotProcess {
  /** Its standard output and standard error. */
  output = '';
  private readonly child;
  private readonly closed: Promise<unknown>;

  constructor({ folder, service }: Venue, command: readonly string[], env: Record<string, string>, input = '') {
    const relay = [process.execPath, join(import.meta.dirname, 'loopback-program.ts'), service.socket];
    const args = ['--map-root-user', '--net', ...killedWithParent([...relay, ...command])];
    const PATH = `${process.env.PATH}:/usr/sbin`;
    this.child = spawn('unshare', args, {
      cwd: folder,
      env: { PATH, HOME: folder, PYTHONDONTWRITEBYTECODE: '1', ...env },
    });
    this.closed = once(this.child, 'close');
    this.child.stdin.end(input);
    for (const stream of [this.child.stdout, this.child.stderr]) {
      stream.on('data', (text) => {
        this.output += text;
      });
    }
  }

  /** Waits for a condition, and rejects at once if the program exits. */
  until<T>(what: string, probe: () => T | false | undefined | Promise<T | false | undefined>): Promise<T> {
    return eventually(what, patience, () => {
      if (this.child.exitCode !== null) throw new HopelessError(`the bot exited:\n${this.output}`);
      return probe();
    });
  }

  async untilSucceeded(): Promise<void> {
    await this.closed;
    if (this.child.exitCode !== 0) throw new Error(`the command failed:\n${this.output}`);
  }

  async stop(): Promise<void> {
    this.child.kill();
    await this.closed;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.child.kill('SIGKILL');
    await this.closed;
  }
}

/** Runs a query on a bot's SQLite database. */
export function select<Row>(file: string, query: string): Row[] {
  using database = new DatabaseSync(file, { readOnly: true, timeout: 10_000 });
  return database.prepare(query).all() as Row[];
}
