import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { drill } from '../fixtures/drill.ts';
import { Fleet, versions } from './fleet-kind/fleet.ts';

drill(
  'a fleet is upgraded under load, and a broken version halts at its first wave',
  ['order-book', 'sequence-counter'],
  async (context) => {
    const fleet = await Fleet.start(context);

    const first = await fleet.upgrade({ version: versions.next });
    const upgraded = await fleet.countRunning(versions.next);
    const broken = await fleet.upgrade({ version: versions.broken, progressDeadlineSeconds: 45 });
    const brokenReached = await fleet.countTouchedBy(versions.broken);
    await fleet.upgrade({ version: versions.fixed, includeUnready: true, waves: [100], maxConcurrent: 3 });
    const repaired = await fleet.countRunning(versions.fixed);

    const totals = await during(context.screen, 'verify all orders and numbers', () => fleet.verify());
    const haltedInWave = broken.failure === undefined ? null : broken.wave;
    const result = { resources: fleet.size, upgraded, haltedInWave, brokenReached, repaired, ...totals };
    context.report(result);
    expect(first.failure).toBeUndefined();
    // The first wave has one order book and one counter.
    expect(result).toMatchObject({ upgraded: fleet.size, haltedInWave: 1, brokenReached: 2, repaired: fleet.size });
    expect(totals).toMatchObject({ lost: 0, duplicates: 0, specChanges: 0 });
  },
);
