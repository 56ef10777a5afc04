import { type ChildProcess, spawn } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { freePorts } from '../../../test-harness/control-plane/free-ports.ts';
import { programPath } from '../../../test-harness/programs.ts';

const main = programPath('order-book');
/** The default symbols file: one symbol, and account limits too high for a load test to reach. */
const SYMBOLS = `symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001" }]
limits: { ordersPerSecondPerAccount: 1000000, maxOrdersPerAccount: 1000000 }
`;

export interface BookProcessOptions {
  /** Text of the symbols file. */
  readonly symbols?: string;
  /** The data directory. Default: `data` in the temporary folder of the BookProcess. */
  readonly data?: string;
  /** The HTTP port. Default: a free port. */
  readonly port?: number;
  /** `binary` and `admin` enable the binary protocol port and the metrics port. */
  readonly binary?: boolean;
  readonly admin?: boolean;
  readonly flags?: readonly string[];
  /** The program to run. Default: the order book in this checkout. */
  readonly program?: string;
  /** The environment variables. Default: those of this process. */
  readonly env?: NodeJS.ProcessEnv;
  /** A wrapper command that runs the program, for example inside a namespace. */
  readonly within?: readonly string[];
}

/** Describes the exit of the order book process. `start` throws it if the process exits before it is ready. */
export class BookEnded extends Error {
  override readonly name = 'BookEnded';
  readonly code: number | null;
  readonly stderr: string;

  constructor(code: number | null, stderr: string) {
    super(`the order book exited with code ${code}: ${stderr}`);
    this.code = code;
    this.stderr = stderr;
  }
}

interface Life {
  readonly child: ChildProcess;
  readonly ended: Promise<BookEnded>;
  stdout: string;
  stderr: string;
}

/** Runs the real order book as a child process, with the same ports and data directory across restarts. */
export class BookProcess {
  /** A temporary folder that holds the symbols file. `remove` deletes it. */
  readonly folder = mkdtempSync(join(tmpdir(), 'sluice-book-'));
  readonly data: string;
  /** The listening ports, which are known after the first start. */
  readonly ports: Readonly<Record<'rest' | 'binary' | 'admin', number>>;
  private readonly options: BookProcessOptions;
  private life: Life | undefined;

  constructor(options: BookProcessOptions = {}) {
    this.options = options;
    this.data = options.data ?? join(this.folder, 'data');
    this.ports = { rest: options.port ?? 0, binary: 0, admin: 0 };
    this.writeSymbols(options.symbols ?? SYMBOLS);
  }

  /** The host and port of the order book's HTTP server, such as `127.0.0.1:40123`. */
  get host(): string {
    return `127.0.0.1:${this.ports.rest}`;
  }

  /** The PID of the current or most recent process, or 0 before the first start. */
  get pid(): number {
    return this.life?.child.pid ?? 0;
  }

  get url(): string {
    return `http://${this.host}`;
  }

  /** The standard output of the current or most recent process: the startup banner and logs. */
  get stdout(): string {
    return this.life?.stdout ?? '';
  }

  get stderr(): string {
    return this.life?.stderr ?? '';
  }

  /** Replaces the symbols file, for the next start. */
  writeSymbols(text: string): void {
    writeFileSync(join(this.folder, 'symbols.yaml'), text);
  }

  /** Starts the process and resolves when it is serving. Rejects with BookEnded if it exits first. */
  async start(): Promise<void> {
    if (this.life === undefined) await this.choosePorts();
    const { within = [], program = main, env = process.env } = this.options;
    const [command = '', ...rest] = [...within, process.execPath, program, ...this.flags()];
    const child = spawn(command, rest, { stdio: ['ignore', 'pipe', 'pipe'], env });
    const ended = new Promise<BookEnded>((resolve, reject) => {
      child.once('error', reject);
      child.once('close', (code) => resolve(new BookEnded(code, life.stderr)));
    });
    const life: Life = { child, ended, stdout: '', stderr: '' };
    this.life = life;
    child.stderr.on('data', (chunk) => {
      life.stderr += chunk;
    });
    const greeted = new Promise<void>((resolve) => {
      child.stdout.on('data', (chunk) => {
        life.stdout += chunk;
        if (this.hasPorts(life.stdout)) resolve();
      });
    });
    const early = await Promise.race([greeted, ended]);
    if (early !== undefined) throw early;
  }

  /** Sends `signal` to the process and resolves to its exit status when it has exited. */
  async end(signal: 'SIGKILL' | 'SIGTERM'): Promise<BookEnded | undefined> {
    const { life } = this;
    if (life === undefined) return undefined;
    if (life.child.exitCode === null && life.child.signalCode === null) life.child.kill(signal);
    return life.ended;
  }

  /** Kills the process and deletes the temporary folder. */
  async remove(): Promise<void> {
    await this.end('SIGKILL');
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Sends a GET request as `account`. Resolves to the response body, or to undefined for status 404. */
  async get(path: string, account = 'default'): Promise<Record<string, unknown> | undefined> {
    const response = await fetch(`${this.url}${path}`, { headers: { 'sluice-account': account } });
    const body = (await response.json()) as Record<string, unknown>;
    if (response.status === 404) return undefined;
    if (!response.ok) throw new Error(`${path}: ${response.status} ${JSON.stringify(body)}`);
    return body;
  }

  /** Avoids ephemeral ports, which another process could take while the order book restarts. */
  private async choosePorts(): Promise<void> {
    const [rest, binary, admin] = await freePorts(3);
    Object.assign(this.ports, { rest: this.options.port ?? rest, binary, admin });
  }

  private flags(): string[] {
    const { binary = false, admin = false, flags = [] } = this.options;
    return [
      ...['--symbols', join(this.folder, 'symbols.yaml'), '--data', this.data, '--port', String(this.ports.rest)],
      ...(binary ? ['--binary-port', String(this.ports.binary)] : []),
      ...(admin ? ['--admin-port', String(this.ports.admin)] : []),
      ...flags,
    ];
  }

  /** Parses the ports from the startup banner. Returns false until the banner is complete. */
  private hasPorts(greeting: string): boolean {
    const { binary = false, admin = false } = this.options;
    const port = (pattern: RegExp): number => Number(pattern.exec(greeting)?.[1] ?? 0);
    const found = {
      rest: port(/http:\/\/[^:]+:(\d+)/),
      binary: binary ? port(/binary +port (\d+)/) : -1,
      admin: admin ? port(/metrics +port (\d+),/) : -1,
    };
    if (Object.values(found).includes(0) || !/tokens .*\n/.test(greeting)) return false;
    Object.assign(this.ports, found);
    return true;
  }
}
