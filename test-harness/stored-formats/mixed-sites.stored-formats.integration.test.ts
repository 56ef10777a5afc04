import { backupReport, type StandbyReport } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { expect, test } from 'vitest';
import type * as Archives from '../../workloads/order-book/backup/archive.ts';
import type { Restored } from '../../workloads/order-book/backup/restore.ts';
import type * as Standbys from '../../workloads/order-book/backup/standby/standby.ts';
import type * as Rigs from '../../workloads/order-book/backup/testing/backup-rig.ts';
import type * as Snapshots from '../../workloads/order-book/log/snapshot.ts';
import { LONG_TAG } from '../tier.ts';
import { PREVIOUS_RELEASE, withCommit, workingTree } from './source-tree.ts';

const BOOK = 'workloads/order-book';

test.for(['primary', 'standby'])(
  'if only the %s is upgraded, the standby is unconfirmed, and a forced promotion stops the primary',
  { tags: LONG_TAG, timeout: 300_000 },
  (upgraded) =>
    withCommit({ commit: PREVIOUS_RELEASE, hasOwnPackages: true }, async (released) => {
      const primary = upgraded === 'primary' ? workingTree : released;
      const standby = upgraded === 'standby' ? workingTree : released;
      const { BackupRig, FOLDER } = await primary.load<typeof Rigs>(`${BOOK}/backup/testing/backup-rig.ts`);
      const { Archive } = await standby.load<typeof Archives>(`${BOOK}/backup/archive.ts`);
      const { Standby } = await standby.load<typeof Standbys>(`${BOOK}/backup/standby/standby.ts`);
      const rig = new BackupRig();
      await rig.start();
      const sequence = await rig.order(3);

      const consent = { mayPromoteUnconfirmed: true, isPromotionForced: true } as const;
      const directives = { ...consent, isPromotionRequested: false };
      let report: StandbyReport | undefined;
      let promoted: Restored | undefined;
      void new Standby({
        clock: rig.clock,
        log: createLogger('test', 'silent'),
        archive: new Archive({ target: rig.target, folder: FOLDER, keys: async () => rig.keys }),
        recoveryId: 'west-request',
        ownFolder: 'ns/spot/west',
        async report(latest) {
          report = latest;
          return directives;
        },
      })
        .untilPromoted()
        .then((restored) => {
          promoted = restored;
        });
      await rig.clock.advance(90_000);
      expect(report).toEqual({
        recoveryId: 'west-request',
        position: expect.objectContaining({ sequence }),
        isUnconfirmed: true,
      });

      directives.isPromotionRequested = true;
      await rig.clock.advance(120_000);
      expect(backupReport.decode(rig.book.annotations).fenceCheck?.successor).toEqual({
        folder: 'ns/spot/west',
        sequence,
      });
      // The former primary follows the promoted book only once it is upgraded, because 1.0.0 cannot keep the skipped IDs.
      const { encodeExchange } = await standby.load<typeof Snapshots>(`${BOOK}/log/snapshot.ts`);
      const snapshot = encodeExchange(promoted?.exchange ?? expect.unreachable());
      const { decodeExchange } = await primary.load<typeof Snapshots>(`${BOOK}/log/snapshot.ts`);
      if (primary === released) expect(() => decodeExchange(snapshot)).toThrow('only a later version');
      const current = await workingTree.load<typeof Snapshots>(`${BOOK}/log/snapshot.ts`);
      expect(current.decodeExchange(snapshot).lastRestore).toEqual({ sequence: sequence + 1e10, toSequence: sequence });
      await rig.stop();
    }),
);
