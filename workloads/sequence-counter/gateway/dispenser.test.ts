import { VirtualClock } from '@sluice/runtime/testing';
import { beforeEach, describe, expect, it, vi } from 'vitest';
import type { TakeResult } from '../core/allocator.ts';
import type { BatchState } from '../core/confirmations.ts';
import type { Grant } from '../core/value.ts';
import { Dispenser, type RemoteSource } from './dispenser.ts';

const soon = { timeout: 20_000 };

const granted: Grant = { ranges: [{ first: 9n, count: 1 }], epoch: 1n };

describe('the dispenser', () => {
  let clock: VirtualClock;
  let stock: number;
  let rejection: TakeResult | undefined;
  const want = vi.fn();
  const states = new Map<number, BatchState>();

  beforeEach(() => {
    clock = new VirtualClock();
    stock = 0;
    rejection = undefined;
    want.mockReset();
    states.clear();
  });

  const local = {
    take: (_counter: string, count: number): TakeResult => {
      if (rejection !== undefined) return rejection;
      if (count > stock) return { kind: 'refill' };
      stock -= count;
      return { kind: 'taken', ranges: [{ first: BigInt(stock), count }], epoch: 1n, low: false };
    },
    want,
    stateOf: (batch: number): BatchState => states.get(batch) ?? 'open',
  };

  function dispenser(remote?: RemoteSource, maxWaiting = 10): Dispenser {
    return new Dispenser({ clock, local, timeoutMs: 1_000, maxWaiting, ...(remote && { remote }) });
  }

  it('serves a request immediately from reserved numbers', async () => {
    stock = 5;
    expect((await dispenser().next('default', 5)).ranges).toEqual([{ first: 0n, count: 5 }]);
  });

  it('returns the numbers of a batch once it is confirmed, and reserves new numbers if the confirmation fails', async () => {
    const taken = (first: bigint, batch: number): TakeResult => {
      return { kind: 'taken', ranges: [{ first, count: 1 }], epoch: 1n, low: false, batch };
    };
    const numbers = dispenser();
    rejection = taken(1n, 1);
    const answer = numbers.next('default', 1);
    numbers.changed();
    expect(numbers.waiting).toBe(1);
    states.set(1, 'void');
    rejection = taken(7n, 2);
    numbers.changed();
    states.set(2, 'confirmed');
    numbers.changed();
    expect((await answer).ranges).toEqual([{ first: 7n, count: 1 }]);
    rejection = taken(8n, 3);
    const late = expect(numbers.next('default', 1)).rejects.toMatchObject({ code: 'SLUICE_NO_NUMBERS' });
    await clock.advance(1_100);
    await late;
    expect(numbers.waiting).toBe(0);
  });

  it('reports the total demand of waiting requests, and serves them after the refill', async () => {
    const numbers = dispenser();
    const waiting = [numbers.next('default', 3), numbers.next('default', 4)];
    expect(want).toHaveBeenLastCalledWith('default', 7);
    stock = 7;
    numbers.changed();
    expect(await Promise.all(waiting)).toHaveLength(2);
    expect(want).toHaveBeenLastCalledWith('default', 0);
    expect(numbers.waiting).toBe(0);
  });

  it('does not let small requests overtake a large one that waits', async () => {
    const numbers = dispenser();
    stock = 2;
    const large = numbers.next('default', 50);
    const small = numbers.next('default', 1);
    expect(stock).toBe(2);
    stock = 51;
    numbers.changed();
    await Promise.all([large, small]);
    expect(stock).toBe(0);
  });

  it('responds with 503 and Retry-After when a request times out', async () => {
    const late = dispenser().next('default', 1);
    const checked = expect(late).rejects.toMatchObject({
      code: 'SLUICE_NO_NUMBERS',
      status: 503,
      retryAfterSeconds: 1,
    });
    clock.advance(1_100);
    await checked;
  });

  it('responds with 503 when the queue is full', async () => {
    const numbers = dispenser(undefined, 1);
    void numbers.next('default', 1).catch(() => undefined);
    await expect(numbers.next('default', 1)).rejects.toMatchObject({ code: 'SLUICE_OVERLOADED', status: 503 });
  });

  it('rejects a request immediately when the counter is exhausted or the ledger has regressed', async () => {
    rejection = { kind: 'exhausted' };
    await expect(dispenser().next('default', 1)).rejects.toMatchObject({ code: 'SLUICE_COUNTER_EXHAUSTED' });
    rejection = { kind: 'regressed', reason: 'the ledger is missing' };
    await expect(dispenser().next('default', 1)).rejects.toMatchObject({
      code: 'SLUICE_LEDGER_REGRESSED',
      message: expect.stringContaining('the ledger is missing'),
    });
  });

  it('forwards a request to the holder, and retries if it gets no response', async () => {
    rejection = { kind: 'elsewhere' };
    const request = vi.fn<() => Promise<Grant | undefined>>();
    request.mockResolvedValueOnce(undefined).mockResolvedValueOnce(granted);
    const numbers = dispenser({ connected: true, request });
    const served = numbers.next('default', 1);
    await vi.waitFor(() => expect(numbers.waiting).toBe(1), soon);
    clock.advance(60);
    expect(await served).toEqual(granted);
    expect(request).toHaveBeenCalledTimes(2);
  });

  it('never forwards a request that another replica has forwarded', async () => {
    rejection = { kind: 'elsewhere' };
    const request = vi.fn<() => Promise<Grant | undefined>>();
    expect(await dispenser({ connected: true, request }).nextLocal('default', 1)).toBeUndefined();
    expect(request).not.toHaveBeenCalled();
  });
});
