import { describe, expect, it } from 'vitest';
import { backupDirectives, backupReport } from './backup-lease.ts';
import { bookRequests, podRequests } from './book-annotations.ts';
import type { Codec } from './codec.ts';
import { leaderDirectives, leaderReport, leaderRequests } from './leader-lease.ts';
import { memberReport } from './member-lease.ts';
import { claimRecords, statefulSetRecords } from './operator-records.ts';

// The previous release reads and writes these texts, so an existing row must not change.

type Format<T> = readonly [key: string, value: T, text: string];

function hasFormats<T>(
  name: string,
  codec: Codec<T>,
  formats: { readonly [Name in keyof T]: Format<NoInfer<T[Name]>> },
): void {
  it.each(Object.keys(formats) as (keyof T & string)[])(`${name}.%s`, (field) => {
    const [key, value, text] = formats[field];
    const annotations = { [`sluice.dev/${key}`]: text };
    expect(codec.write({ [field]: value } as Partial<T>)).toEqual(annotations);
    expect(codec.decode(annotations)).toEqual({ [field]: value });
  });
}

const TIME = '2026-03-04T05:06:07.089Z';
const timeMs = Date.parse(TIME);
const position = { uid: 'u', sequence: 7, time: TIME };
const POSITION = `{"uid":"u","sequence":7,"time":"${TIME}"}`;

describe('the released format of', () => {
  hasFormats('leaderReport', leaderReport, {
    sequence: ['sequence', 42n, '00000000000000000042'],
    epoch: ['epoch', 3n, '00000000000000000003'],
    version: ['version', '1.0.0', '1.0.0'],
    activeAtMs: ['active-at', timeMs, TIME],
    publishState: ['publish-state', 'ok', 'ok'],
    publishMessage: ['publish-sentence', 'No broker.', 'No broker.'],
    publishRisk: ['publish-risk', 'One replica.', 'One replica.'],
    tradesWaiting: ['trades-waiting', 0n, '00000000000000000000'],
    eventsAcknowledged: ['events-acknowledged', 41n, '41'],
    isVolumeFull: ['volume-full', true, 'true'],
    volumeBytes: ['volume-bytes', 2 ** 40, '1099511627776'],
    diskUsed: ['disk-used', 100, '100'],
    first: ['first-member', 'spot-0.a', 'spot-0.a'],
    logId: ['log-id', 'b.a.2.90', 'b.a.2.90'],
    members: ['quorum', ['spot-0', 'spot-1'], 'spot-0,spot-1'],
    caughtUp: ['caught-up', ['spot-1', 'spot-2'], 'spot-1,spot-2'],
    connected: ['connected', ['spot-1', 'spot-2'], 'spot-1,spot-2'],
    voters: ['voters', ['spot-0'], 'spot-0'],
    voterIds: ['voter-ids', { timeline: 2, ids: ['spot-0.a', 'spot-1.b'] }, '2:spot-0.a,spot-1.b'],
    timeline: ['timeline', 2, '2'],
    leaseUid: ['lease-uid', 'u', 'u'],
    found: ['data-found', { pod: 'spot-0', sequence: 0n }, 'spot-0/0'],
    fencedLocation: ['fenced', 's3://books/ns', 's3://books/ns'],
    standby: [
      'standby',
      { recoveryId: 'r', position, problem: { code: 'C', message: 'M' } },
      `{"recoveryId":"r","position":${POSITION},"problem":{"code":"C","message":"M"}}`,
    ],
  });
  hasFormats('leaderDirectives', leaderDirectives, {
    wanted: ['members', 3, '3'],
    backupLease: ['backup', 'spot-backup', 'spot-backup'],
    backupLocation: ['backup-location', '[null,"s3://b/p",null]', '[null,"s3://b/p",null]'],
    isRecovered: ['recovered', true, 'true'],
    recoveredBy: ['recovered-by', 'u', 'u'],
    bootstrappedFrom: ['bootstrapped-from', 'u', 'u'],
    isBackupRemoved: ['backup-removed', true, 'true'],
    mayPromoteUnconfirmed: ['may-promote-unconfirmed', true, 'true'],
    suspects: ['suspect-members', ['spot-1', 'spot-2'], 'spot-1,spot-2'],
    expectedSequence: ['expected-sequence', 42n, '42'],
    acceptedTimeline: ['accepted-timeline', 2, '2'],
    survivor: ['recover-from', 'spot-1.b', 'spot-1.b'],
    isRestored: ['restored', true, 'true'],
    confirmedRestore: ['confirmed-restore', 'u', 'u'],
    history: ['backup-history', 'u-2', 'u-2'],
    promote: ['promote', 'u', 'u'],
    pause: ['pause', 't', 't'],
    shape: [
      'data-shape',
      { symbols: [{ name: 'A', tickSize: '1', lotSize: '2' }] },
      '{"symbols":[{"name":"A","tickSize":"1","lotSize":"2"}]}',
    ],
    fenceTimeoutSeconds: ['fence-timeout', 60, '60'],
    isFenceTimeoutOff: ['fence-timeout-off', true, 'true'],
    isPromotionForced: ['promotion-forced', true, 'true'],
    removedFence: ['removed-fence', '1a2b3c4d', '1a2b3c4d'],
  });
  hasFormats('statefulSetRecords', statefulSetRecords, {
    lifecycle: ['lifecycle', { uid: 'u', timeline: 2 }, '{"uid":"u","timeline":2}'],
  });
  hasFormats('claimRecords', claimRecords, {
    awaitedHistory: ['awaited-history', 'ns/spot/u', 'ns/spot/u'],
    isResized: ['resized', true, 'true'],
    restoredFrom: ['restored-from', '{}', '{}'],
    recoveredBy: ['recovered-by', 'u', 'u'],
  });
  hasFormats('leaderRequests', leaderRequests, { switchover: ['switchover', '', ''] });
  hasFormats('memberReport', memberReport, {
    pin: ['pin', 'p', 'p'],
    id: ['member', 'spot-0.a', 'spot-0.a'],
    hasLog: ['has-log', false, 'false'],
    logId: ['log-id', 'a', 'a'],
    hasForeignLog: ['foreign-log', true, 'true'],
    follows: ['follows', true, 'true'],
    logPosition: ['log-position', { term: 2, index: 90 }, '2/90'],
    knownVoters: ['known-voters', ['spot-0.a', 'spot-1.b'], 'spot-0.a,spot-1.b'],
    region: ['region', 'eu', 'eu'],
    diskUsed: ['disk-used', 0, '0'],
    fsyncMs: ['fsync-ms', 4, '4'],
    fingerprints: ['fingerprints', '512:0f3c', '512:0f3c'],
    divergedAt: ['diverged-at', '512', '512'],
    sequence: ['sequence', 2n ** 64n - 1n, '18446744073709551615'],
    version: ['version', '1.0.0', '1.0.0'],
    lineage: ['lineage', ['ns/spot/u', 'ns/spot/v'], 'ns/spot/u,ns/spot/v'],
    fencedLocation: ['fenced', 'ns/spot/a in s3://b', 'ns/spot/a in s3://b'],
    hasOwnData: ['has-own-data', true, 'true'],
    knowsStandby: ['knows-standby', false, 'false'],
    checkRequest: ['fence-check-request', 'n', 'n'],
    fenceTimeoutSeconds: ['enforced-fence-timeout', 60, '60'],
    renewalRequest: ['fence-renewal-request', 'n', 'n'],
    paused: ['paused', { id: 't', sequence: 42n }, 't/42'],
  });
  hasFormats('backupReport', backupReport, {
    pin: ['pin', 'p', 'p'],
    state: ['backup-state', 'SLUICE_BACKUP_GAP', 'SLUICE_BACKUP_GAP'],
    message: ['backup-sentence', '', ''],
    uid: ['backup-uid', 'u', 'u'],
    sequence: ['backup-sequence', 42, '42'],
    backedUpAtMs: ['backed-up-at', timeMs, TIME],
    keyId: ['backup-key-id', 'k', 'k'],
    restoredAtMs: ['restored-at', timeMs, TIME],
    restoreMs: ['restore-ms', 12, '12'],
    verifyState: ['backup-verify-state', 'ok', 'ok'],
    verifyMessage: ['backup-verify-message', '', ''],
    range: [
      'backup-range',
      { fromSequence: 1, fromTime: TIME, toSequence: 7, toTime: TIME, gaps: 0 },
      `{"fromSequence":1,"fromTime":"${TIME}","toSequence":7,"toTime":"${TIME}","gaps":0}`,
    ],
    snapshots: [
      'backup-snapshots',
      [{ name: 's', sequence: 7, takenAt: TIME, bytes: 9, verified: true, requests: [] }],
      `[{"name":"s","sequence":7,"takenAt":"${TIME}","bytes":9,"verified":true,"requests":[]}]`,
    ],
    isFenced: ['fence-present', false, 'false'],
    fenceLocation: ['fence-location', 's3://books/ns', 's3://books/ns'],
    fenceCheck: [
      'fence-check',
      { folders: ['ns/spot/u'], unfenced: [], hasStandby: true, requests: ['n'] },
      '{"folders":["ns/spot/u"],"unfenced":[],"hasStandby":true,"requests":["n"]}',
    ],
    failedRequests: ['fence-check-failed', ['a', 'b'], 'a,b'],
    conflict: [
      'ownership-conflict',
      { type: 'EarlierHistory', folder: 'ns/spot/u', lastTime: TIME },
      `{"type":"EarlierHistory","folder":"ns/spot/u","lastTime":"${TIME}"}`,
    ],
    damagedObjects: ['backup-damaged-objects', ['log-1-2'], '["log-1-2"]'],
    missingKeys: ['backup-missing-keys', ['ab12'], '["ab12"]'],
    missingSnapshots: ['backup-missing-snapshots', [], '[]'],
    lostAtMs: ['backup-lost-at', timeMs, TIME],
    restoreChecked: [
      'restore-checked',
      { id: 't', restored: position, isFinal: true },
      `{"id":"t","restored":${POSITION},"isFinal":true}`,
    ],
  });
  hasFormats('backupDirectives', backupDirectives, {
    keptSnapshots: ['kept-snapshots', ['snapshot-9'], '["snapshot-9"]'],
    requests: ['backup-requests', ['a', 'b'], 'a,b'],
    mayUndo: ['may-undo-promotion', true, 'true'],
    ignoredHistory: ['ignored-history', 'u', 'u'],
    removedFence: ['removed-fence', '1a2b3c4d', '1a2b3c4d'],
    survivorSequence: ['survivor-sequence', 42n, '42'],
    promotedFrom: ['promoted-from', { folder: 'a/b/u', sequence: 7 }, '{"folder":"a/b/u","sequence":7}'],
    formerTarget: ['former-backup-target', 's3://b/p', 's3://b/p'],
    close: ['close-history', 'u', 'u'],
    restoreCheck: [
      'restore-check',
      { id: 't', folder: 'ns/spot/u', toSequence: '7' },
      '{"id":"t","folder":"ns/spot/u","toSequence":"7"}',
    ],
  });
  hasFormats('bookRequests', bookRequests, {
    hibernate: ['hibernate', true, 'true'],
    wakeAtMs: ['wake', timeMs - 89, '2026-03-04T05:06:07Z'],
    promote: ['promote', 'u', 'u'],
    demote: ['demote', 'u', 'u'],
    restore: ['restore', { replaces: 'u', toSequence: '7' }, '{"replaces":"u","toSequence":"7"}'],
    acceptDataLoss: ['accept-data-loss', '1-42', '1-42'],
    confirmRestore: ['confirm-restore', '1-42-u', '1-42-u'],
    promoteUnconfirmed: ['promote-unconfirmed', 'u', 'u'],
    earlierHistory: ['earlier-history', { action: 'restore', uid: 'u' }, 'restore/u'],
    removeFence: ['remove-fence', '1a2b3c4d', '1a2b3c4d'],
    abandonStandby: ['abandon-standby', '1a2b3c4d', '1a2b3c4d'],
  });
  hasFormats('podRequests', podRequests, { reclone: ['reclone', true, ''] });
});

it('a member writes the empty string for a value that it does not have', () => {
  const unset = Object.fromEntries(Object.keys(memberReport.fields).map((name) => [name, undefined]));
  expect(memberReport.write(unset)).toEqual({
    'sluice.dev/log-id': '',
    'sluice.dev/foreign-log': '',
    'sluice.dev/log-position': '',
    'sluice.dev/known-voters': '',
    'sluice.dev/fenced': '',
    'sluice.dev/region': '',
    'sluice.dev/fsync-ms': '',
    'sluice.dev/enforced-fence-timeout': '',
    'sluice.dev/fence-renewal-request': '',
    'sluice.dev/diverged-at': '',
    'sluice.dev/lineage': '',
    'sluice.dev/fence-check-request': '',
    'sluice.dev/paused': '',
    'sluice.dev/has-own-data': '',
    'sluice.dev/knows-standby': '',
  });
});

it('a malformed value never lifts a stop', () => {
  expect(backupReport.decode({ 'sluice.dev/fence-present': 'no' }).isFenced).toBe(true);
  expect(memberReport.decode({ 'sluice.dev/fence-check-request': '?' }).checkRequest).toBe('?');
  expect(leaderDirectives.decode({ 'sluice.dev/recover-from': '' }).survivor).toBe('');
  expect(leaderReport.decode({ 'sluice.dev/first-member': '' }).first).toBe('');
});

it('a restore check outside the backup histories is malformed', () => {
  const annotations = { 'sluice.dev/restore-check': '{"id":"t","folder":"../other"}' };
  expect(backupDirectives.decode(annotations).restoreCheck).toBeUndefined();
});
