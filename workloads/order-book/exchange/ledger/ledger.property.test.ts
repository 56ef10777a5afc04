import { seededRandom } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { byTier } from '../../../../test-harness/tier.ts';
import { captureExchange, decodeExchange, digest, encodeExchange } from '../../log/snapshot.ts';
import { copyToNewMemory } from '../../log/snapshot-memory.ts';
import { runAtOnce } from '../../log/steps.ts';
import { Exchange } from '../exchange.ts';
import { RecordKind } from '../record.ts';
import { recordBytes } from '../testing/record-bytes.ts';
import { Checked } from './testing/checked-exchange.ts';
import { generator, SYMBOLS, setUp, upgrade } from './testing/ledger-commands.ts';
import { LedgerModel } from './testing/ledger-model.ts';

function run(seed: number, commands: number, seen: Map<string, number>): void {
  const random = seededRandom(seed);
  const next = generator(random);
  const upgradeAt = (random() * commands) / 2;
  let checked = new Checked(new Exchange(), new LedgerModel(SYMBOLS), seen);
  for (const command of setUp) checked.apply(command);
  let saved = { snapshot: encodeExchange(checked.exchange), model: checked.model.copy() };
  // The same snapshot, encoded only after later commands have been applied.
  let captured = captureExchange(checked.exchange, copyToNewMemory);
  let journal: ((exchange: Exchange) => unknown)[] = [];
  for (let step = 0; step < commands; step++) {
    const dice = random();
    if (dice < 0.02) {
      expect(
        runAtOnce(captured, () => undefined),
        `seed ${seed}, step ${step}`,
      ).toEqual(saved.snapshot);
      saved = { snapshot: encodeExchange(checked.exchange), model: checked.model.copy() };
      captured = captureExchange(checked.exchange, copyToNewMemory);
      journal = [];
    } else if (dice < 0.04) {
      const restarted = decodeExchange(saved.snapshot);
      for (const replay of journal) replay(restarted);
      expect(digest(restarted), `seed ${seed}, restart at step ${step}`).toBe(digest(checked.exchange));
      checked = new Checked(restarted, checked.model, seen);
    } else if (dice < 0.043) {
      checked = new Checked(decodeExchange(saved.snapshot), saved.model.copy(), seen);
      journal = [];
    } else if (dice < 0.1) {
      const [account, side, price] = [1 + (step % 4), random() < 0.5 ? 0 : 1, 96 + (step % 9)] as const;
      const records = recordBytes([{ kind: RecordKind.place, account, terms: { side }, price, timeMs: step }]);
      checked.exchange.applyRecords(records, 1);
      journal.push((exchange) => exchange.playRecords(records, 1));
    } else {
      const isUpgradeDue = !checked.model.isUpgraded && step >= upgradeAt;
      for (const command of isUpgradeDue ? upgrade : [next(checked.exchange)]) {
        checked.apply(command);
        journal.push((exchange) => exchange.apply(command, 1));
      }
    }
    const differences = checked.differences();
    if (differences.length > 0) expect(differences, `seed ${seed}, step ${step}`).toEqual([]);
  }
}

test('totals, balances, holds and fees equal those of a model, across the upgrade, restarts and restores', {
  timeout: 1_200_000,
}, () => {
  const seen = new Map<string, number>();
  for (let seed = 1; seed <= byTier({ short: 10, long: 500 }); seed++) run(seed, 1_000, seen);
  const fills = [
    'limit GTC',
    'limit IOC',
    'limit FOK',
    'market IOC',
    'market FOK',
    'quote order',
    'iceberg',
    'linked order',
  ];
  const stops = ['stop-limit buy', 'stop-limit sell', 'stop-market buy', 'stop-market sell'];
  const covered = [
    ...[...fills, ...stops].map((kind) => `fill of ${kind}`),
    ...['place', 'oco', 'replace', 'transfer'].flatMap((kind) => [`${kind} accepted`, `${kind} insufficientFunds`]),
    ...['auction trade', 'transfer duplicateTransferId', 'transfer supplyTooLarge'],
    ...['fee with an earlier remainder', 'fee above 2^64 units'],
  ];
  expect(covered.filter((what) => !seen.has(what))).toEqual([]);
});
