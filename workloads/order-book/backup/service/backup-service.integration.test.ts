import { execFile } from 'node:child_process';
import { mkdirSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { backupKeys, memberReport, quorumKeys } from '@sluice/contract';
import { createProcessKey, openLog, openRenewal } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { afterEach, beforeAll, expect, onTestFinished, test, vi } from 'vitest';
import { logProgram } from '../../../../test-harness/servers/replicated-log.ts';
import { LONG_TAG } from '../../../../test-harness/tier.ts';
import { until } from '../../log/replicated/testing/until.ts';
import { digest } from '../../log/snapshot.ts';
import { Store } from '../../log/store.ts';
import { CommandGate } from '../../members/command-gate.ts';
import { sendRenewal } from '../../members/renewal.ts';
import { hostOf, leaderAmong, type Pods, place, startPods } from '../../members/testing/pods.ts';
import { parseSymbols } from '../../service/symbols.ts';
import { Archive } from '../archive.ts';
import { FolderTarget } from '../folder-target.ts';
import { backupMetrics } from '../metrics.ts';
import { recover } from '../recover.ts';
import { restore } from '../restore.ts';
import { encryptionKey } from '../seal.ts';
import { MemoryTarget } from '../testing/memory-target.ts';
import { BackupService } from './backup-service.ts';
import { BookLeases } from './book-leases.ts';

// These tests run the backup service against real order book members, with their replicated logs and TLS.

const log = createLogger('backup', process.env.SLUICE_TEST_LOG ?? 'silent');
const folder = mkdtempSync(join(tmpdir(), 'sluice-backup-'));
let pods: Pods | undefined;
let service: BackupService | undefined;
beforeAll(async () => void (await logProgram()), 300_000);
afterEach(async () => {
  await service?.stopStep.run();
  await service?.ended();
  await Promise.all(pods?.members.map((member) => member.stop()) ?? []);
  [pods, service] = [undefined, undefined];
  rmSync(folder, { recursive: true, force: true });
});

function startService({ leases, peerPort }: Pods, archive: Archive, onlyPod?: string): BackupService {
  const key = createProcessKey('spot-backup-0');
  const where = { client: leases.client, clock: systemClock, namespace: 'ns', book: 'spot', pod: 'spot-backup-0' };
  return BackupService.start({
    // Run timers ten times as fast, to shorten the intervals of the backup service's loops.
    clock: { ...systemClock, setTimer: (ms, fn) => systemClock.setTimer(ms / 10, fn) },
    log,
    archive,
    retentionMs: 86_400_000,
    verifies: true,
    leases: new BookLeases({ ...where, pin: key.pin }),
    connect: (pod, entry, pins) =>
      openLog({ ...key, isPeer: (pin) => pins.has(pin) }, { host: hostOf(onlyPod ?? pod), port: peerPort }, entry),
    openRenewal: (pod, pins) =>
      openRenewal({ ...key, isPeer: (pin) => pins.has(pin) }, { host: hostOf(pod), port: peerPort }).then(sendRenewal),
    dueAfter: () => Number.POSITIVE_INFINITY,
    metrics: createMetrics(backupMetrics, createRegistry()),
  });
}

test('a book that is backed up across a leader change is recovered unchanged', async () => {
  pods = await startPods(3);
  const { leases, members } = pods;
  leases.make('spot-backup');
  leases.annotate('spot-leader', quorumKeys.backup, 'spot-backup');
  leases.annotate('spot-leader', quorumKeys.members, members.map(({ name }) => name).join());
  const key = encryptionKey(Buffer.alloc(32, 7));
  const archive = new Archive({
    target: new FolderTarget(folder),
    folder: 'ns/spot/1/',
    keys: async () => ({ current: key, all: [key] }),
  });
  const first = members[0];
  if (first === undefined) throw new Error('no member');
  for (let index = 0; index < 20; index++) await place(first, `before-${index}`);
  service = startService(pods, archive);
  const told = (key: string): string | undefined => leases.annotation('spot-backup', key);
  await until('the first backup is restored', () => told(backupKeys.restoredAt));
  expect(told(backupKeys.state)).toBe('ok');

  const leader = leaderAmong(members);
  await leader.server.kill();
  const others = members.filter((member) => member !== leader);
  for (let index = 0; index < 20; index++) await place(others[index % 2] ?? first, `during-${index}`);
  await leader.server.start();
  // A new process continues where the old one stopped.
  await service.stopStep.run();
  for (let index = 0; index < 20; index++) await place(others[0] ?? first, `after-${index}`);
  service = startService(pods, archive);
  const { exchange } = leaderAmong(members).book.store;
  const { sequence } = exchange;
  const expected = digest(exchange);
  await until('all is in the backups', async () => {
    return (await archive.contents()).end >= sequence;
  });
  expect((await archive.contents()).snapshots).toHaveLength(1);

  const directory = join(folder, 'recovered');
  expect(await recover(archive, directory, {})).toMatchObject({ uid: '1', sequence });
  const recovered = await Store.start({ directory, log });
  expect(digest((await restore(archive)).exchange)).toBe(expected);
  expect(recovered.exchange.orders.openIds('default')).toEqual(exchange.orders.openIds('default'));
  await recovered.close();
  expect(await recover(archive, `${directory}-earlier`, { toSequence: sequence - 10 })).toMatchObject({
    sequence: sequence - 10,
  });
}, 120_000);

test('a withdrawal is acknowledged only once the backups have it, while orders go on', async () => {
  const assets = ['BTC', 'EUR'].map((name) => ({ name, decimals: 8 }));
  const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];
  const config = parseSymbols(JSON.stringify({ symbols, balances: { assets } }));
  pods = await startPods(3, undefined, undefined, { config });
  const { leases, members } = pods;
  // The backup pod reads from a follower, which must pass its reports on.
  const leader = leaderAmong(members);
  const followers = members.filter((member) => member !== leader).map(({ name }) => name);
  leases.make('spot-backup');
  leases.annotate('spot-leader', quorumKeys.backup, 'spot-backup');
  mkdirSync(folder, { recursive: true });
  const keys = async () => ({ current: undefined, all: [] });
  const archive = new Archive({ target: new FolderTarget(folder), folder: 'ns/spot/1/', keys });
  const transfer = async (id: string, type: string) => {
    const body = JSON.stringify({
      id,
      type,
      account: 'default',
      asset: 'EUR',
      amount: type === 'deposit' ? '1000' : '1',
    });
    const args = [
      '-s',
      '--unix-socket',
      leader.book.adminSocket ?? '',
      '--json',
      body,
      'http://localhost/v1/transfers',
    ];
    return JSON.parse((await promisify(execFile)('curl', args)).stdout);
  };
  await until('the leader knows of the backups', () => leader.gate.hasBackups && leader.book.store.exchange.isUpgraded);
  await transfer('in', 'deposit');
  const unarchived = transfer('first', 'withdrawal');
  expect(await place(leader, 'meanwhile')).toMatch(/^\d+$/);
  expect(await unarchived).toMatchObject({ code: 'SLUICE_OUTCOME_UNKNOWN' });

  service = startService(pods, archive, followers[0]);
  await until('the retry is acknowledged', async () => (await transfer('first', 'withdrawal')).id);
  expect(await transfer('second', 'withdrawal')).toMatchObject({ id: 'second' });
  expect((await restore(archive)).exchange.ledger.transfers.find('second')?.outcome).toBe('applied');
}, 120_000);

test('the log gets the formats of this release only once no member reports an earlier one', async () => {
  // The agents of these members report version 1.0.0.
  pods = await startPods(3, undefined, undefined, { version: '1.1.0' });
  const { members, leases } = pods;
  const leader = leaderAmong(members);
  expect(await place(leader, 'mixed')).toMatch(/^\d+$/);
  expect(leader.book.store.exchange.isUpgraded).toBe(false);
  for (const member of members.filter((other) => other !== leader)) {
    await member.agent.stop();
    leases.annotate(member.name, memberReport.keyOf('version'), '1.1.0');
  }
  await until('every member has the upgrade', () => members.every(({ book }) => book.store.exchange.isUpgraded));
}, 120_000);

test('members that started over are not appended to the old history', {
  tags: LONG_TAG,
  timeout: 120_000,
}, async () => {
  mkdirSync(folder, { recursive: true });
  const keys = async () => ({ current: undefined, all: [] });
  const archive = new Archive({ target: new FolderTarget(folder), folder: 'ns/spot/1/', keys });
  const startBook = async (orders: number): Promise<Pods> => {
    await service?.stopStep.run();
    await pods?.members[0]?.stop();
    pods = await startPods(1);
    pods.leases.make('spot-backup');
    pods.leases.annotate('spot-leader', quorumKeys.backup, 'spot-backup');
    for (let index = 0; index < orders; index++) await place(leaderAmong(pods.members), `order-${index}`);
    service = startService(pods, archive);
    return pods;
  };
  const original = await startBook(5);
  const expected = digest(leaderAmong(original.members).book.store.exchange);
  await until('the first snapshot', () => original.leases.annotation('spot-backup', backupKeys.restoredAt));
  const { leases } = await startBook(20);
  await until('the stop', () => leases.annotation('spot-backup', backupKeys.state) === 'SLUICE_BACKUP_DIVERGED');
  expect(digest((await restore(archive)).exchange)).toBe(expected);
});

test('a member receives the renewal of its lease over its peer port', async () => {
  const renewals: number[] = [];
  const awaitRenewal = vi.spyOn(CommandGate.prototype, 'awaitRenewal');
  awaitRenewal.mockReturnValue((seconds) => renewals.push(seconds));
  onTestFinished(() => awaitRenewal.mockRestore());
  pods = await startPods(1);
  pods.leases.make('spot-backup');
  pods.leases.annotate('spot-leader', quorumKeys.backup, 'spot-backup');
  const keys = async () => ({ current: undefined, all: [] });
  const archive = new Archive({ target: new MemoryTarget(), folder: 'ns/spot/1/', keys });
  await archive.fence.enroll('standby', systemClock.now());
  service = startService(pods, archive);
  await vi.waitFor(() => expect(renewals).toContain(60), 60_000);
}, 90_000);
