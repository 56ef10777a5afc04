/** The clients of one cell of `compareGateways`. They never retry, and record what they saw. */
import { once } from 'node:events';
import { Agent } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { WebSocket } from 'ws';
import { sendRequest } from '../../../test-harness/http-request.ts';

/** A busy machine may respond late, whereas a deleted pod never responds. */
const TIMEOUT_MS = 20_000;
const MESSAGE_MS = 1_000;

export class CellClients {
  requests = 0;
  /** The failed requests. A reason is an error code, or a status and the body in which a gateway explains it. */
  readonly failures: { readonly reason: string; readonly atMs: number }[] = [];
  streams = 0;
  cut = 0;
  /** When each version last responded, in milliseconds since the epoch. */
  readonly lastResponseMs = new Map<string, number>();
  private readonly port: number;
  private readonly headers: { readonly host: string };

  constructor(port: number, host: string) {
    this.port = port;
    this.headers = { host };
  }

  /** Resolves to the version that responded. By default, the request has its own connection. */
  async request(agent: Agent | false = false): Promise<string> {
    const options = { headers: this.headers, agent, signal: AbortSignal.timeout(TIMEOUT_MS) };
    const { status, body } = await sendRequest(`http://127.0.0.1:${this.port}`, options);
    if (status !== 200) throw new Error(`${status} ${body.slice(0, 120)}`);
    return body;
  }

  /** Sends a request `pauseMs` after each response until `isOver`, on one connection if `keepAlive` is set. */
  async sendRequests(pauseMs: number, keepAlive: boolean, isOver: () => boolean): Promise<void> {
    const agent = new Agent({ keepAlive });
    for (; !isOver(); await pause(pauseMs)) {
      this.requests++;
      try {
        this.lastResponseMs.set(await this.request(agent), Date.now());
      } catch (error) {
        const { code, message } = error as NodeJS.ErrnoException;
        this.failures.push({ reason: code ?? message, atMs: Date.now() });
      }
    }
    agent.destroy();
  }

  async openStream(): Promise<WebSocket> {
    const socket = new WebSocket(`ws://127.0.0.1:${this.port}/stream`, { headers: this.headers });
    await once(socket, 'open');
    this.streams++;
    // The next message finds out that the stream has ended.
    return socket.on('error', () => undefined);
  }

  /** Exchanges a message each second unless `isSilent`, and a last one when `isOver`, which shows that it was not cut. */
  async useStream(socket: WebSocket, isSilent: () => boolean, isOver: () => boolean): Promise<void> {
    try {
      for (; !isOver(); await pause(MESSAGE_MS)) if (!isSilent()) await this.exchange(socket);
      await this.exchange(socket);
    } catch {
      this.cut++;
    }
    socket.terminate();
  }

  private async exchange(socket: WebSocket): Promise<void> {
    if (socket.readyState !== WebSocket.OPEN) throw new Error('The stream is closed.');
    socket.send('?');
    const [version] = await once(socket, 'message', { signal: AbortSignal.timeout(TIMEOUT_MS) });
    this.lastResponseMs.set(String(version), Date.now());
  }
}
