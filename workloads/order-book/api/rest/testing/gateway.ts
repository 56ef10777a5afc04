import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { AuthConfig } from '@sluice/kit';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import { type HttpRequest, sendRequest } from '../../../../../test-harness/http-request.ts';
import type { Disk } from '../../../log/journal/disk.ts';
import type { BookService, BookServiceOptions } from '../../../service/book-service.ts';
import type { AccountLimits, BookConfig } from '../../../service/symbols.ts';
import { startTestBook } from '../../../service/testing/test-book.ts';
import { type ApiDescription, createApiContract, type ObservedResponse } from './api-contract.ts';

export const symbols = [
  { name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' },
  { name: 'BIG', tickSize: '1', lotSize: '1' },
];
export const good = { symbol: 'BTC-EUR', side: 'buy', price: '100.00', quantity: '0.5' };
export const as = (account: string): Record<string, string> => ({ 'sluice-account': account });

const ADMIN_PATH = /^\/v1\/(transfers|assets|accounts)\b/;

export interface Overrides {
  readonly limits?: Partial<AccountLimits>;
  readonly maxOpenOrders?: number;
  readonly maxPending?: number;
  readonly auth?: AuthConfig;
  readonly directory?: string;
  readonly disk?: Disk;
  readonly clock?: Clock;
  readonly symbols?: typeof symbols;
  readonly risk?: BookConfig['risk'];
  readonly accounts?: BookConfig['accounts'];
  readonly balances?: BookConfig['balances'];
  readonly publish?: BookServiceOptions['publish'];
  readonly binary?: BookServiceOptions['binary'];
  readonly accessLog?: BookServiceOptions['accessLog'];
}

export interface Reply {
  readonly status: number;
  readonly headers: Headers;
  // biome-ignore lint/suspicious/noExplicitAny: tests read arbitrary fields of the JSON response.
  readonly body: any;
}

/**
 * A test fixture that runs one order book at a time behind its HTTP API, and validates REST API responses against the
 * OpenAPI document.
 */
export class Gateway {
  readonly folder = mkdtempSync(join(tmpdir(), 'sluice-gateway-'));
  private started:
    | {
        readonly service: BookService;
        readonly secured: boolean;
        readonly check: (seen: ObservedResponse) => string | undefined;
      }
    | undefined;

  get service(): BookService {
    if (this.started === undefined) throw new Error('no book was started');
    return this.started.service;
  }

  async start(overrides: Overrides = {}): Promise<void> {
    const limits = { maxOrdersPerAccount: 10_000, ordersPerSecondPerAccount: 1_000_000, ...overrides.limits };
    const service = await startTestBook({
      clock: overrides.clock ?? systemClock,
      config: {
        symbols: overrides.symbols ?? symbols,
        limits,
        risk: overrides.risk ?? [],
        accounts: overrides.accounts ?? new Map(),
        ...(overrides.balances !== undefined && { balances: overrides.balances }),
      },
      store: {
        directory: overrides.directory ?? mkdtempSync(join(this.folder, 'data-')),
        // Keep segments small: a new segment is zero-filled first, and no test writes enough commands to fill a large
        // one.
        segmentBytes: 1 << 20,
        ...(overrides.disk !== undefined && { disk: overrides.disk }),
      },
      adminSocket: join(mkdtempSync(join(this.folder, 'run-')), 'admin'),
      accessLog: overrides.accessLog,
      binary: overrides.binary,
      maxPending: overrides.maxPending ?? 1_000,
      maxOpenOrders: overrides.maxOpenOrders ?? 10_000,
      auth: overrides.auth,
      publish: overrides.publish,
    });
    const description = (await (await fetch(`${service.address}/openapi.json`)).json()) as ApiDescription;
    this.started = { service, secured: overrides.auth !== undefined, check: createApiContract(description) };
  }

  async stop(): Promise<void> {
    for (const step of this.service.stopSteps) await step.run();
  }

  /** Runs `body` against a separate order book. */
  async with(overrides: Overrides, body: () => Promise<void>): Promise<void> {
    const before = this.started;
    await this.start(overrides);
    try {
      await body();
    } finally {
      await this.stop();
      this.started = before;
    }
  }

  remove(): void {
    rmSync(this.folder, { recursive: true });
  }

  /** Sends a request to the book. Without authentication, administrative requests go over the admin socket. */
  readonly call = async (
    method: string,
    path: string,
    body?: unknown,
    headers: Record<string, string> = {},
  ): Promise<Reply> => {
    const raw = typeof body === 'string' || Buffer.isBuffer(body);
    const init = {
      method,
      headers: { ...(body !== undefined && { 'content-type': 'application/json' }), ...headers },
      ...(body !== undefined && { body: raw ? body : JSON.stringify(body) }),
    };
    const { address, adminSocket } = this.service;
    const isAdmin =
      (method === 'PUT' || ADMIN_PATH.test(path)) && this.started?.secured === false && adminSocket !== undefined;
    const response = isAdmin ? await fetchOverSocket(adminSocket, path, init) : await fetch(`${address}${path}`, init);
    const reply = { status: response.status, headers: response.headers, body: await response.json() };
    const wrong = path.startsWith('/v') ? this.started?.check({ method, path, ...reply }) : undefined;
    if (wrong !== undefined) throw new Error(`the response does not match the API description: ${wrong}`);
    return reply;
  };
}

/** The equivalent of `fetch` over a Unix socket. */
async function fetchOverSocket(socketPath: string, path: string, request: HttpRequest): Promise<Response> {
  const { status, headers, body } = await sendRequest('http://localhost', { ...request, socketPath, path });
  return new Response(body, { status, headers: Object.entries(headers).map(([name, value]) => [name, String(value)]) });
}
