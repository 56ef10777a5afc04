import { expect, it } from 'vitest';
import { LONG_TAG } from '../../tier.ts';
import { runKills } from './kill-run.ts';

it.each([
  ['nats', 4],
  ['redis', 2],
  ['kafka', 4],
] as const)(
  'SIGKILL of the order book and the %s broker under REST and binary load loses, duplicates and alters nothing',
  { tags: LONG_TAG, timeout: 600_000 },
  async (broker, kills) => {
    const { faults, rest, binary, trades } = await runKills({ kills, seed: 5, broker });
    expect(faults).toEqual([]);
    expect(rest).toBeGreaterThan(100);
    expect(binary).toBeGreaterThan(500);
    expect(trades).toBeGreaterThan(10);
  },
);
