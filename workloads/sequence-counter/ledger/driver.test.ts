import { createLogger } from '@sluice/runtime/telemetry';
import { VirtualClock } from '@sluice/runtime/testing';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import { Allocator } from '../core/allocator.ts';
import { emptyRecord } from '../core/record.ts';
import { Driver } from './driver.ts';
import { type Ledger, LedgerConflict } from './ledger.ts';

const counters = [{ name: 'default', start: 1n, step: 1n }];

/** A ledger in memory with compare-and-swap. */
class MemoryLedger implements Ledger {
  record = emptyRecord(counters, 2_000);
  version = 1;
  /** Failures to inject into the next writes. */
  failures: ('silence' | 'lost answer' | 'conflict')[] = [];
  closed = false;

  async read() {
    return { record: this.record, version: String(this.version), id: 'u' };
  }
  async readFloor() {
    return undefined;
  }
  async write(record: typeof this.record, over: { version: string }): Promise<string> {
    const failure = this.failures.shift();
    if (failure === 'silence') return new Promise(() => undefined);
    if (failure === 'conflict' || over.version !== String(this.version)) throw new LedgerConflict('changed');
    this.record = record;
    this.version += 1;
    if (failure === 'lost answer') throw new Error('connection reset');
    return String(this.version);
  }
  async close(): Promise<void> {
    this.closed = true;
  }
}

describe('the driver', () => {
  let clock: VirtualClock;
  let ledger: MemoryLedger;
  let driver: Driver;
  const calls: string[] = [];
  const blocks: [string, bigint, number][] = [];

  beforeEach(() => {
    clock = new VirtualClock();
    ledger = new MemoryLedger();
    calls.length = 0;
    blocks.length = 0;
    let nonce = 0;
    const allocator = new Allocator({
      ordering: 'Strict',
      identity: { pod: 'c-0', podUid: 'u', processNonce: 'a' },
      counters,
      leaseMs: 2_000,
      pool: { horizonSeconds: 60, smallestBlock: 10, largestBlock: 100 },
      newNonce: () => {
        nonce += 1;
        return String(nonce);
      },
      onBlock: (counter, { first, count }) => blocks.push([counter, first, count]),
    });
    driver = new Driver({
      clock,
      log: createLogger('test', 'silent'),
      allocator,
      ledger,
      timeoutMs: 600,
      onChange: () => undefined,
      onCall: (operation, outcome) => calls.push(`${operation} ${outcome}`),
    });
  });

  /** Advances the clock until a number can be taken. */
  async function takeOne(): Promise<bigint | undefined> {
    let value: bigint | undefined;
    await vi.waitFor(
      () => {
        clock.advance(20);
        const taken = driver.take('default', 1);
        if (taken.kind !== 'taken') throw new Error(taken.kind);
        value = taken.ranges[0]?.first;
      },
      { timeout: 5_000, interval: 5 },
    );
    return value;
  }

  it('acquires the ledger and issues its first number', async () => {
    driver.advance();
    expect(await takeOne()).toBe(1n);
    expect(calls).toEqual(['read done', 'write done']);
  });

  /** Delays `readFloor` by `ms`, to simulate several calls that each finish within the timeout. */
  function slowFloor(ms: number): void {
    ledger.readFloor = () => new Promise((resolve) => clock.setTimer(ms, () => resolve(undefined)));
  }

  it('takes over while the store is slow', async () => {
    slowFloor(1_500);
    driver.advance();
    await clock.advance(1_500);
    expect(driver.take('default', 1).kind).toBe('taken');
  });

  it('takes over exactly when the lease of an unresponsive holder expires', async () => {
    ledger.record = { ...ledger.record, holder: 'c-1/v/b', epoch: 1n };
    driver.advance();
    slowFloor(300);
    await clock.advance(1_999);
    expect(driver.take('default', 1).kind).toBe('elsewhere');
    await clock.advance(2);
    expect(driver.take('default', 1).kind).toBe('taken');
  });

  it('times out a write to an unresponsive store and does not use its numbers', async () => {
    ledger.failures = ['silence'];
    driver.advance();
    expect(await takeOne()).toBe(1n);
    expect(calls).toContain('write unknown');
    expect(ledger.record.epoch).toBe(1n);
  });

  it('detects by its nonce that a write without a response was applied', async () => {
    ledger.failures = ['lost answer'];
    driver.advance();
    expect(await takeOne()).toBe(1n);
    expect(calls.slice(0, 3)).toEqual(['read done', 'write unknown', 'read done']);
    // The block is reported to `onBlock` even though a read, not the write's response, confirmed it.
    expect(blocks).toEqual([['default', 1n, 10]]);
    expect(ledger.record.epoch).toBe(1n);
  });

  it('reads again after a conflict', async () => {
    ledger.failures = ['conflict'];
    driver.advance();
    await takeOne();
    expect(calls.slice(0, 3)).toEqual(['read done', 'write conflict', 'read done']);
  });

  it('issues nothing after a release, and returns the unused numbers to the ledger', async () => {
    driver.advance();
    await takeOne();
    expect(await driver.release(1_000)).toBe(true);
    expect(driver.take('default', 1).kind).toBe('elsewhere');
    expect(ledger.record).toMatchObject({ holder: '', marks: new Map([['default', { high: 11n, rest: 2n }]]) });
  });

  it('replaces an unresponsive holder on time, however often the ledger is relabeled', async () => {
    ledger.record = { ...ledger.record, epoch: 7n, holder: 'c-9/other/b', nonce: 'last' };
    driver.advance();
    for (let passed = 0; passed < 2_500; passed += 50) {
      ledger.version += 1;
      await clock.advance(50);
    }
    expect(ledger.record).toMatchObject({ epoch: 8n, holder: 'c-0/u/a' });
  });

  it('reports a release that was not confirmed in time', async () => {
    driver.advance();
    await takeOne();
    ledger.failures = Array(50).fill('silence');
    const released = driver.release(1_000);
    clock.advance(1_001);
    expect(await released).toBe(false);
    expect(driver.take('default', 1).kind).toBe('elsewhere');
  });

  it('makes no store calls after it is closed', async () => {
    driver.advance();
    await takeOne();
    await driver.close();
    const before = calls.length;
    clock.advance(10_000);
    expect(calls.length).toBe(before);
    expect(ledger.closed).toBe(true);
  });

  it('forgets a failed read when it becomes the holder, which only writes', async () => {
    ledger.record = { ...ledger.record, epoch: 1n, holder: 'c-1/v/b' };
    driver.advance();
    await clock.advance(1);
    vi.spyOn(ledger, 'read').mockRejectedValue(new Error('connection refused'));
    await clock.advance(1_000);
    expect(driver.storeError).toBe('connection refused');
    await clock.advance(3_000);
    expect(driver.take('default', 1).kind).toBe('taken');
    expect(driver.storeError).toBeUndefined();
  });
});
