import { cpSync, mkdirSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, onTestFailed, test, vi } from 'vitest';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { BotProcess, installBot, select } from './bot-process.ts';
import { balancesAfter, balancesInBook, type Fill, fillsInBook, units } from './venue/book-record.ts';
import { startCounterparty } from './venue/counterparty.ts';
import { tradeThroughKills } from './venue/leader-kills.ts';
import { isUnexpected } from './venue/service.ts';
import { openAccount, startVenue } from './venue/venue.ts';

const files = join(import.meta.dirname, 'hummingbot');
const deposits = { BTC: '1', EUR: '50000' };
const FILLS_PER_PHASE = 40;

// Hummingbot stores prices and amounts in millionths.
const FILLS = `
  SELECT exchange_trade_id AS tradeId, exchange_order_id AS orderId, lower(trade_type) AS side,
    TradeFill.amount / 1e6 AS quantity, TradeFill.price / 1e6 AS price,
    trade_fee ->> '$.flat_fees[0].amount' AS fee, trade_fee ->> '$.flat_fees[0].token' AS feeAsset
  FROM TradeFill JOIN "Order" ON "Order".id = order_id ORDER BY CAST(exchange_trade_id AS INTEGER)`;

test('unmodified Hummingbot makes a market through leader kills, and its database agrees with the book', {
  tags: LONG_TAG,
  timeout: 3_600_000,
}, async () => {
  console.log('installing Hummingbot, which takes minutes to compile if glibc is older than 2.39');
  for (const name of ['CFLAGS', 'CXXFLAGS']) vi.stubEnv(name, '-O0');
  const python = await installBot(files, '3.12').finally(() => vi.unstubAllEnvs());
  await using cleanUp = new AsyncDisposableStack();
  const venue = await startVenue(cleanUp);
  const stopCounterparty = await startCounterparty(venue);
  cleanUp.defer(stopCounterparty);
  const key = await openAccount(venue, 'bot', deposits);

  // Hummingbot keeps its configuration and data next to its package, so it runs from a copy.
  const path = (name: string) => join(venue.folder, name);
  cpSync(join(python, '../../lib/python3.12/site-packages/hummingbot'), path('hummingbot'), { recursive: true });
  cpSync(join(files, 'conf'), path('conf'), { recursive: true });
  for (const name of ['conf/connectors', 'logs']) mkdirSync(path(name));
  const env = { PYTHONPATH: venue.folder, HBOT_PASSWORD: 'test' };
  const run = (args: string[], input?: string) =>
    new BotProcess(venue, [python, join(files, 'launch.py'), ...args], env, input);
  const keys = JSON.stringify({ binance_api_key: key.id, binance_api_secret: key.secret });
  await run(['hummingbot.cli.main', 'connect', 'binance', '--keys-stdin'], keys).untilSucceeded();

  console.log('starting Hummingbot');
  await using bot = run(['hummingbot.cli.engine', '--name=maker', '--config=maker.yml']);
  let log = '';
  cleanUp.defer(async () => {
    log = await readFile(path('logs/logs_maker.log'), 'utf8').catch(() => '');
  });
  onTestFailed(() => console.log(bot.output, log.slice(-20_000), venue.service.failures()));
  const fillsInBot = () =>
    select<Fill & { price: number }>(path('data/maker.sqlite'), FILLS).map(({ quantity, price, fee, ...names }) => {
      return { ...names, quantity: units(quantity), value: units(quantity * price), fee: units(fee) };
    });
  await bot.until('Hummingbot has created its database', fillsInBot);
  await tradeThroughKills(venue, async () => {
    const goal = fillsInBot().length + FILLS_PER_PHASE;
    await bot.until(`Hummingbot has ${goal} fills`, () => fillsInBot().length >= goal);
    console.log(`Hummingbot has ${goal} fills`);
  });

  await stopCounterparty();
  const inBook = await fillsInBook(venue, 'bot');
  console.log('waiting for Hummingbot to poll the fills that it missed while its user data stream was closed');
  await bot.until(`Hummingbot has ${inBook.length} fills`, () => fillsInBot().length >= inBook.length);
  await bot.stop();

  const [inBot, failures] = [fillsInBot(), venue.service.failures()];
  console.log({ orders: new Set(inBot.map(({ orderId }) => orderId)).size, fills: inBot.length, failures });
  console.log(venue.service.counts());
  expect(inBot).toEqual(await fillsInBook(venue, 'bot'));
  expect(balancesAfter(deposits, inBot)).toEqual(await balancesInBook(venue, 'bot'));
  expect(new Set(inBot.map(({ side, fee }) => fee > 0 && side))).toEqual(new Set(['buy', 'sell']));
  expect(failures.filter(isUnexpected)).toEqual([]);
});
