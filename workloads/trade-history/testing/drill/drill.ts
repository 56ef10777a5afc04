import { setImmediate } from 'node:timers/promises';
import { eventually, pause, type Random, systemClock } from '@sluice/runtime/clock';
import type { BrokerServer } from '../../../../test-harness/servers/server.ts';
import { leaderAmong, type Member } from '../../../order-book/members/testing/pods.ts';
import { type Environment, patience, read, untilIngested } from './environment.ts';
import { type Claim, isHonest } from './honesty.ts';
import { compare, type Entry, type TradeRecord } from './ledger.ts';
import { probe } from './probe.ts';
import { loseData, restoreBook } from './timelines.ts';
import type { Trader } from './trader.ts';
import { type Audit, Wallet } from './wallet.ts';

export type Verdict = Record<'missing' | 'doubled' | 'wrongPositions' | 'wrongCandles', number>;

export interface DrillOptions {
  readonly trades: number;
  /** How often each fault is injected. */
  readonly rounds: number;
  readonly random: Random;
  readonly report: (line: string) => void;
}

const DOWN_MS = 500;
const MAX_TRADES_PER_ORDER = 50;

export interface Outcome extends Audit {
  readonly faults: number;
  /** The responses that a client read in the meantime, and those of them that were not as current as they claimed. */
  readonly responses: number;
  readonly falseClaims: number;
}

/** Trades and transfers on a `fundedBook` while each part is killed in turn. It also loses data and is restored once. */
export async function tradeUnderFaults(
  environment: Environment,
  trader: Trader,
  options: DrillOptions,
): Promise<Outcome> {
  const { ingest, api, postgres, nats } = environment;
  const { trades, rounds, random, report } = options;
  const wallet = new Wallet(environment);
  await wallet.fund(trader.accounts);
  const members = (): readonly Member[] => environment.book.pods.members;
  const kills = Object.entries({
    ingest: () => restart(ingest),
    PostgreSQL: () => restart(postgres),
    "the leader's Raft sidecar": async () =>
      restart((await eventually('a leader', patience, () => leaderAmong(members()))).server),
    NATS: () => restart(nats),
    serve: () => restart(api),
  });
  let isSaverBlocked = false;
  const tradeUntil = async (goal: number): Promise<void> => {
    for (let made = trader.ledger.trades; made.length < goal;) {
      const euros = Math.floor(random() * 200) - 99.5;
      await wallet.save(isSaverBlocked ? Math.abs(euros) : euros);
      await trader.trade(Math.min(goal - made.length, 1 + Math.floor(random() * MAX_TRADES_PER_ORDER)));
    }
  };
  const perFault = Math.ceil(trades / (rounds * kills.length + 3));
  const tradeMore = (share = 1): Promise<void> => tradeUntil(trader.ledger.trades.length + Math.ceil(share * perFault));
  const announce = (fault: string): void => report(`${trader.ledger.trades.length} of ${trades} trades: ${fault}`);
  const [probing, account] = [new AbortController(), trader.accounts[0] ?? ''];
  const probed = probe(environment, trader, account, probing.signal);
  try {
    for (let round = 1; round <= rounds; round++) {
      for (const [name, inject] of kills) {
        await tradeMore(0.5);
        announce(`killing ${name}`);
        await Promise.all([inject(), tradeMore(0.5)]);
      }
      if (round === 1) {
        announce('losing data');
        await loseData(environment, trader, tradeMore);
        // After the restore, the book would accept only the withdrawals that the restore has undone.
        const { code, stdout, stderr } = await wallet.reconcile('--resend');
        if (code !== undefined) throw new Error(`reconcile --resend exited with ${code}: ${stderr}${stdout}`);
      }
      if (round === Math.min(2, rounds)) {
        announce('restoring in place');
        await restoreBook(environment, trader, tradeMore);
        // The restore has undone withdrawals, so the account can make no new one.
        isSaverBlocked = true;
      }
    }
    await tradeUntil(trades);
    await untilIngested(environment, trader.ledger.lastCommand);
  } finally {
    probing.abort();
  }
  const claims = await probed;
  report(`checking ${claims.length} responses`);
  const falseClaims = await findFalseClaims(claims, account, trader.ledgers);
  for (const { required, ...claim } of falseClaims.slice(0, 5))
    report(`false: ${JSON.stringify({ ...claim, required: required?.sequence })}`);
  report('reconciling the balances');
  return {
    ...(await wallet.audit(report)),
    faults: rounds * kills.length + 2,
    responses: claims.length,
    falseClaims: falseClaims.length,
  };
}

/**
 * Yields after each claim, because the members run in this process. If the check blocked them, their Raft sidecars
 * would transfer the leadership, and the audit would send its requests to the previous leader.
 */
async function findFalseClaims(
  claims: readonly Claim[],
  account: string,
  ledgers: readonly TradeRecord[],
): Promise<Claim[]> {
  const falseClaims: Claim[] = [];
  for (const claim of claims) {
    if (!isHonest(claim, account, ledgers)) falseClaims.push(claim);
    await setImmediate();
  }
  return falseClaims;
}

async function restart(server: BrokerServer): Promise<void> {
  await server.kill();
  await pause(systemClock, DOWN_MS);
  await server.start();
}

/** Reads the whole history through its API, and compares it with the client's ledger. */
export async function judge(environment: Environment, ledger: TradeRecord): Promise<Verdict> {
  await untilIngested(environment, ledger.lastCommand);
  const check = async (expected: readonly Entry[], name: string, query: string, account?: string) =>
    compare(expected, await readAll(environment, name, query, account));
  const query = 'symbol=BTC-EUR&limit=1000';
  const lists = [await check(ledger.publicTrades(), 'trades', query)];
  const candles = await check(ledger.minuteCandles(), 'candles', `${query}&interval=1m`);
  let wrongPositions = 0;
  for (const account of new Set(ledger.orders.map((order) => order.account))) {
    lists.push(await check(ledger.fills(account), 'fills', query, account));
    lists.push(await check(ledger.closedOrders(account), 'orders', query, account));
    wrongPositions += (await check([ledger.position(account)], 'positions', '', account)).missing;
  }
  const sum = (field: 'missing' | 'doubled'): number => lists.reduce((total, list) => total + list[field], 0);
  return {
    missing: sum('missing'),
    doubled: sum('doubled'),
    wrongPositions,
    wrongCandles: Math.max(candles.missing, candles.doubled),
  };
}

async function readAll(
  { api }: Environment,
  name: string,
  query: string,
  account: string | undefined,
): Promise<Entry[]> {
  const entries: Entry[] = [];
  for (let cursor = ''; ;) {
    const page = await read<Record<string, unknown>>(api, `${name}?${query}${cursor}`, account);
    entries.push(...(page[name] as Entry[]));
    if (!page.hasMore) return entries;
    cursor = `&cursor=${page.cursor}`;
  }
}
