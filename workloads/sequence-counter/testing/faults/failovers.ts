import { setTimeout as pause } from 'node:timers/promises';
import type { CounterSettings } from '@sluice/contract';
import { eventually } from '@sluice/runtime';
import { seededRandom } from '@sluice/runtime/testing';
import type { LedgerRecord } from '../../core/record.ts';
import { checkHistory, saveHistory } from '../histories/history.ts';
import type { ReplicatedType } from '../replicated-server.ts';
import { Administrator } from './administrator.ts';
import { ordinals, ReplicaEnvironment, WAIT_LIMITS } from './replica-environment.ts';
import type { SteadyLoad } from './steady-load.ts';
import { startReplicatedStore } from './store.ts';

/** With this many numbers per call, the replicas together reserve about three blocks a second. */
const COUNT = 100;
const LARGEST_BLOCK = 3_000;
const MAX_DELAY_MS = 300;
const MAX_STALL_MS = 1_000;
/** The shares of the rounds in which replication stalls, and in which a replica also restarts gracefully. */
const STALL_SHARE = 0.9;
const RESTART_SHARE = 0.1;

export interface FailoverCampaign {
  readonly ordering: CounterSettings['ordering'];
  readonly store: ReplicatedType;
  readonly failovers: number;
  /** Determines the delay, the stall and the restart of each round. */
  readonly seed: number;
}

/**
 * Fails the ledger's store over to an asynchronous standby again and again while clients request numbers, advances the
 * ledger whenever the counter stops, and checks the clients' history for duplicates. `report` receives progress
 * messages.
 */
export function runFailovers(campaign: FailoverCampaign, report: (progress: string) => void) {
  const { ordering, failovers, seed } = campaign;
  const random = seededRandom(seed);
  const options = { ordering, leaseDurationSeconds: 2, outageBudgetSeconds: 0, largestBlock: LARGEST_BLOCK };
  return ReplicaEnvironment.with(options, async (environment) => {
    const store = environment.useStore(await startReplicatedStore(campaign.store));
    const isGapless = ordering === 'Gapless';
    // A Gapless counter writes a row for each number, and every call is a reservation.
    const load = await environment.start({ count: isGapless ? 1 : COUNT, isKeyed: isGapless });
    await store.replication.replicate();
    const administrator = new Administrator();
    // Each of these counts rounds. A lost write may be a lease renewal, which reserves nothing.
    const counts = { lostWrites: 0, lostReservations: 0, restarts: 0, stops: 0 };
    let longestSilenceMs = 0;

    async function round(): Promise<void> {
      const delayMs = random() * MAX_DELAY_MS;
      const stallMs = random() < STALL_SHARE ? random() * MAX_STALL_MS : 0;
      const restarting = random() < RESTART_SHARE ? await environment.holder() : undefined;
      await pause(delayMs);
      if (stallMs > 0) store.replication.stall();
      const restart = restarting === undefined ? undefined : environment.replace(restarting, 'SIGTERM');
      await pause(stallMs);
      const { before, after } = await store.failOver();
      administrator.alert();
      await Promise.all([recovery(load, highOf(before.record)), store.replication.replicate(), restart]);
      if (BigInt(after.version) < BigInt(before.version)) counts.lostWrites++;
      if (highOf(after.record) < highOf(before.record)) counts.lostReservations++;
      if (restart !== undefined) counts.restarts++;
    }

    async function runRounds(): Promise<void> {
      for (let done = 1; done <= failovers; done++) {
        const { advances } = administrator;
        const { silenceMs } = await load.watch(round);
        longestSilenceMs = Math.max(longestSilenceMs, silenceMs);
        if (administrator.advances > advances) counts.stops++;
        report(
          `${done} of ${failovers}: ${counts.lostReservations} lost reservations, ${counts.stops} stopped the counter`,
        );
      }
      await load.end();
    }

    const over = new AbortController();
    await Promise.all([
      administrator.run(environment.replicas, load, over.signal),
      runRounds().finally(() => over.abort()),
    ]);
    await saveHistory(`failovers-${ordering}-${campaign.store}`, load.history);
    // A call with an idempotency key has one entry in the history, so a duplicate is a number that two keys received.
    const { numbers, duplicates, unique } = checkHistory(load.history);
    const { advances } = administrator;
    return {
      ...campaign,
      ...counts,
      advances,
      longestSilenceMs,
      numbers,
      failed: load.failed,
      duplicates,
      holds: unique,
    };
  });
}

/**
 * Waits until every replica has served a request since the failover and since the last stop, and a client has received a
 * number that the old primary had not granted. `oldHigh` is that primary's last high-water mark.
 */
async function recovery(load: SteadyLoad, oldHigh: bigint): Promise<void> {
  const failedOverAt = performance.now();
  await eventually('the counter has recovered from the failover', WAIT_LIMITS, () => {
    const since = Math.max(failedOverAt, load.regressedAt);
    const served = load.history.filter(({ start }) => start > since);
    const servingReplicas = new Set(served.map(({ session }) => session));
    return servingReplicas.size >= ordinals.length && served.some(({ value }) => value >= oldHigh);
  });
}

function highOf(record: LedgerRecord): bigint {
  return record.marks.get('default')?.high ?? 0n;
}
