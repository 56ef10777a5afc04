import { connect, type Socket } from 'node:net';
import { checkServerIdentity, connect as connectTls } from 'node:tls';
import { quantiles } from '../../../hack/test/statistics/statistics.ts';

/**
 * Results of one load run. Times are in milliseconds. In an open loop, latency is measured from a request's scheduled
 * time.
 */
export interface HttpFigures {
  readonly perSecond: number;
  readonly p50: number;
  readonly p99: number;
  readonly p999: number;
  readonly answered: number;
  /** Number of responses, including those during the warm-up. */
  readonly total: number;
  /** Number of requests rejected by the service's rules, such as canceling an order that is already filled. */
  readonly rejected: number;
  /** Number of unsuccessful responses that are not rejections by the service's rules. Must be 0. */
  readonly failed: number;
  /**
   * Fraction of one core used by the load generator. Near 1, the generator is the bottleneck rather than the server.
   */
  readonly loadCpu: number;
}

export interface HttpLoad {
  /** Default: 127.0.0.1. */
  readonly host?: string;
  readonly port: number;
  /** Selects TLS. The server's certificate must be for 127.0.0.1, as those of the tests are, and signed by this CA. */
  readonly ca?: string;
  readonly connections: number;
  readonly seconds: number;
  /**
   * Requests per second in an open loop. 0 selects a closed loop: each connection sends as soon as it has a response.
   */
  readonly rate: number;
  /** Duration of the unmeasured warm-up. Defaults to WARM_UP_SECONDS, which a newly started server needs. */
  readonly warmUpSeconds?: number;
}

/** Generates the requests of one connection. */
export interface Requests {
  /** Returns the head and body of the next request, in latin1. */
  next(): string;
  /** Called with each response. `answer` is the raw response, and `body` is the offset at which its body starts. */
  answered(status: number, answer: string, body: number): void;
}

export const WARM_UP_SECONDS = 8;
const ANSWER_END = '\r\n\r\n';

function open({ host = '127.0.0.1', port, ca }: HttpLoad): Socket {
  if (ca === undefined) return connect({ host, port });
  return connectTls({ host, port, ca, checkServerIdentity: (_, shown) => checkServerIdentity('127.0.0.1', shown) });
}

/**
 * A keep-alive connection with one request in flight. It uses a raw socket because an HTTP client would use more CPU
 * than the server.
 */
class Connection {
  private readonly socket: Socket;
  private readonly requests: Requests;
  private readonly onAnswer: (connection: Connection, status: number) => void;
  private received = '';
  /** Scheduled time (open loop) or send time (closed loop) of the request in flight. */
  since = 0;

  constructor(load: HttpLoad, requests: Requests, onAnswer: (connection: Connection, status: number) => void) {
    this.requests = requests;
    this.onAnswer = onAnswer;
    this.socket = open(load).setNoDelay();
    this.socket.setEncoding('latin1');
    this.socket.on('data', (chunk) => this.receive(String(chunk)));
    this.socket.on('error', (error) => {
      console.error(`a load generator connection failed: ${error.message}`);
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

/**
 * Runs the load after an unmeasured warm-up with the same load. `requests` returns the request generator for a
 * connection index.
 */
export async function runHttpLoad(load: HttpLoad, requests: (index: number) => Requests): Promise<HttpFigures> {
  const latencies: number[] = [];
  const counts = { answered: 0, total: 0, rejected: 0, failed: 0 };
  const idle: Connection[] = [];
  const begin = performance.now() + (load.warmUpSeconds ?? WARM_UP_SECONDS) * 1_000;
  const end = begin + load.seconds * 1_000;
  let issued = 0;
  const start = performance.now();
  // In an open loop, requests are scheduled at even intervals, regardless of responses.
  const dueAt = (index: number): number => start + (index * 1_000) / load.rate;
  const next = (connection: Connection, now: number): void => {
    if (load.rate === 0) connection.send(now);
    else if (dueAt(issued) <= now) connection.send(dueAt(issued++));
    else idle.push(connection);
  };
  const onAnswer = (connection: Connection, status: number): void => {
    const now = performance.now();
    counts.total++;
    // In an open loop, a request that was scheduled during the warm-up belongs to it.
    if ((load.rate === 0 ? now : connection.since) >= begin && now < end) {
      counts.answered++;
      if (status === 404 || status === 409 || status === 422) counts.rejected++;
      else if (status >= 300) counts.failed++;
      latencies.push(now - connection.since);
    }
    next(connection, now);
  };
  const connections = Array.from(
    // The server closes a connection that sends no request for ten seconds, so a low rate needs fewer connections.
    { length: Math.min(load.connections, load.rate || load.connections) },
    (_, index) => new Connection(load, requests(index), onAnswer),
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
      // Drop the backlog of the warm-up, in which a new server is slow. It would otherwise delay the measured requests.
      issued = Math.max(issued, Math.floor(((now - start) * load.rate) / 1_000));
    }
    // Use the connections in turn, so that the server closes none of them as idle.
    while (idle.length > 0 && dueAt(issued) <= now) idle.shift()?.send(dueAt(issued++));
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
