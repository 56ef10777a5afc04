import { setTimeout as pause } from 'node:timers/promises';
import { gap, quantiles } from '../../../../test-harness/statistics/statistics.ts';
import { checkHistory, saveHistory } from '../histories/history.ts';
import { ReplicaEnvironment, type ReplicaEnvironmentOptions } from './replica-environment.ts';
import type { ClientObservation } from './steady-load.ts';

/** The defaults of a SequenceCounter. */
const settings = { leaseDurationSeconds: 3, outageBudgetSeconds: 600 } as const;
const LEASE_MS = settings.leaseDurationSeconds * 1_000;
const FREEZE_MS = 5_000;

function p99Of(seen: readonly ClientObservation[]): number {
  const [p99] = quantiles(
    seen.flatMap(({ latenciesMs }) => latenciesMs),
    [0.99],
  );
  return Math.round(p99);
}

/**
 * Measures the availability of a `Strict` counter to its clients during `times` rolling upgrades, `times` kills of the
 * replica that holds the ledger's lease, and a tenth as many freezes of that replica.
 */
export function runUpgrades(times: number, report: (progress: string) => void) {
  return ReplicaEnvironment.with({ ordering: 'Strict', ...settings }, async (environment) => {
    const load = await environment.start({ count: 1 });
    const repeat = async (what: string, count: number, event: () => Promise<unknown>): Promise<ClientObservation[]> => {
      const seen: ClientObservation[] = [];
      while (seen.length < count) {
        // Start the event at a random point between two lease renewals.
        await pause((Math.random() * LEASE_MS) / 4);
        seen.push(await load.watch(event));
        report(`${what}, ${seen.length} of ${count}: unavailable for ${seen.at(-1)?.silenceMs} ms`);
      }
      return seen;
    };
    const few = Math.ceil(times / 10);
    const writes = (): number => environment.proxies.reduce((sum, proxy) => sum + proxy.writes, 0);
    await load.watch(() => pause(LEASE_MS));
    const [written, fromMs] = [writes(), performance.now()];
    const quiet = await repeat('baseline without faults', few, () => pause(LEASE_MS));
    const apiWritesPerSecond = Number(((1_000 * (writes() - written)) / (performance.now() - fromMs)).toFixed(2));
    const upgrades = await repeat('upgrade', times, () => environment.roll());
    const kills = await repeat('kill -9', times, async () =>
      environment.replace(await environment.holder(), 'SIGKILL'),
    );
    const freezes = await repeat('SIGSTOP', few, () => environment.stopHolder(FREEZE_MS));
    await load.end();
    await saveHistory('upgrades', load.history);
    const { numbers, duplicates, inversions, strict } = checkHistory(load.history);
    // During an upgrade, a request that has to be retried counts as failed.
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

interface ApiOutage extends Pick<ReplicaEnvironmentOptions, 'ordering' | 'replicas'> {
  readonly seconds: number;
}

/** Serves requests for ten seconds, and then pauses the API server for `seconds`. */
export function runApiOutage({ seconds, ...counter }: ApiOutage, report: (progress: string) => void) {
  return ReplicaEnvironment.with({ ...counter, ...settings }, async (environment) => {
    const load = await environment.start({ count: 30 });
    const progress = setInterval(
      () => report(`${load.numbers} numbers received, ${load.retried} requests retried`),
      1_000,
    );
    progress.unref();
    await pause(10_000);
    const {
      latenciesMs,
      retried: failed,
      silenceMs,
    } = await load.watch(() => environment.controlPlane.whileApiServerPaused(() => pause(seconds * 1_000)));
    clearInterval(progress);
    await load.end();
    await saveHistory('api-outage', load.history);
    const { duplicates, inversions, unique, strict } = checkHistory(load.history);
    return {
      ...counter,
      seconds,
      answers: latenciesMs.length,
      failed,
      gapMs: silenceMs,
      duplicates,
      inversions,
      holds: (counter.ordering === 'Unique' ? unique : strict) && failed === 0,
    };
  });
}
