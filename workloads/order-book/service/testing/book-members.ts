import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { LogServer } from '../../../../test-harness/servers/replicated-log.ts';
import type { ReplicatedStore } from '../../log/replicated/replicated-store.ts';
import { startMembers } from '../../log/replicated/testing/member.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { digest } from '../../log/snapshot.ts';
import type { BookService, BookServiceOptions } from '../book-service.ts';
import { startTestBook } from './test-book.ts';

/**
 * A member under test. Its Raft sidecar is a real process, and its book runs in this one so that states can be
 * compared.
 */
export interface BookMember {
  readonly server: LogServer;
  readonly directory: string;
  book: BookService;
}

export interface BookMembersOptions {
  readonly snapshotEvery?: number;
  /** Command-line flags for the Raft sidecars. */
  readonly flags?: readonly string[];
  readonly publish?: BookServiceOptions['publish'];
  readonly memory?: BookServiceOptions['store']['memory'];
}

export function openBook(
  directory: string,
  member?: BookServiceOptions['member'],
  { snapshotEvery = 1_000_000, publish, memory }: BookMembersOptions = {},
): Promise<BookService> {
  const store = { directory: join(directory, 'data'), snapshotEvery, ...(memory && { memory }) };
  return startTestBook({ store, member, publish, adminPort: 0 });
}

export async function closeBook({ stopSteps }: BookService): Promise<void> {
  for (const { run } of stopSteps) await run();
}

interface Answer {
  readonly status: number;
  readonly sequence: string | null;
  readonly body: { readonly id?: string; readonly code?: string; readonly orders?: readonly object[] };
}

export async function ask({ book }: Pick<BookMember, 'book'>, path: string, init: RequestInit = {}): Promise<Answer> {
  const response = await fetch(`${book.address}${path}`, { ...init, signal: AbortSignal.timeout(10_000) });
  const body = (await response.json()) as Answer['body'];
  return { status: response.status, sequence: response.headers.get('sluice-sequence'), body };
}

export function place(
  member: Pick<BookMember, 'book'>,
  clientOrderId: string,
  side = 'buy',
  price = '100.00',
): Promise<Answer> {
  return ask(member, '/v1/orders', {
    method: 'POST',
    headers: { 'content-type': 'application/json' },
    body: JSON.stringify({ symbol: 'BTC-EUR', side, price, quantity: '0.001', clientOrderId }),
  });
}

/** Describes a member's state, to show whether it lags, has diverged, or has a Raft sidecar that exited. */
async function standing({ server, book: { store } }: BookMember): Promise<string> {
  const { exchange, log } = store as ReplicatedStore;
  const status = await log.ask({ do: 'status' }).catch(() => server.ended());
  return JSON.stringify({
    sequence: exchange.sequence,
    digest: digest(exchange),
    failure: log.failure?.message,
    status,
  });
}

/** A book with three members. */
export class BookMembers {
  readonly members: readonly BookMember[];
  private readonly options: BookMembersOptions;

  private constructor(members: readonly BookMember[], options: BookMembersOptions) {
    this.members = members;
    this.options = options;
  }

  static async start(options: BookMembersOptions = {}): Promise<BookMembers> {
    const started = await startMembers({ flags: options.flags ?? [], segmentMiB: 4 });
    await Promise.all(started.map(({ log }) => log.close()));
    const members = started.map(async ({ server }) => {
      const directory = mkdtempSync(join(tmpdir(), 'sluice-replicated-'));
      return { server, directory, book: await openBook(directory, { logSocket: server.socket }, options) };
    });
    return new BookMembers(await Promise.all(members), options);
  }

  /** Waits for a leader that accepts orders and returns it. */
  leader(): Promise<BookMember> {
    return until('a member takes orders', () => {
      return this.members.find(
        ({ book: { store } }) => store.member?.leads === true && store.exchange.markets.size > 0,
      );
    });
  }

  /** Retries an order on each member in turn until one accepts it, as a client would. Resolves to the order ID. */
  async insist(clientOrderId: string, side?: string, price?: string): Promise<string> {
    for (let turn = 0; ; turn++) {
      const member = this.members[turn % this.members.length];
      const answer = member && (await place(member, clientOrderId, side, price).catch(() => undefined));
      if (answer?.body.id !== undefined) return answer.body.id;
      if (turn > 2_000) throw new Error(`${clientOrderId}: ${JSON.stringify(answer)}`);
      await new Promise((resolve) => setTimeout(resolve, 5));
    }
  }

  /** Stops a member's book and starts a new one that uses the same Raft sidecar. */
  async replaceBook(member: BookMember, meanwhile: () => Promise<void> = async () => undefined): Promise<void> {
    await closeBook(member.book);
    await meanwhile();
    member.book = await openBook(member.directory, { logSocket: member.server.socket }, this.options);
  }

  /** Resolves when all members have the same state. On timeout, rejects with a description of each member's state. */
  async agree(): Promise<void> {
    try {
      await until('all members have the same state', () => {
        return new Set(this.members.map(({ book }) => digest(book.store.exchange))).size === 1;
      });
    } catch (error) {
      throw new Error([(error as Error).message, ...(await Promise.all(this.members.map(standing)))].join('\n'));
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.members.map(({ book }) => closeBook(book)));
    for (const { server, directory } of this.members) {
      await server.stop();
      rmSync(directory, { recursive: true, force: true });
    }
  }
}
