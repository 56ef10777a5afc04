import { setTimeout as pause } from 'node:timers/promises';
import { gap } from '../deploy/silence.ts';
import { quantiles } from '../figures/figures.ts';
import { judgeHistory, keepHistory } from '../histories/history.ts';
import type { Seen } from './steady-load.ts';
import { World } from './world.ts';

/** The defaults of a SequenceCounter. */
const settings = { leaseDurationSeconds: 3, outageBudgetSeconds: 600 } as const;
const LEASE_MS = settings.leaseDurationSeconds * 1_000;
const FREEZE_MS = 5_000;

function p99Of(seen: readonly Seen[]): number {
  const [p99] = quantiles(
    seen.flatMap(({ latenciesMs }) => latenciesMs),
    [0.99],
  );
  return Math.round(p99);
}

/** What clients of a strict counter see of so many rolling upgrades and killed holders, and of a tenth as many holders that stand still. */
export function runUpgrades(times: number, report: (progress: string) => void) {
  return World.with({ ordering: 'Strict', ...settings }, async (world) => {
    const load = await world.start({ count: 1 });
    const repeat = async (what: string, count: number, event: () => Promise<unknown>): Promise<Seen[]> => {
      const seen: Seen[] = [];
      while (seen.length < count) {
        // At any moment between two renewals.
        await pause((Math.random() * LEASE_MS) / 4);
        seen.push(await load.watch(event));
        report(`${what}, ${seen.length} of ${count}: ${seen.at(-1)?.silenceMs} ms without a number`);
      }
      return seen;
    };
    const few = Math.ceil(times / 10);
    const writes = (): number => world.proxies.reduce((sum, proxy) => sum + proxy.writes, 0);
    await load.watch(() => pause(LEASE_MS));
    const [written, fromMs] = [writes(), performance.now()];
    const quiet = await repeat('nothing fails', few, () => pause(LEASE_MS));
    const apiWritesPerSecond = Number(((1_000 * (writes() - written)) / (performance.now() - fromMs)).toFixed(2));
    const upgrades = await repeat('upgrade', times, () => world.roll());
    const kills = await repeat('kill -9', times, async () => world.replace(await world.holder(), 'SIGKILL'));
    const freezes = await repeat('SIGSTOP', few, () => world.stopHolder(FREEZE_MS));
    await load.end();
    await keepHistory('upgrades', load.history);
    const { numbers, duplicates, inversions, strict } = judgeHistory(load.history);
    // Here a request that has to be sent again has failed.
    const failed = upgrades.reduce((sum, { retried }) => sum + retried, 0);
    return {
      ...{ numbers, duplicates, inversions, leaseMs: LEASE_MS, apiWritesPerSecond },
      upgrades: { times, failed, addedP99Ms: p99Of(upgrades) - p99Of(quiet), gapMs: gap(upgrades, 'silenceMs') },
      kills: { times, gapMs: gap(kills, 'silenceMs') },
      freezes: { times: few, gapMs: gap(freezes, 'silenceMs') },
      holds: strict && failed === 0,
    };
  });
}

/** A counter with `Unique` learns its rate for a tenth of `seconds`; then no replica reaches the API server for `seconds`. */
export function runApiOutage(seconds: number, report: (progress: string) => void) {
  return World.with({ ordering: 'Unique', ...settings }, async (world) => {
    const load = await world.start({ count: 30 });
    const progress = setInterval(() => report(`${load.numbers} numbers, ${load.retried} requests without`), 1_000);
    progress.unref();
    await pause(seconds * 100);
    const {
      latenciesMs,
      retried: failed,
      silenceMs,
    } = await load.watch(() => world.cutOff(world.proxies, seconds * 1_000));
    clearInterval(progress);
    await load.end();
    await keepHistory('api-outage', load.history);
    const { duplicates, unique } = judgeHistory(load.history);
    return {
      seconds,
      answers: latenciesMs.length,
      failed,
      gapMs: silenceMs,
      duplicates,
      holds: unique && failed === 0,
    };
  });
}
