import { connect, type Socket } from 'node:net';
import { quantiles } from '../../hack/figures/figures.ts';

/** What one run of a load came to. Times are milliseconds; the latency of an open loop counts from when a request was due. */
export interface HttpFigures {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly answered: number;
  /** Answered, the warm-up included. */
  readonly total: number;
  /** Rejected by the rules of the service, such as a cancel of an order that was filled before. */
  readonly rejected: number;
  /** Any other answer than that: must be 0. */
  readonly failed: number;
  /** Share of one core that this process used: near 1, the figures are its own and not the server's. */
  readonly loadCpu: number;
}

export interface HttpLoad {
  readonly port: number;
  readonly connections: number;
  readonly seconds: number;
  /** Requests per second of an open loop; 0: each connection sends when it was answered. */
  readonly rate: number;
  /** Default: WARM_UP_SECONDS, which a server needs that has just started. */
  readonly warmUpSeconds?: number;
}

/** What one connection asks for. */
export interface Requests {
  /** Head and body of the next request, in latin1. */
  next(): string;
  /** `answer` is all that was received, with the body from `body` on. */
  answered(status: number, answer: string, body: number): void;
}

export const WARM_UP_SECONDS = 8;
const ANSWER_END = '\r\n\r\n';

/** One keep-alive connection with one request at a time, over a bare socket: an HTTP client would cost more than the server. */
class Connection {
  private readonly socket: Socket;
  private readonly requests: Requests;
  private readonly onAnswer: (connection: Connection, status: number) => void;
  private received = '';
  /** When the request under way was due or sent. */
  since = 0;

  constructor(port: number, requests: Requests, onAnswer: (connection: Connection, status: number) => void) {
    this.requests = requests;
    this.onAnswer = onAnswer;
    this.socket = connect({ port, host: '127.0.0.1', noDelay: true });
    this.socket.setEncoding('latin1');
    this.socket.on('data', (chunk) => this.receive(String(chunk)));
    this.socket.on('error', (error) => {
      console.error(`a connection ended: ${error.message}`);
      process.exit(1);
    });
  }

  send(since: number): void {
    this.since = since;
    this.socket.write(this.requests.next());
  }

  close(): void {
    this.socket.destroy();
  }

  private receive(chunk: string): void {
    this.received += chunk;
    const end = this.received.indexOf(ANSWER_END);
    if (end < 0) return;
    const length = Number(/content-length: (\d+)/i.exec(this.received)?.[1]);
    if (this.received.length < end + ANSWER_END.length + length) return;
    const status = Number(this.received.slice(9, 12));
    this.requests.answered(status, this.received, end + ANSWER_END.length);
    this.received = '';
    this.onAnswer(this, status);
  }
}

/** Runs the load, after a warm-up of the same kind that is not counted. `requests`: those of the connection with this number. */
export async function runHttpLoad(load: HttpLoad, requests: (index: number) => Requests): Promise<HttpFigures> {
  const latencies: number[] = [];
  const counts = { answered: 0, total: 0, rejected: 0, failed: 0 };
  const idle: Connection[] = [];
  const begin = performance.now() + (load.warmUpSeconds ?? WARM_UP_SECONDS) * 1_000;
  const end = begin + load.seconds * 1_000;
  let issued = 0;
  const start = performance.now();
  // Due times of an open loop are evenly spaced and never wait for an answer.
  const dueAt = (index: number): number => start + (index * 1_000) / load.rate;
  const next = (connection: Connection, now: number): void => {
    if (load.rate === 0) connection.send(now);
    else if (dueAt(issued) <= now) connection.send(dueAt(issued++));
    else idle.push(connection);
  };
  const onAnswer = (connection: Connection, status: number): void => {
    const now = performance.now();
    counts.total++;
    if (now >= begin && now < end) {
      counts.answered++;
      if (status === 404 || status === 409 || status === 422) counts.rejected++;
      else if (status >= 300) counts.failed++;
      latencies.push(now - connection.since);
    }
    next(connection, now);
  };
  const connections = Array.from(
    { length: load.connections },
    (_, index) => new Connection(load.port, requests(index), onAnswer),
  );
  for (const connection of connections) next(connection, start);

  let cpu = process.cpuUsage();
  await new Promise<void>((resolve) => setTimeout(resolve, 0));
  let warm = false;
  while (performance.now() < end) {
    const now = performance.now();
    if (!warm && now >= begin) {
      warm = true;
      cpu = process.cpuUsage();
    }
    for (let free = idle.pop(); free !== undefined; free = idle.pop()) {
      if (load.rate === 0 || dueAt(issued) > now) {
        idle.push(free);
        break;
      }
      free.send(dueAt(issued++));
    }
    await new Promise<void>((resolve) => setTimeout(resolve, 1));
  }
  const used = process.cpuUsage(cpu);
  for (const connection of connections) connection.close();
  const [p50, p99, p999] = quantiles(latencies, [0.5, 0.99, 0.999]);
  return {
    ...counts,
    perSecond: counts.answered / load.seconds,
    p50,
    p99,
    p999,
    loadCpu: (used.user + used.system) / 1e6 / load.seconds,
  };
}
