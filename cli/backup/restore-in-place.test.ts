import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { backup, bookWith } from '../../operator/controllers/order-book/testing/plans.ts';
import type { Session } from '../plugin/session.ts';
import { restoreInPlace } from './restore-in-place.ts';

const times = { firstTime: '2026-01-01T10:00:00Z', lastTime: '2026-01-01T11:00:00Z' };
const range = { ...times, uid: 'uid-spot', firstSequence: '5', lastSequence: '40', gaps: 0 };
const condition = (type: string, reason: string, status = 'False') => ({
  type,
  status,
  reason,
  message: `${reason}.`,
  observedGeneration: 1,
});
const promotedEarly = (reason: string) => [condition('Ready', reason), condition('Transitioning', 'PromotedEarly')];

/** Restores to command 44, which is accepted but not yet in the reported range. */
async function run(conditions: object[], annotations = {}) {
  const clock = new VirtualClock();
  const base = bookWith({ backup });
  const book = (status: object) => ({ ...base, metadata: { ...base.metadata, annotations }, status });
  const before = book({ backup: range, sequence: '44', conditions });
  const states = [
    before,
    book({ timeline: 2, conditions: [condition('Ready', 'CheckingFence')] }),
    book({ timeline: 2, conditions: [condition('Ready', 'LeaderServes', 'True')] }),
  ];
  const patches: object[] = [];
  const lines: string[] = [];
  const client = {
    get: async () => states[Math.min(2, Math.floor(clock.monotonic() / 20_000))],
    mergePatch: async (_: unknown, __: unknown, patch: typeof before) => patches.push(patch.metadata.annotations),
  };
  const print = (line: string) => lines.push(line);
  const { signal } = new AbortController();
  const session = { client, clock, signal, namespace: 'ns', print, progress: print } as unknown as Session;
  const result = restoreInPlace(session, before, { toSequence: '44' }, { force: true, timeout: 300 }).catch(
    (error: Error) => error.message,
  );
  await clock.advance(60_000);
  return { error: await result, patches, output: lines.join('\n') };
}

test('a restore may target a command that the status of the backups lacks, and reports progress to its end', async () => {
  const { error, output } = await run([condition('Ready', 'FenceMissing')]);
  expect(error).toBeUndefined();
  expect(output).toContain('CheckingFence.');
});

test('a restore that a demotion would delay leaves no request', async () => {
  expect(await run(promotedEarly('Fenced'), { 'sluice.dev/demote': 'uid-spot' })).toMatchObject({
    error: expect.stringContaining('Remove the annotation sluice.dev/demote'),
    patches: [],
  });
});

test('the undo of a promotion withdraws a demotion that came too late', async () => {
  const { error, patches } = await run(promotedEarly('FenceMissing'), { 'sluice.dev/demote': 'uid-spot' });
  expect(error).toBeUndefined();
  expect(patches[0]).toEqual({ 'sluice.dev/restore': expect.stringContaining('"44"'), 'sluice.dev/demote': null });
});
