import type { CodedError } from '@sluice/kit';
import { systemClock } from '@sluice/runtime/clock';
import { createLogger, type Logger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { u64 } from './protocol.ts';
import { ReplicatedLog } from './replicated-log.ts';
import { Notebook } from './testing/notebook.ts';
import { ScriptedLog } from './testing/scripted-log.ts';
import { until } from './testing/until.ts';

// These tests check the responses that the order book receives in states that real processes pass through within a
// millisecond. The test plays the Raft sidecar at the other end of the socket.

let server: ScriptedLog;
let notebook: Notebook;
let log: ReplicatedLog;
let logger: Logger;
/** The outcome of each batch, in the order in which the outcomes were reported. */
let fates: string[];

beforeEach(async () => {
  server = await ScriptedLog.start();
  connect();
});
afterEach(async () => {
  await log.close();
  await server.close();
});

function connect(clock = systemClock): void {
  notebook = new Notebook();
  fates = [];
  logger = createLogger('book', 'silent');
  log = new ReplicatedLog({ clock, log: logger, path: server.path, replica: notebook });
}

async function lead(connection = 1): Promise<void> {
  await server.welcome(connection);
  server.lead(5);
  await until('the book leads', () => notebook.isLeading);
}

/** Proposes a batch, and resolves when the sidecar has received it. */
async function propose(text: string): Promise<void> {
  const before = server.proposed.length;
  const committed = (): void => {
    notebook.texts.push(text);
    fates.push(`${text} counts`);
  };
  const rejected = ({ code }: CodedError): void => void fates.push(`${text}: ${code}`);
  log.propose({ count: 1, payload: Buffer.from(text), committed, rejected });
  await until('the log has the batch', () => server.proposed.length > before);
}

const told = (count: number): Promise<boolean> => until(`${count} fates`, () => fates.length === count);

const frame = (epoch: number, firstSequence: number, text: string) => {
  return { epoch, firstSequence, count: 1, payload: Buffer.from(text) };
};

test('a batch is acknowledged only after it is committed', async () => {
  await lead();
  await propose('a');
  await propose('b');
  expect(fates).toEqual([]);
  server.commitOwn(6, 1);
  await told(1);
  expect(fates).toEqual(['a counts']);
});

test('the in-flight batches of a deposed leader are either committed or never applied', async () => {
  await lead();
  await propose('a');
  await propose('b');
  server.commitOwn(6, 1);
  server.follow(7);
  // The next leader did not receive batch `b` in time. The batch is committed after the new epoch starts, so no member
  // applies it.
  server.commitOwn(8, 2);
  server.commit(9, frame(7, 2, 'c'));
  server.commit(10, frame(5, 3, 'of an earlier epoch'));
  server.commit(11, frame(7, 4, 'behind one that is missing'));
  server.commit(12, frame(7, 3, 'd'));
  await until('the replica has the last batch', () => log.lastSequence >= 3);
  expect(fates).toEqual(['a counts', 'b: SLUICE_NOT_LEADER']);
  expect(notebook.texts).toEqual(['a', 'c', 'd']);
});

test('a batch with an unknown outcome is not reported as failed', async () => {
  await lead();
  await propose('a');
  const read = log.barrier().catch(({ code }: CodedError) => code);
  await until('the log has the barrier', () => server.proposed.length === 2);
  server.hangUp();
  await told(1);
  expect(fates).toEqual(['a: SLUICE_OUTCOME_UNKNOWN']);
  // A read has no side effects, so it can be retried on any member.
  expect(await read).toBe('SLUICE_NOT_LEADER');
  await server.welcome(2);
  server.commit(6, frame(5, 1, 'a'));
  await until('the replica has it', () => notebook.texts.length === 1);
});

test('callers time out when the Raft sidecar hangs or has no quorum', async () => {
  await server.welcome(1);
  await log.close();
  const clock = new VirtualClock();
  connect(clock);
  await lead(2);
  await propose('a');
  await clock.advance(4_000);
  expect(fates).toEqual([]);
  await clock.advance(2_000);
  await told(1);
  expect(fates).toEqual(['a: SLUICE_OUTCOME_UNKNOWN']);
  expect(notebook.isLeading).toBe(false);
});

test('every pending batch is settled when a snapshot replaces log entries', async () => {
  await lead();
  await propose('a');
  const snapshot = Buffer.concat([u64(7), u64(1), Buffer.from('["a"]')]);
  server.restore(9, snapshot);
  await told(1);
  expect(fates).toEqual(['a: SLUICE_OUTCOME_UNKNOWN']);
  await server.welcome(2);
  server.restore(9, snapshot);
  server.commit(10, frame(7, 2, 'b'));
  await expect.poll(() => notebook.texts).toEqual(['a', 'b']);
});

test('the old state is discarded when the member returns with a new volume', async () => {
  await server.welcome(1);
  server.follow(1);
  server.commit(2, frame(1, 1, 'of the old log'));
  await until('the replica has it', () => notebook.texts.length === 1);
  server.hangUp();
  await server.welcome(2, 'book-0.2');
  await server.welcome(3, 'book-0.2');
  expect(notebook.texts).toEqual([]);
  server.follow(1);
  server.commit(2, frame(1, 1, 'of the new one'));
  await until('the replica has it', () => notebook.texts.length === 1);
});

test('an elected member leads only after it has applied all earlier commits', async () => {
  await server.welcome(1);
  server.elect();
  server.commit(4, frame(0, 1, 'of an earlier epoch'));
  await until('the replica has it', () => notebook.texts.length === 1);
  expect(notebook.isLeading).toBe(false);
  server.lead(5);
  await until('the book leads', () => notebook.isLeading);
});

test('a member stops and reports the failure when a batch is only partly applied', async () => {
  await server.welcome(1);
  server.follow(1);
  server.commit(2, frame(1, 1, 'unreadable'));
  server.commit(3, frame(1, 2, 'behind it'));
  await expect.poll(() => log.failure).toMatchObject({ code: 'SLUICE_REPLICA_FAILED' });
  expect(notebook.texts).toEqual([]);
});

test('a state that is serving clients is not replaced by a snapshot, and the reason is logged', async () => {
  const warn = vi.spyOn(logger, 'warn');
  await server.welcome(1);
  server.follow(1);
  server.commit(2, frame(1, 1, 'seen'));
  await until('the replica has it', () => notebook.texts.length === 1);
  notebook.isOpen = true;
  server.restore(9, Buffer.concat([u64(7), u64(1), Buffer.from('["other"]')]));
  await expect.poll(() => log.failure).toBeDefined();
  expect(notebook.texts).toEqual(['seen']);
  expect(warn).toHaveBeenCalledExactlyOnceWith({ entry: 2 }, expect.stringContaining('must restart'));
});

test('progress within a long command reaches the sidecar while no timer can fire', async () => {
  await lead();
  await log.close();
  let nowMs = 1_000;
  connect({ ...systemClock, monotonic: () => nowMs, setTimer: () => () => undefined });
  await lead(2);
  const before = server.frames;
  for (; nowMs < 3_000; nowMs += 10) log.reportProgress();
  await until('the sidecar has a ping for every 500 ms', () => server.frames >= before + 3);
});
