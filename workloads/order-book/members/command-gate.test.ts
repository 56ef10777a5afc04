import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { FenceCheck } from '@sluice/contract';
import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished, test } from 'vitest';
import { CommandGate, type GateView } from './command-gate.ts';
import { textsIn } from './volume-file.ts';

const check = { folders: ['ns/spot/old'], unfenced: [], hasStandby: false, requests: [] };
const view: GateView = {
  ownerUid: 'old',
  hasBackups: true,
  mayHaveHistory: true,
  check,
  failedRequests: [],
  isPeerCleared: false,
  fence: undefined,
  fenceTimeoutSeconds: undefined,
  pause: undefined,
};

/** Returns the backup pod's response to the gate's current request. */
function checked(gate: CommandGate, more: Partial<FenceCheck> = {}) {
  return { check: { ...check, requests: [gate.report(0).checkRequest ?? ''], ...more } };
}

/** Returns a function that starts a process on a volume whose previous process passed a check, and then saw `last`. */
async function volumeAfter(last: Partial<GateView> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-gate-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const clock = new VirtualClock();
  function start(sequencer = { pending: 0 }) {
    const gate = new CommandGate({ open: textsIn(folder), clock, log: createLogger('test', 'silent') });
    gate.attach(sequencer, { sequence: 1 });
    return gate;
  }
  const first = start();
  await first.observe({ ...view, ...checked(first) });
  await first.observe({ ...view, ...last });
  return { start, clock };
}

const fence = 's3://books/old';

test.for<[string, (gate: CommandGate) => Partial<GateView>, string | undefined]>([
  ['no fence', checked, undefined],
  ['a fence', (gate) => ({ fence, ...checked(gate) }), 'SLUICE_FENCED'],
  ['only a check from before its start', () => ({}), 'SLUICE_STOPPING'],
  ['a running member with clearance', () => ({ isPeerCleared: true }), undefined],
  ['that backups were disabled', () => ({ hasBackups: false }), undefined],
])('a cold start waits for a check, and finds %s', async ([, found, code]) => {
  const gate = (await volumeAfter()).start();
  await gate.observe(view);
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
  expect(gate.report(0).lineage).toEqual(['ns/spot/old']);
  await gate.observe({ ...view, ...found(gate) });
  expect(gate.rejection()?.code).toBe(code);
});

test('a volume from before the first backup waits for a check when it returns under a new UID', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-gate-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const options = { open: textsIn(folder), clock: new VirtualClock(), log: createLogger('test', 'silent') };
  const rejections: unknown[] = [];
  for (const ownerUid of ['old', 'new']) {
    const gate = new CommandGate(options);
    gate.attach({ pending: 0 }, { sequence: 1 });
    await gate.observe({ ...view, ownerUid, check: undefined, mayHaveHistory: false });
    rejections.push(gate.rejection()?.code);
  }
  expect(rejections).toEqual([undefined, 'SLUICE_STOPPING']);
});

test('a response that arrives late grants nothing', async () => {
  const { start, clock } = await volumeAfter({ check: { ...check, hasStandby: true } });
  const gate = start();
  const response = checked(gate);
  await clock.advance(31_000);
  await gate.observe({ ...view, ...response });
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
});

test.for<[string, Partial<GateView>, Partial<GateView>, boolean]>([
  ['never had a standby', {}, {}, true],
  ['has a standby', { check: { ...check, hasStandby: true } }, {}, false],
  ['returns under a new UID', {}, { ownerUid: 'new' }, false],
])('if the check is impossible, data that %s starts: %s', async ([, last, now, starts]) => {
  const { start, clock } = await volumeAfter(last);
  const gates = { noTarget: start(), noApiServer: start(), noBackupPod: start() };
  await gates.noTarget.observe({ ...view, ...now, failedRequests: checked(gates.noTarget).check.requests });
  await gates.noApiServer.observe({ ...view, ...now });
  gates.noApiServer.observeOutage();
  gates.noBackupPod.report(0);
  await clock.advance(60_000);
  await gates.noBackupPod.observe({ ...view, ...now });
  expect(Object.values(gates).map((gate) => gate.rejection() === undefined)).toEqual([starts, starts, starts]);
});

test('a pause survives a restart, is confirmed only when no command is in flight, and ends with a check', async () => {
  const sequencer = { pending: 1 };
  const gate = (await volumeAfter({ pause: 'id' })).start(sequencer);
  gate.observeOutage();
  expect(gate.rejection()?.message).toContain('stopping for a restore or a switchover');
  expect(gate.report(7).paused).toBeUndefined();
  sequencer.pending = 0;
  expect(gate.report(8).paused).toEqual({ id: 'id', sequence: 8n });
  await gate.observe(view);
  expect(gate.rejection()?.message).toContain('checking that no standby');
  const opened = gate.opened();
  await gate.observe({ ...view, ...checked(gate) });
  await opened;
  expect(gate.rejection()).toBeUndefined();
});

test('with a fence timeout, clearance lasts from the request until the timeout, also after a restart', async () => {
  const strict = { ...view, check: { ...check, hasStandby: true }, fenceTimeoutSeconds: 600 };
  const { start, clock } = await volumeAfter(strict);
  const gate = start();
  gate.observeOutage();
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
  // The backup target still records an earlier, shorter timeout.
  const response = checked(gate, {
    hasStandby: true,
    writer: { timeoutSeconds: 60, isFollowed: true, isSuperseded: false },
  });
  await clock.advance(20_000);
  await gate.observe({ ...strict, ...response });
  await clock.advance(39_000);
  expect(gate.rejection()).toBeUndefined();
  await clock.advance(1_000);
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
});

test('a renewal counts from the start of its connection, and clears no member that has not been checked', async () => {
  const { start, clock } = await volumeAfter({ check: { ...check, hasStandby: true } });
  const gate = start();
  gate.awaitRenewal()(60);
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
  await gate.observe({ ...view, ...checked(gate, { hasStandby: true }) });
  await clock.advance(10_000);
  const renew = gate.awaitRenewal();
  await clock.advance(59_000);
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
  renew(60);
  expect(gate.rejection()).toBeUndefined();
  await clock.advance(1_000);
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
});

test('an empty book serves nothing until it is admitted, even if the check fails or the API server is down', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-gate-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const gate = new CommandGate({
    open: textsIn(folder),
    clock: new VirtualClock(),
    log: createLogger('test', 'silent'),
  });
  gate.attach({ pending: 0 }, { sequence: 0 });
  const first = { ...view, check: undefined, mayHaveHistory: false };
  await gate.observe({ ...first, failedRequests: checked(gate).check.requests });
  gate.observeOutage();
  expect([gate.rejection()?.message, gate.readRejection()?.code]).toEqual([
    expect.stringContaining('earlier backups of its name'),
    'SLUICE_STOPPING',
  ]);
  await gate.observe({ ...first, ...checked(gate) });
  expect([gate.rejection(), gate.readRejection()]).toEqual([undefined, undefined]);
});

test('a running member stops while the target has lost the history that a standby followed', async () => {
  const gate = (await volumeAfter({ check: { ...check, hasStandby: true } })).start();
  await gate.observe({ ...view, ...checked(gate, { hasStandby: true }) });
  expect(gate.rejection()).toBeUndefined();
  await gate.observe({ ...view, isPeerCleared: true, hasConflict: true });
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
  await gate.observe({ ...view, ...checked(gate) });
  expect(gate.rejection()).toBeUndefined();
});

test('a time without backups before the member has its data does not admit it', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-gate-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const gate = new CommandGate({
    open: textsIn(folder),
    clock: new VirtualClock(),
    log: createLogger('test', 'silent'),
  });
  const first = { ...view, check: undefined, mayHaveHistory: false };
  await gate.observe({ ...first, hasBackups: false });
  await gate.observe(first);
  gate.attach({ pending: 0 }, { sequence: 0 });
  expect([gate.rejection()?.code, gate.report(0).hasOwnData]).toEqual(['SLUICE_STOPPING', false]);
});
