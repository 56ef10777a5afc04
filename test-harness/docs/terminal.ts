import { execFile } from 'node:child_process';
import { readFile, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { killedWithParent, type ServerProcess, startServer, whileRunning } from '../control-plane/server-process.ts';

const TIMEOUT_MS = 90_000;
const SERVER = /^npx sluice-\w+ --/;
const BANNER = /^sluice-\w+ \d/m;
const PORT = /(?<=--port |localhost:|127\.0\.0\.1:)\d+/g;

/**
 * Whether a command of a page affects only the test's own directory, servers and namespace. Anything else, such as `make`,
 * `docker`, a cluster-wide write or a request to another host, must not be run.
 */
export function isContained(command: string): boolean {
  if (/^(?:curl|npx sluice-\w+) /.test(command)) {
    return (
      !/:\/\/(?!(?:localhost|127\.0\.0\.1)[:/])/.test(command) && (!SERVER.test(command) || /--port /.test(command))
    );
  }
  const isClusterWide = / (?:-A|--all-namespaces|-n|--namespace|--server-side)\b/.test(command);
  if (isClusterWide && !/ (?:get|logs|--dry-run=server) /.test(command)) return false;
  return (
    /^(?:kubectl |mkdir -p \w+$|ln -s |chmod \+x ~\/|(?:export )?\w+=)/.test(command) &&
    !/\b(?:make|docker|port-forward)\b/.test(command)
  );
}

export interface TerminalOptions {
  readonly directory: string;
  /** All environment variables that the commands run with. */
  readonly env: Readonly<Record<string, string>>;
  /** Maps the port numbers on the page to free ports. */
  readonly ports: ReadonlyMap<string, number>;
}

/** Runs commands in Bash, one after another. Variables persist between commands, and servers keep running until `close`. */
export class Terminal {
  private readonly options: TerminalOptions;
  private readonly assignments: string[] = [];
  private readonly servers: ServerProcess[] = [];

  constructor(options: TerminalOptions) {
    this.options = options;
  }

  /** Resolves to the standard output of a command that has succeeded. For a server, resolves when it accepts connections. */
  async run(command: string): Promise<string> {
    const text = command.replaceAll(PORT, (port) => String(this.options.ports.get(port) ?? unmapped(port)));
    if (SERVER.test(text)) return this.serve(text.replace(/ &$/, '')).then(() => '');
    const [program = '', ...args] = killedWithParent(this.bash(text));
    const { stdout } = await promisify(execFile)(program, args, {
      cwd: this.options.directory,
      timeout: TIMEOUT_MS,
    }).catch(({ stdout, stderr }) => {
      throw new Error(`The command failed: ${command}\n${stdout}${stderr}`);
    });
    if (/^(?:export )?\w+=/.test(text)) this.assignments.push(text);
    return stdout;
  }

  async close(): Promise<void> {
    this.assignments.length = 0;
    await Promise.all(this.servers.splice(0).map((server) => server.stop()));
  }

  private async serve(command: string): Promise<void> {
    const port = Number(/--port (\d+)/.exec(command)?.[1]);
    const log = join(this.options.directory, `server-${port}.log`);
    await rm(log, { force: true });
    const server = startServer(`server-${port}`, this.bash(`exec ${command}`), this.options.directory);
    this.servers.push(server);
    await whileRunning([server], `${command} to listen`, { limitMs: TIMEOUT_MS, everyMs: 50 }, async () => {
      // A connection proves nothing, because a starting server binds its ports briefly to check that they are free.
      return BANNER.test(await readFile(log, 'utf8'));
    });
  }

  private bash(command: string): string[] {
    const env = Object.entries(this.options.env).map(([name, value]) => `${name}=${value}`);
    return ['env', '-i', ...env, 'bash', '--norc', '-euo', 'pipefail', '-c', [...this.assignments, command].join('\n')];
  }
}

function unmapped(port: string): never {
  throw new Error(`Port ${port} is not mapped to a free port.`);
}
