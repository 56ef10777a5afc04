import { HOME } from '@sluice/contract';
import fc from 'fast-check';
import { describe, expect, it } from 'vitest';
import type { Ordering } from '../core/allocator.ts';
import { CLOSED_FORMAT, type LedgerRecord } from '../core/record.ts';
import { MovingWorld, PLACE } from '../testing/moving-world.ts';
import { schedules } from '../testing/schedules.ts';
import { verdictOn } from '../testing/verdict.ts';

const orderings: readonly Ordering[] = ['Strict', 'Unique', 'Confirmed'];

/** Numbers that were answered within `ms` from now. */
async function answeredIn(world: MovingWorld, ms: number): Promise<number> {
  const before = world.answers.length;
  await world.clock.advance(ms);
  return world.answers.length - before;
}

describe('a ledger that moves while numbers are handed out', () => {
  it.each(orderings)('%s: goes away and comes home, and no request notices', async (ordering) => {
    const world = new MovingWorld(ordering, 1);
    expect(await answeredIn(world, 2_000)).toBeGreaterThan(20);
    for (const [destination, place] of [
      [PLACE, 'away'],
      [HOME, 'home'],
      [PLACE, 'away'],
    ] as const) {
      const { epoch } = world.answers.at(-1) ?? {};
      world.destination = destination;
      // One second at a time: the numbers go on in each.
      for (let second = 0; second < 5; second++) expect(await answeredIn(world, 1_000)).toBeGreaterThan(10);
      expect(world.place).toBe(place);
      if (ordering !== 'Unique') expect(world.answers.at(-1)?.epoch).toBe(epoch);
    }
    expect(verdictOn(world.answers, ordering)).toBeUndefined();
  });

  // A move is four writes, and the holder's own come between them.
  const points = Array.from({ length: 8 }, (_, index) => index + 1).flatMap((write) =>
    [false, true].map((after) => ({ write, after })),
  );
  it.each(orderings)(
    '%s: is ended by others whichever write its mover dies at',
    async (ordering) => {
      for (const point of points) {
        const world = new MovingWorld(ordering, point.write);
        await world.clock.advance(2_000);
        for (const [destination, place] of [
          [PLACE, 'away'],
          [HOME, 'home'],
        ] as const) {
          world.destination = destination;
          world.crashAt(point);
          await world.clock.advance(8_000);
          expect([point, world.place]).toEqual([point, place]);
        }
        expect(await answeredIn(world, 1_000)).toBeGreaterThan(10);
        expect([point, verdictOn(world.answers, ordering)]).toEqual([point, undefined]);
      }
    },
    120_000,
  );

  it('gives no number twice and breaks no order, whatever fails and however often it is sent elsewhere', async () => {
    const event = fc.record({
      afterMs: fc.integer({ min: 1, max: 3_000 }),
      kind: fc.constantFrom('away', 'home', 'kill', 'crash', 'cut home', 'cut away', 'heal'),
      index: fc.integer({ min: 0, max: 7 }),
    });
    const plans = fc.tuple(fc.constantFrom(...orderings), fc.integer(), fc.array(event, { maxLength: 12 }));
    await fc.assert(
      fc.asyncProperty(plans, async ([ordering, seed, events]) => {
        const world = new MovingWorld(ordering, seed);
        for (const { afterMs, kind, index } of events) {
          await world.clock.advance(afterMs);
          if (kind === 'away') world.destination = PLACE;
          else if (kind === 'home') world.destination = HOME;
          else if (kind === 'kill') world.kill(index % 3);
          else if (kind === 'crash') world.crashAt({ write: index + 1, after: index % 2 === 0 });
          else {
            world.home.isCut = kind === 'cut home';
            world.away.isCut = kind === 'cut away';
          }
        }
        world.home.isCut = false;
        world.away.isCut = false;
        await world.clock.advance(12_000);
        expect(world.place).toBe(world.destination === HOME ? 'home' : 'away');
        expect(await answeredIn(world, 2_000)).toBeGreaterThan(0);
        expect(verdictOn(world.answers, ordering)).toBeUndefined();
      }),
      { numRuns: schedules.withDriver },
    );
  }, 600_000);

  it('tries the store outside before it is sent there', async () => {
    const world = new MovingWorld('Strict', 6);
    await world.clock.advance(6_000);
    expect([...world.told.values()].map(({ usable }) => usable)).toEqual([PLACE, PLACE, PLACE]);
    expect([world.place, world.away.now?.record.formatVersion]).toEqual(['home', CLOSED_FORMAT]);
    world.away.isCut = true;
    await world.clock.advance(60_000);
    expect([...world.told.values()].map(({ usable }) => usable)).toEqual([undefined, undefined, undefined]);
  });

  it('stays where it is while the store outside cannot be reached, and says so', async () => {
    const world = new MovingWorld('Strict', 3);
    world.away.isCut = true;
    world.destination = PLACE;
    await world.clock.advance(2_000);
    for (let second = 0; second < 30; second++) expect(await answeredIn(world, 1_000)).toBeGreaterThan(10);
    expect(world.place).toBe('home');
    expect([...world.told.values()].map(({ store }) => store)).toContain(`no answer to ${PLACE} within 5000 ms`);
  });

  it('does not need the API server to hand out numbers from outside', async () => {
    const world = new MovingWorld('Strict', 4);
    world.destination = PLACE;
    await world.clock.advance(6_000);
    world.home.isCut = true;
    for (let second = 0; second < 10; second++) expect(await answeredIn(world, 1_000)).toBeGreaterThan(10);
  });
});

describe('a ledger that went away, and a backup', () => {
  async function worldAway(): Promise<MovingWorld> {
    const world = new MovingWorld('Strict', 5);
    await world.clock.advance(1_000);
    world.destination = PLACE;
    await world.clock.advance(6_000);
    expect(world.place).toBe('away');
    return world;
  }

  /** What the operator writes when a person gives up what was lost. */
  function raise(world: MovingWorld, to: bigint): void {
    const { now } = world.home;
    if (now === undefined) throw new Error('no ledger');
    const { epoch, successor = `${PLACE} ?` } = now.record;
    const record: LedgerRecord = {
      ...now.record,
      ...{ formatVersion: CLOSED_FORMAT, successor, nonce: '', holder: '', epoch: epoch + 1_000n },
      marks: new Map([['default', { high: to }]]),
    };
    world.home.now = { ...now, record, version: String(Number(now.version) + 1) };
  }

  it('of the API server is no harm: the copy at home is known to be older', async () => {
    const world = await worldAway();
    const { now } = world.home;
    if (now === undefined) throw new Error('no ledger');
    const { successor: _none, ...record } = now.record;
    world.home.now = { ...now, record: { ...record, formatVersion: 1 }, version: '1000' };
    world.kill(0);
    world.kill(1);
    world.kill(2);
    await world.clock.advance(8_000);
    expect(await answeredIn(world, 1_000)).toBeGreaterThan(10);
    expect(world.home.now.record.successor).toContain(PLACE);
    expect(verdictOn(world.answers, 'Strict')).toBeUndefined();
  });

  it.each(['set back', 'gone'])(
    'of the store outside stops the numbers until somebody raises them: it is %s',
    async (kind) => {
      const world = await worldAway();
      const { now } = world.away;
      if (now === undefined) throw new Error('no ledger outside');
      const marks = new Map([['default', { high: 1n }]]);
      world.away.now =
        kind === 'gone'
          ? undefined
          : { ...now, record: { ...now.record, marks }, version: String(Number(now.version) + 1) };
      await world.clock.advance(6_000);
      expect(await answeredIn(world, 2_000)).toBe(0);
      // A copy that is closed is reason enough, also where its marks are as high as anybody remembers.
      const why = kind === 'gone' ? 'the ledger went on in' : 'the mark of counter default';
      expect([...world.told.values()].map(({ ledger }) => ledger)).toEqual(Array(3).fill(expect.stringContaining(why)));
      const largest = world.answers.reduce((most, { value }) => (value > most ? value : most), 0n);
      raise(world, largest + 500n);
      await world.clock.advance(10_000);
      expect(await answeredIn(world, 1_000)).toBeGreaterThan(10);
      expect(world.place).toBe('away');
      expect(verdictOn(world.answers, 'Strict')).toBeUndefined();
      expect([...world.told.values()]).toEqual(Array(3).fill({ ledger: undefined, store: undefined, usable: PLACE }));
    },
  );
});
