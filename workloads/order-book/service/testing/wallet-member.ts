import { systemClock as clock } from '@sluice/runtime/clock';
import { createLogger } from '@sluice/runtime/telemetry';
import { peakMemoryMiB } from '../../../../test-harness/peak-memory.ts';
import { Sequencer } from '../../log/sequencer.ts';
import { parseSymbols } from '../symbols.ts';
import { startTestBook } from './test-book.ts';

// A member that submits deposits on its parent's request. It skips HTTP, which would take ten times as long.

export interface WalletReport {
  readonly leads: boolean;
  readonly sequence: number;
  readonly repeated: number;
  /** The distinct balances of the accounts. */
  readonly balances: readonly string[];
  readonly peakMiB: number;
}

const ACCOUNTS = 100;
const BATCH = 2_000;
const [directory = '', logSocket = '', limitMiB] = process.argv.slice(2);
const config = parseSymbols(`
symbols: [{ name: ETH-EUR, tickSize: "0.01", lotSize: "0.0001" }]
balances: { assets: [{ name: ETH, decimals: 18 }, { name: EUR, decimals: 2 }] }`);
const memory = () => ({ limitBytes: Number(limitMiB) << 20, usedBytes: process.memoryUsage.rss() });
const { store } = await startTestBook({
  config,
  maxPending: BATCH,
  maxOpenOrders: 250_000,
  log: createLogger('order-book', 'error'),
  store: { directory, memory },
  member: { logSocket },
});
const { exchange, log } = store;

/** Deposits 1 ETH with each of the first `count` IDs, and returns how many of them were repeated. */
async function deposit(count: number): Promise<number> {
  const sequencer = new Sequencer({ exchange, log, maxPending: BATCH, onQuiet: () => store.snapshotIfDue() });
  const terms = { kind: 'transfer', type: 'deposit', asset: 'ETH', amount: 10n ** 18n } as const;
  let repeated = 0;
  for (let first = 0; first < count; first += BATCH) {
    const outcomes = Array.from({ length: BATCH }, (_, index) => {
      const id = `0x${(first + index).toString(16).padStart(64, '0')}`;
      return sequencer.submit({ ...terms, id, account: `user-${index % ACCOUNTS}`, timeMs: clock.now() });
    });
    for (const outcome of await Promise.all(outcomes))
      if (outcome.kind === 'configured' && outcome.transferred?.repeated) repeated++;
    if (first % 200_000 === 0) console.log(`${first} of ${count} transfers`);
  }
  return repeated;
}

process.on('message', async (count: number) => {
  const repeated = count === 0 ? 0 : await deposit(count);
  const owned = Array.from({ length: ACCOUNTS }, (_, index) => exchange.ledger.balancesOf(`user-${index}`)[0]);
  const balances = [...new Set(owned.map((balance) => balance?.asset.format(balance.available) ?? ''))];
  const leads = store.member?.leads === true && exchange.markets.get('ETH-EUR')?.settlement !== undefined;
  const peakMiB = peakMemoryMiB();
  process.send?.({ leads, sequence: exchange.sequence, repeated, balances, peakMiB } satisfies WalletReport);
});
