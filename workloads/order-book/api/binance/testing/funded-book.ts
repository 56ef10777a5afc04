import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { onTestFinished } from 'vitest';
import { runAdmin } from '../../../admin-call.ts';
import type { BookServiceOptions } from '../../../service/book-service.ts';
import { parseSymbols } from '../../../service/symbols.ts';
import { startTestBook } from '../../../service/testing/test-book.ts';

const SYMBOLS = `
balances: { assets: [{ name: BTC, decimals: 8 }, { name: EUR, decimals: 6 }, { name: XAU, decimals: 3 }] }
symbols:
  - { name: BTC-EUR, tickSize: "0.01", lotSize: "0.0001", fees: { maker: 0.1%, taker: 0.2% } }
  - { name: GOLD, baseAsset: XAU, quoteAsset: EUR, tickSize: "1", lotSize: "0.1", fees: { maker: 0%, taker: 0.255% } }
`;

type Json = ReturnType<typeof JSON.parse>;

export interface FundedBook {
  readonly url: string;
  /** Sends a request such as `GET account` to the Binance-compatible API, and resolves to the response body. */
  call(account: string, request: string): Promise<Json>;
  /** Places a limit order in BTCEUR. */
  limit(account: string, side: 'BUY' | 'SELL', quantity: number, price: number, more?: string): Promise<Json>;
}

/** Runs a book with balances and fees until the test ends. Each account has 10 BTC and 1,000 EUR. */
export async function startFundedBook(
  accounts: readonly string[] = ['alice', 'bob'],
  overrides: Partial<BookServiceOptions> = {},
): Promise<FundedBook> {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-funded-'));
  const adminSocket = join(folder, 'admin');
  const { address: url, stopSteps } = await startTestBook({
    config: parseSymbols(SYMBOLS),
    store: { directory: join(folder, 'data'), segmentBytes: 1 << 20 },
    adminSocket,
    ...overrides,
  });
  onTestFinished(async () => {
    for (const step of stopSteps) await step.run();
    rmSync(folder, { recursive: true });
  });
  for (const account of accounts) {
    for (const [asset, amount] of Object.entries({ BTC: '10', EUR: '1000' })) {
      const transfer = JSON.stringify({ id: `${account}-${asset}`, type: 'deposit', account, asset, amount });
      await runAdmin(['--admin-socket', adminSocket, 'POST', '/v1/transfers', transfer], 'test', () => undefined);
    }
  }
  const call: FundedBook['call'] = async (account, request) => {
    const [method = '', path] = request.split(' ');
    return (await fetch(`${url}/api/v3/${path}`, { method, headers: { 'x-mbx-apikey': account } })).json();
  };
  const limit: FundedBook['limit'] = (account, side, quantity, price, more = '') =>
    call(account, `POST order?symbol=BTCEUR&type=LIMIT&side=${side}&quantity=${quantity}&price=${price}${more}`);
  return { url, call, limit };
}
