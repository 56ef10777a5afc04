import { get } from 'node:http';
import { setTimeout as pause } from 'node:timers/promises';
import { gateway } from '../../../hack/local/gateway/install.ts';
import { ask } from '../../../hack/local/gateway/request.ts';
import { waitFor } from '../../fixtures/cluster.ts';

const REQUEST_EVERY_MS = 100;
const STREAM_EVERY_MS = 3_000;
const STREAM_MS = 12_000;
/** A version has lost its traffic after this many consecutive responses from later ones. */
const TAKEOVER_RESPONSES = 50;

/** Clients of the `shop` fixture behind a gateway. They record every response, and never retry. */
export class Clients implements AsyncDisposable {
  /** The version in each successful response, in the order of their arrival. */
  readonly versions: number[] = [];
  private readonly failures: string[] = [];
  private readonly streams = { opened: 0, cut: 0 };
  private readonly timers: NodeJS.Timeout[] = [];
  private readonly pending: Promise<void>[] = [];
  private readonly host: string;

  constructor(host: string) {
    this.host = host;
  }

  /** Waits for the route, then starts to send requests and to open streams. */
  async start(): Promise<void> {
    await waitFor('the route', async () => (await ask(this.host)).status === 200);
    this.addLoad();
    this.timers.push(setInterval(() => this.pending.push(this.holdStream()), STREAM_EVERY_MS));
  }

  /** Sends ten more requests per second. */
  addLoad(): void {
    this.timers.push(setInterval(() => this.pending.push(this.request()), REQUEST_EVERY_MS));
  }

  async request(): Promise<void> {
    const { status, body } = await ask(this.host);
    if (status === 200) this.versions.push(Number(body));
    else this.failures.push(`${new Date().toISOString()} ${status} ${body}`);
  }

  private async holdStream(): Promise<void> {
    let isOpen = true;
    const request = get(
      { port: gateway.port, path: '/hold', agent: false, headers: { host: this.host } },
      (response) => {
        response.resume().on('error', () => undefined);
      },
    );
    request.on('error', () => undefined);
    request.once('close', () => {
      isOpen = false;
    });
    this.streams.opened++;
    await pause(STREAM_MS);
    if (!isOpen) this.streams.cut++;
    request.destroy();
  }

  /** Stops the clients, and returns their records once all requests and streams have ended. */
  async finish() {
    await this[Symbol.asyncDispose]();
    const { versions, failures, streams } = this;
    const returned = [...new Set(versions)].filter((version) => hasReturned(versions, version));
    return {
      requests: versions.length + failures.length,
      failures,
      streams: streams.opened,
      cut: streams.cut,
      returned,
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.timers.forEach(clearInterval);
    await Promise.all(this.pending);
  }
}

function hasReturned(versions: readonly number[], version: number): boolean {
  let later = 0;
  for (const [index, seen] of versions.entries()) {
    later = seen > version ? later + 1 : 0;
    if (later === TAKEOVER_RESPONSES) return versions.includes(version, index);
  }
  return false;
}
