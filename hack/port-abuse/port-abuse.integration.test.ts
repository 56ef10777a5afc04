import { expect, test } from 'vitest';
import { byTier } from '../test/tier.ts';
import { type AbuseResult, abuseProgram } from './abuse.ts';
import { programs } from './programs.ts';

// The short form; `make port-abuse` has 10,000 connections and go-app too.
const options = { connections: 600, ms: 500 };
/** Far below what one unguarded case takes, above what V8 keeps of garbage. */
const GROWN_MB = 192;

// The short tier tests one program, because all but node-app share one HTTP server. The bad-input tests cover the binary port.
const names = byTier({
  short: ['sequence-counter'],
  long: ['order-book', 'sequence-counter', 'issuer', 'operator-admin', 'node-app'],
});

test.each(names)(
  'whatever clients do to the ports of %s, it lives on in the memory of its container and answers its probes',
  async (name) => {
    const program = await programs[name]?.();
    if (program === undefined) throw new Error(`there is no program ${name}`);
    let results: AbuseResult[];
    try {
      results = await abuseProgram(program, options);
    } finally {
      await program.stop();
    }
    const wrong = results.filter(
      ({ isAlive, failedProbes, grownMB, peakMB, limitMB }) =>
        !isAlive || failedProbes > 0 || grownMB > GROWN_MB || peakMB >= limitMB,
    );
    expect(wrong).toEqual([]);
    expect(results.length).toBeGreaterThanOrEqual(7);
  },
);
