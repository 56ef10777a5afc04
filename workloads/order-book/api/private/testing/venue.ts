import { randomBytes, randomUUID } from 'node:crypto';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { until } from '../../../log/replicated/testing/until.ts';
import { leaderAmong, type Member, type Pods, startPods } from '../../../members/testing/pods.ts';
import type { BookServiceOptions, startBook } from '../../../service/book-service.ts';
import { parseSymbols } from '../../../service/symbols.ts';
import { closeBook } from '../../../service/testing/book-members.ts';
import { startTestBook } from '../../../service/testing/test-book.ts';
import { createKey, type TestKey } from '../../keys/testing/signing.ts';
import { ADMIN_SCOPE } from '../../rest/admin-routes.ts';
import { auth, bearer } from '../../rest/testing/tokens.ts';

const SYMBOLS = `
balances: { assets: [{ name: BTC, decimals: 8 }, { name: EUR, decimals: 6 }] }
symbols: [{ name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001", fees: { maker: "0.1%", taker: "0.2%" } }]
limits: { maxOrdersPerAccount: 100000, ordersPerSecondPerAccount: 100000 }
`;

// biome-ignore lint/suspicious/noExplicitAny: tests read arbitrary fields of JSON messages.
export type Json = any;

/** A secured order book with balances, fees, API keys and public market data, alone or with three members. */
export class Venue {
  /** The members that are running. Empty if the book is not replicated. */
  members: readonly Member[] = [];
  private readonly folder = mkdtempSync(join(tmpdir(), 'sluice-venue-'));
  private readonly dying: Promise<void>[] = [];
  private pods: Pods | undefined;
  private alone: Awaited<ReturnType<typeof startBook>> | undefined;

  /** The address of the leader or, while there is none, of any member. */
  get url(): string {
    return (this.alone ?? (this.leader ?? this.members[0])?.book)?.address ?? '';
  }

  /** Throws while there is no leader. */
  get roles(): { readonly leader: Member; readonly followers: readonly [Member, Member] } {
    const leader = leaderAmong(this.members);
    return { leader, followers: this.members.filter((member) => member !== leader) as [Member, Member] };
  }

  private get leader(): Member | undefined {
    return this.members.find(({ book }) => book.store.member?.leads);
  }

  async start(members: 1 | 3, overrides: Partial<BookServiceOptions> = {}): Promise<void> {
    const apiKeySecret = join(this.folder, 'root-secret');
    writeFileSync(apiKeySecret, randomBytes(32).toString('hex'));
    const options = { config: parseSymbols(SYMBOLS), auth, apiKeySecret, publicMarketData: true, ...overrides };
    if (members === 3) {
      this.pods = await startPods(3, undefined, undefined, options);
      this.members = this.pods.members;
      await until('balances are enabled', () => this.leader?.book.store.exchange.marketAt(0)?.settlement);
      return;
    }
    const store = { directory: join(this.folder, 'data'), segmentBytes: 1 << 20 };
    this.alone = await startTestBook({ store, ...options });
  }

  /**
   * Kills the member's Raft sidecar. Its book runs in this process, so all its parts are instead stopped at once, and it
   * is made to forget the other members, which then hear nothing more from it.
   */
  async kill(member: Member): Promise<void> {
    const { store, health, stopSteps } = member.book;
    this.members = this.members.filter((other) => other !== member);
    Object.defineProperty(store, 'member', { value: { ...store.member, others: [] } });
    await member.server.kill();
    health.drain();
    const stopped = Promise.allSettled(stopSteps.map(async ({ run }) => run()));
    member.book = { ...member.book, stopSteps: [] };
    this.dying.push(stopped.then(() => member.stop()));
  }

  /** Stops the books of these members at the same time, and starts them again. */
  async restart(members: readonly Member[], meanwhile?: () => Promise<unknown>): Promise<void> {
    const { leases, peerPort } = this.pods as Pods;
    for (const { book } of members) book.health.drain();
    await Promise.all(members.map((member) => member.stopBook()));
    await meanwhile?.();
    await Promise.all(members.map((member) => member.startBook(leases, peerPort)));
  }

  async stop(): Promise<void> {
    if (this.alone !== undefined) await closeBook(this.alone);
    await Promise.all([...this.dying, ...this.members.map((member) => member.stop())]);
    rmSync(this.folder, { recursive: true, force: true });
  }

  /** Sends a request with a token of `account`. Rejects unless it succeeds. */
  async call(account: string, method: string, path: string, body?: object): Promise<Json> {
    const headers = {
      ...bearer({ sub: account, scope: ADMIN_SCOPE }),
      ...(body && { 'content-type': 'application/json' }),
    };
    const response = await fetch(`${this.url}${path}`, {
      method,
      headers,
      ...(body && { body: JSON.stringify(body) }),
    });
    const text = await response.text();
    if (!response.ok) throw new Error(`${method} ${path}: ${response.status} ${text}`);
    return text === '' ? undefined : JSON.parse(text);
  }

  place(account: string, side: string, price: string, quantity: string, more: object = {}): Promise<Json> {
    return this.call(account, 'POST', '/v1/orders', { symbol: 'BTC-EUR', side, price, quantity, ...more });
  }

  async openOrders(account: string): Promise<Json[]> {
    return (await this.call(account, 'GET', '/v1/orders')).orders;
  }

  transfer(account: string, asset: string, amount: string, type = 'deposit'): Promise<Json> {
    return this.call('admin', 'POST', '/v1/transfers', { id: randomUUID(), type, account, asset, amount });
  }

  async fund(...accounts: readonly string[]): Promise<void> {
    await Promise.all(
      accounts.flatMap((one) => [this.transfer(one, 'BTC', '100'), this.transfer(one, 'EUR', '10000')]),
    );
  }

  createKey(account: string, readOnly = false): Promise<TestKey> {
    return createKey(this.url, 'hmac', { account, readOnly });
  }

  createEd25519Key(account: string): Promise<TestKey> {
    return createKey(this.url, 'ed25519', { account });
  }

  revoke({ id }: TestKey): Promise<Json> {
    return this.call('admin', 'DELETE', `/v1/api-keys/${id}`);
  }
}
