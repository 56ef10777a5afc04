import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { openFileLedger } from '../../workloads/sequence-counter/ledger/file-ledger.ts';
import {
  advance,
  noProgress,
  progressOf,
  stopReason,
} from '../../workloads/sequence-counter/standalone/safety-stop.ts';
import { openStateDirectory } from '../../workloads/sequence-counter/standalone/state-directory.ts';
import { fixturesOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { temporaryDirectory } from './testing/temporary-directory.ts';
import { counters, signal } from './writers/ledger-inputs.ts';

const highs = new Map([
  ['tickets', 1_001n],
  ['invoices', 9_007_199_254_741_543n],
]);

test.for(fixturesOf('stopped-ledger'))(
  '$name is still stopped, has its marks, and can be advanced',
  async ({ name }) => {
    const directory = await temporaryDirectory(readFixture(name).files);
    const ledger = openFileLedger(join(directory, 'data'), counters);
    onTestFinished(() => ledger.close());
    const snapshot = (await ledger.read(signal)) ?? expect.unreachable('The ledger does not exist.');
    expect(stopReason(snapshot.record)).toContain('was rolled back');
    expect(progressOf(snapshot.record).highs).toEqual(highs);
    const copy = openStateDirectory(join(directory, 'state'), {});
    expect(copy.load(snapshot.id)).toEqual(highs);

    await ledger.write(advance(snapshot.record, noProgress, highs, 'advance'), snapshot, signal);
    const { record } = (await ledger.read(signal)) ?? snapshot;
    expect([stopReason(record), record.marks.get('tickets')]).toEqual([undefined, { high: 1_002n }]);
    copy.save(snapshot.id, progressOf(record).highs);
    expect(copy.load(snapshot.id).get('tickets')).toBe(1_002n);
  },
);
