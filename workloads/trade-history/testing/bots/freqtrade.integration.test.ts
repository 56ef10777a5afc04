import { join } from 'node:path';
import { expect, onTestFailed, test } from 'vitest';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { BotProcess, installBot, select } from './bot-process.ts';
import { balancesAfter, balancesInBook, type Execution, fillsInBook, units } from './venue/book-record.ts';
import { startCounterparty } from './venue/counterparty.ts';
import { tradeThroughKills } from './venue/leader-kills.ts';
import { isUnexpected } from './venue/service.ts';
import { openAccount, startVenue } from './venue/venue.ts';

const files = join(import.meta.dirname, 'freqtrade');
// freqtrade stores the amount of a buy's fee only if it has no spare BTC to pay it with.
const deposits = { EUR: '10000' };
const TRADES_PER_PHASE = 4;

// freqtrade stores orders rather than fills.
const FILLED_ORDERS = `
  SELECT order_id AS orderId, side, filled AS quantity, cost AS value,
    iif(side = 'buy', ft_fee_base, fee_close_cost) AS fee,
    iif(side = 'buy', fee_open_currency, fee_close_currency) AS feeAsset
  FROM orders JOIN trades ON trades.id = ft_trade_id WHERE filled > 0 ORDER BY orders.id`;

test('unmodified freqtrade trades through leader kills, and its database agrees with the book', {
  tags: LONG_TAG,
  timeout: 1_800_000,
}, async () => {
  console.log('installing freqtrade');
  const python = await installBot(files);
  await using cleanUp = new AsyncDisposableStack();
  const venue = await startVenue(cleanUp);
  const stopCounterparty = await startCounterparty(venue);
  cleanUp.defer(stopCounterparty);
  const key = await openAccount(venue, 'bot', deposits);

  console.log('starting freqtrade, which trades once the first one-minute candle has closed');
  const flags = ['--userdir=.', `--config=${join(files, 'config.json')}`, `--strategy-path=${files}`];
  await using bot = new BotProcess(venue, [python, '-m', 'freqtrade', 'trade', ...flags], {
    FREQTRADE__EXCHANGE__KEY: key.id,
    FREQTRADE__EXCHANGE__SECRET: key.secret,
  });
  onTestFailed(() => console.log(bot.output.slice(-20_000), venue.service.failures()));
  const query = <Row>(sql: string) => select<Row>(join(venue.folder, 'tradesv3.sqlite'), sql);
  const closedTrades = () => query('SELECT id FROM trades WHERE NOT is_open').length;
  await bot.until('freqtrade has created its database', () => closedTrades() >= 0);
  await tradeThroughKills(venue, async () => {
    const goal = closedTrades() + TRADES_PER_PHASE;
    await bot.until(`freqtrade has closed ${goal} trades`, () => closedTrades() >= goal);
    console.log(`freqtrade has closed ${goal} trades`);
  });

  // SIGTERM interrupts freqtrade anywhere, so send it while an entry order waits in an idle market.
  await stopCounterparty();
  const [newest] = query<{ id: number }>('SELECT max(CAST(order_id AS INTEGER)) AS id FROM orders');
  const waiting = `SELECT id FROM orders WHERE CAST(order_id AS INTEGER) > ${newest?.id} AND ft_is_open AND side = 'buy'`;
  await bot.until('freqtrade waits to buy', () => query(waiting).length > 0);
  await bot.stop();

  const inBot = query<Execution>(FILLED_ORDERS).map(({ quantity, value, fee, ...names }) => {
    return { ...names, quantity: units(quantity), value: units(value), fee: units(fee) };
  });
  const fills = await fillsInBook(venue, 'bot');
  const inBook = Array.from(
    Map.groupBy(fills, ({ orderId }) => orderId),
    ([orderId, group]) => {
      const sum = (name: 'quantity' | 'value' | 'fee') => group.reduce((total, fill) => total + fill[name], 0);
      const { side, feeAsset } = group[0] ?? {};
      return { orderId, side, quantity: sum('quantity'), value: sum('value'), fee: sum('fee'), feeAsset };
    },
  );
  const failures = venue.service.failures();
  console.log({ trades: closedTrades(), orders: inBot.length, fills: fills.length, failures });
  console.log(venue.service.counts());
  expect(inBot).toEqual(inBook);
  expect(balancesAfter(deposits, inBot)).toEqual(await balancesInBook(venue, 'bot'));
  expect(fills.length).toBeGreaterThan(inBot.length);
  expect(inBook.filter(({ fee }) => !(fee > 0))).toEqual([]);
  expect(failures.filter(isUnexpected)).toEqual([]);
});
