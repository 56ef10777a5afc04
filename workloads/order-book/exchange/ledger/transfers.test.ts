import { seededRandom } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { decodeExchange, encodeExchange } from '../../log/snapshot.ts';
import { runAtOnce } from '../../log/steps.ts';
import { ByteReader, ByteWriter } from '../bytes.ts';
import { Exchange } from '../exchange.ts';
import { TransferIds } from './transfer-ids.ts';

const upgrade = { kind: 'upgradeLedger', timeMs: 0, feeAccount: 'fees' } as const;
const terms = { kind: 'transfer', type: 'deposit', account: 'a', asset: 'EUR', amount: 1n } as const;
const deposit = (number: number, more = {}) => ({ ...terms, id: `d${number}`, timeMs: number, ...more });
const eurosIn = ({ ledger }: Exchange) => Number((ledger.assets.get('EUR')?.total ?? 0n) / 10n ** 18n);

function firstVersion() {
  const exchange = new Exchange();
  exchange.apply({ kind: 'balances', timeMs: 0, feeAccount: 'fees' }, 1);
  exchange.apply({ kind: 'asset', name: 'EUR', decimals: 0 }, 1);
  return exchange;
}

function depositUpTo(exchange: Exchange, last: number) {
  for (let number = 1; number <= last; number++) exchange.apply(deposit(number), 1);
}

test('After 100,001 transfers, a wallet resends its oldest 50 deposits', { timeout: 60_000 }, () => {
  const exchange = firstVersion();
  exchange.apply(upgrade, 1);
  depositUpTo(exchange, 100_001);
  const restarted = decodeExchange(encodeExchange(exchange));
  depositUpTo(restarted, 50);
  expect(eurosIn(restarted)).toBe(100_001);
  expect(restarted.apply(deposit(1, { timeMs: 1e6 }), 1)).toMatchObject({
    transferred: { repeated: true, transfer: { timeMs: 1 } },
  });
  expect(restarted.apply(deposit(1, { amount: 2n }), 1)).toMatchObject({ rejection: 'duplicateTransferId' });
});

test('an old journal keeps its double credits, and the upgrade refuses what was forgotten by its time', {
  timeout: 60_000,
}, () => {
  const exchange = firstVersion();
  depositUpTo(exchange, 100_001);
  depositUpTo(exchange, 50);
  expect(eurosIn(exchange)).toBe(100_051);
  exchange.apply(upgrade, 1);
  expect(exchange.apply(deposit(51, { createdMs: 51 }), 1)).toMatchObject({ rejection: 'transferTooOld' });
  expect(exchange.apply(deposit(200_000), 1)).toMatchObject({ transferred: { repeated: false } });
  expect(exchange.apply(deposit(52), 1)).toMatchObject({ transferred: { repeated: true } });
});

test('a month of transfers and late retries applies each once, in a bounded table, across restarts', () => {
  const CAPACITY = 2_000;
  const STEP_MS = 216_000;
  const random = seededRandom(1);
  const exchange = firstVersion();
  const { transfers } = exchange.ledger;
  transfers.ids = new TransferIds(CAPACITY);
  const outcomes = new Set<string>();
  // The wallet's clock is up to a minute ahead or behind.
  const createdMs = (number: number) => number * STEP_MS + ((number % 3) - 1) * 60_000;
  for (let number = 1; number <= 12_000; number++) {
    const timeMs = number * STEP_MS;
    exchange.apply(deposit(number, { timeMs, createdMs: createdMs(number) }), 1);
    transfers.recent.clear();
    // The newest forgotten transfer is the one that is closest to being accepted again.
    for (const old of [Math.ceil(random() * number), Math.max(1, number - transfers.remembered)]) {
      const retry = exchange.apply(deposit(old, { timeMs, createdMs: random() < 0.8 ? createdMs(old) : undefined }), 1);
      outcomes.add(retry.kind === 'rejected' && number - old >= CAPACITY ? retry.rejection : retry.kind);
    }
    if (number % 1_750 !== 0) continue;
    const writer = new ByteWriter();
    runAtOnce(transfers.ids.capture()(writer), () => undefined);
    transfers.ids = new TransferIds(CAPACITY);
    transfers.ids.read(new ByteReader(writer.written()));
  }
  expect(eurosIn(exchange)).toBe(12_000);
  expect(transfers.remembered).toBe(CAPACITY);
  expect([...outcomes]).toEqual(['configured', 'transferTooOld']);
});
