import { eventually, pause, type Random, systemClock } from '@sluice/runtime/clock';
import type { BrokerServer } from '../../../../hack/test/servers/server.ts';
import { leaderAmong } from '../../../order-book/members/testing/pods.ts';
import { type Environment, patience, read, untilIngested } from './environment.ts';
import { compare, type Entry, type Ledger } from './ledger.ts';
import type { Trader } from './trader.ts';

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

/** Trades while each part is killed in turn. Resolves to the number of kills. */
export async function tradeUnderFaults(
  environment: Environment,
  trader: Trader,
  options: DrillOptions,
): Promise<number> {
  const { pods, ingest, api, redis, postgres, nats } = environment;
  const { trades, rounds, random, report } = options;
  const faults = Object.entries({
    ingest: () => restart(ingest),
    Redis: () => restart(redis),
    PostgreSQL: () => restart(postgres),
    "the leader's Raft sidecar": async () =>
      restart((await eventually('a leader', patience, () => leaderAmong(pods.members))).server),
    'Redis, which loses its data': () => restart(redis, redis.wipe),
    NATS: () => restart(nats),
    serve: () => restart(api),
  });
  const schedule = Array.from({ length: rounds }, () => faults).flat();
  const made = trader.ledger.trades;
  const tradeUntil = async (step: number): Promise<void> => {
    const goal = Math.round((trades * step) / schedule.length);
    while (made.length < goal)
      await trader.trade(Math.min(goal - made.length, 1 + Math.floor(random() * MAX_TRADES_PER_ORDER)));
  };
  for (const [index, [name, inject]] of schedule.entries()) {
    await tradeUntil(index + 0.5);
    report(`${made.length} of ${trades} trades: killing ${name}`);
    await Promise.all([inject(), tradeUntil(index + 1)]);
  }
  return schedule.length;
}

async function restart(server: BrokerServer, whileDown?: () => Promise<void>): Promise<void> {
  await server.kill();
  await whileDown?.();
  await pause(systemClock, DOWN_MS);
  await server.start();
}

/** Reads the whole history through its API, and compares it with the client's ledger. */
export async function judge(environment: Environment, ledger: Ledger): Promise<Verdict> {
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
  for (let cursor = ''; ; ) {
    const page = await read<Record<string, unknown>>(api, `${name}?${query}${cursor}`, account);
    entries.push(...(page[name] as Entry[]));
    if (!page.hasMore) return entries;
    cursor = `&cursor=${page.cursor}`;
  }
}
