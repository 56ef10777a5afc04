import { seededRandom } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { PREVIOUS_RELEASE, withCommit } from '../../../../test-harness/stored-formats/source-tree.ts';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import type * as Fingerprints from '../../log/replicated/fingerprint.ts';
import { fingerprint } from '../../log/replicated/fingerprint.ts';
import type * as Snapshots from '../../log/snapshot.ts';
import { decodeExchange, digest, encodeExchange } from '../../log/snapshot.ts';
import { ByteReader } from '../bytes.ts';
import type * as Commands from '../command.ts';
import { encodeCommand } from '../command.ts';
import { Exchange } from '../exchange.ts';
import { Checked } from './testing/checked-exchange.ts';
import { generator, SYMBOLS, setUp, upgrade } from './testing/ledger-commands.ts';
import { LedgerModel } from './testing/ledger-model.ts';

test(
  'the previous release reaches the same state from the same journal, and its snapshot migrates',
  {
    tags: LONG_TAG,
    timeout: 600_000,
  },
  () =>
    withCommit({ commit: PREVIOUS_RELEASE }, async (tree) => {
      const released = {
        ...(await tree.load<typeof Commands>('workloads/order-book/exchange/command.ts')),
        ...(await tree.load<typeof Snapshots>('workloads/order-book/log/snapshot.ts')),
        ...(await tree.load<typeof Fingerprints>('workloads/order-book/log/replicated/fingerprint.ts')),
      };
      for (let seed = 1; seed <= 100; seed++) {
        const next = generator(seededRandom(seed));
        const old = released.decodeExchange(encodeExchange(new Exchange()));
        const current = new Checked(new Exchange(), new LedgerModel(SYMBOLS), new Map());
        for (let step = 0; step < 1_000; step++) {
          const command = setUp[step] ?? next(current.exchange);
          current.apply(command);
          old.apply(released.readCommand(new ByteReader(encodeCommand(command))), 1);
        }
        expect(digest(current.exchange), `seed ${seed}`).toBe(released.digest(old));
        expect(fingerprint(current.exchange), `seed ${seed}`).toBe(released.fingerprint(old));
        const migrated = new Checked(decodeExchange(released.encodeExchange(old)), current.model, new Map());
        for (let step = 0; step < 500; step++) migrated.apply(upgrade[step] ?? next(migrated.exchange));
        expect(migrated.differences(), `seed ${seed}`).toEqual([]);
      }
    }),
);
