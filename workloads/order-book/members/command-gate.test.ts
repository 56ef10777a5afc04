import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createLogger } from '@sluice/runtime/telemetry';
import { expect, onTestFinished, test } from 'vitest';
import { CommandGate, type GateView } from './command-gate.ts';
import { textsIn } from './volume-file.ts';

const check = { folders: ['ns/spot/old'], unfenced: [], hasStandby: false, requests: [] };
const view: GateView = {
  ownerUid: 'old',
  hasBackups: true,
  check,
  isPeerWaiting: false,
  isPeerCleared: false,
  fence: undefined,
  pause: undefined,
};

/** Returns a function that starts a process on a volume whose previous process last saw `last`. */
async function volumeAfter(last: Partial<GateView> = {}) {
  const folder = mkdtempSync(join(tmpdir(), 'sluice-gate-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const start = () => new CommandGate(textsIn(folder), createLogger('test', 'silent'), 'nonce');
  await start().observe({ ...view, ...last });
  return start;
}

test.for<[string, Partial<GateView>, string | undefined]>([
  ['no fence', { check: { ...check, requests: ['nonce'] } }, undefined],
  [
    'a fence',
    { fence: { isPresent: true, location: 's3://books/old', unfenced: [] }, check: { ...check, requests: ['nonce'] } },
    'SLUICE_FENCED',
  ],
  ['only a check from before its start', {}, 'SLUICE_STOPPING'],
  ['that backups were disabled', { hasBackups: false }, undefined],
])('data that returns under a new UID waits for a check, and finds %s', async ([, found, code]) => {
  const gate = (await volumeAfter())();
  expect(gate.rejection()?.code).toBe('SLUICE_STOPPING');
  await gate.observe({ ...view, ownerUid: 'new' });
  expect(gate.report(0)).toMatchObject({ lineage: ['ns/spot/old'], checkRequest: 'nonce' });
  await gate.observe({ ...view, ownerUid: 'new', ...found });
  expect(gate.rejection()?.code).toBe(code);
});

test.for([false, true])('a restart needs a check only if the data has a standby: %s', async (hasStandby) => {
  const start = await volumeAfter({ check: { ...check, hasStandby } });
  const [online, cutOff] = [start(), start()];
  await online.observe(view);
  cutOff.lineage.observeOutage();
  expect([online, cutOff].map((gate) => gate.rejection() !== undefined)).toEqual([hasStandby, hasStandby]);
});

test('a pause survives a restart, and is confirmed only when no command is in flight', async () => {
  const gate = (await volumeAfter({ pause: 'id' }))();
  const sequencer = { pending: 1 };
  gate.attach(sequencer);
  gate.lineage.observeOutage();
  expect(gate.rejection()?.message).toContain('stopping for a restore or a switchover');
  expect(gate.report(7).paused).toBeUndefined();
  sequencer.pending = 0;
  expect(gate.report(8).paused).toEqual({ id: 'id', sequence: 8n });
  await gate.observe(view);
  expect(gate.rejection()).toBeUndefined();
});
