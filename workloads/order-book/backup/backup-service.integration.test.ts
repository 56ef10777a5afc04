import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { backupKeys, quorumKeys } from '@sluice/contract';
import { createProcessKey } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { afterEach, beforeAll, expect, test } from 'vitest';
import { logProgram } from '../../../hack/brokers/replicated-log.ts';
import { until } from '../log/replicated/testing/until.ts';
import { digest } from '../log/snapshot.ts';
import { Store } from '../log/store.ts';
import { hostOf, leaderAmong, type Pods, place, startPods } from '../members/testing/pods.ts';
import { Archive } from './archive.ts';
import { BackupService } from './backup-service.ts';
import { BookLeases } from './book-leases.ts';
import { FolderTarget } from './folder-target.ts';
import { backupMetrics } from './metrics.ts';
import { recover } from './recover.ts';

// The members of a book with real logs and TLS, and beside them the process that backs it up.

const log = createLogger('backup', process.env.SLUICE_TEST_LOG ?? 'silent');
const folder = mkdtempSync(join(tmpdir(), 'sluice-backup-'));
let pods: Pods | undefined;
let service: BackupService | undefined;
beforeAll(async () => void (await logProgram()), 300_000);
afterEach(async () => {
  await service?.stopStep.run();
  await Promise.all(pods?.members.map((member) => member.stop()) ?? []);
  rmSync(folder, { recursive: true, force: true });
});

async function startService({ leases, peerPort }: Pods, archive: Archive): Promise<BackupService> {
  const key = createProcessKey('spot-backup-0');
  const where = { client: leases.client, clock: systemClock, namespace: 'ns', book: 'spot', pod: 'spot-backup-0' };
  return BackupService.start({
    clock: systemClock,
    log,
    archive,
    retentionMs: 86_400_000,
    verifies: true,
    key,
    leases: new BookLeases({ ...where, pin: key.pin }),
    hostOf,
    port: peerPort,
    dueAfter: () => Number.POSITIVE_INFINITY,
    metrics: createMetrics(backupMetrics, createRegistry()),
  });
}

test('a book is backed up while its leader changes, and a book that is made from that is the same', async () => {
  pods = await startPods(3);
  const { leases, members } = pods;
  leases.make('spot-backup');
  leases.annotate('spot-leader', quorumKeys.backup, 'spot-backup');
  leases.annotate('spot-leader', quorumKeys.members, members.map(({ name }) => name).join());
  const archive = new Archive({
    target: new FolderTarget(folder),
    folder: 'ns/spot/1/',
    key: async () => Buffer.alloc(32, 7),
  });
  const first = members[0];
  if (first === undefined) throw new Error('no member');
  for (let index = 0; index < 20; index++) await place(first, `before-${index}`);
  service = await startService(pods, archive);
  const told = (key: string): string | undefined => leases.annotation('spot-backup', key);
  await until('the first backup is restored', () => told(backupKeys.restoredAt));
  expect(told(backupKeys.state)).toBe('ok');

  const leader = leaderAmong(members);
  await leader.server.kill();
  const others = members.filter((member) => member !== leader);
  for (let index = 0; index < 20; index++) await place(others[index % 2] ?? first, `during-${index}`);
  await leader.server.start();
  // One that is replaced goes on where the one before it was.
  await service.stopStep.run();
  for (let index = 0; index < 20; index++) await place(others[0] ?? first, `after-${index}`);
  service = await startService(pods, archive);
  const { exchange } = leaderAmong(members).book.store;
  const { sequence } = exchange;
  const expected = digest(exchange);
  await until('all is in the backups', async () => {
    const { pieces } = await archive.contents();
    return (pieces.at(-1)?.last ?? 0) >= sequence;
  });
  expect((await archive.contents()).snapshots).toHaveLength(1);

  const directory = join(folder, 'recovered');
  expect(await recover(archive, directory, {})).toBe(sequence);
  const recovered = await Store.start({ directory, log });
  expect(digest(recovered.exchange)).toBe(expected);
  await recovered.close();
  expect(await recover(archive, `${directory}-earlier`, { toSequence: sequence - 10 })).toBe(sequence - 10);
}, 120_000);
