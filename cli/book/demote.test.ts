import { OrderBook } from '@sluice/api';
import { backupReport } from '@sluice/contract';
import { VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { backup, bookWith, leaseWith } from '../../operator/controllers/order-book/testing/plans.ts';
import type { Session } from '../plugin/session.ts';
import { demote } from './demote.ts';

/** Runs the command on a book whose backup pod reports a standby from `foundAtMs` on. */
async function run(foundAtMs: number, dryRun = false) {
  const clock = new VirtualClock();
  const lines: string[] = [];
  const requestedAtMs: number[] = [];
  const book = () => ({
    ...bookWith({ backup }),
    status: requestedAtMs.length === 0 ? {} : { transition: { type: 'Demotion', phase: 'Demoted' } },
  });
  const lease = () => {
    const writer = { isFollowed: clock.monotonic() >= foundAtMs, isSuperseded: false };
    const fenceCheck = { folders: [], unfenced: [], requests: [], hasStandby: writer.isFollowed, writer };
    return leaseWith(backupReport.write({ fenceCheck }));
  };
  const client = {
    get: async (resource: unknown) => (resource === OrderBook ? book() : lease()),
    mergePatch: async () => requestedAtMs.push(clock.monotonic()),
  };
  const print = (line: string) => lines.push(line);
  const { signal } = new AbortController();
  const session = { client, clock, signal, namespace: 'ns', print, progress: print } as unknown as Session;
  const result = demote(session, 'spot', { timeout: 300, dryRun }).catch((error: Error) => error.message);
  await clock.advance(60_000);
  return { error: await result, output: lines.join('\n'), requestedAtMs };
}

test('Demote a book that no standby follows: nothing is requested, and the dry run shows the check', async () => {
  expect(await run(Number.POSITIVE_INFINITY)).toMatchObject({
    error: expect.stringContaining('has found no standby'),
    requestedAtMs: [],
  });
  expect((await run(Number.POSITIVE_INFINITY, true)).output).toContain('FAILED  A standby follows the backups');
});

test('a healthy standby that the backup pod has yet to find causes no warning', async () => {
  expect(await run(20_000)).toMatchObject({ error: undefined, requestedAtMs: [20_000] });
});
