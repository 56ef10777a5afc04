import { setTimeout as pause } from 'node:timers/promises';
import type { CounterSettings, StoreSettings } from '@sluice/contract';
import { MAX_COUNT } from '../../gateway/routes.ts';
import { checkHistory, saveHistory } from '../histories/history.ts';
import type { Misbehavior } from './api-proxy.ts';
import { loseLedger, resetLedger } from './lost-ledger.ts';
import { ReplicaEnvironment } from './replica-environment.ts';
import { CALLS_PER_SECOND } from './steady-load.ts';

const LEASE_MS = 2_000;
/** Duration of a fault, long enough for another replica to take over the lease. */
const FAULT_DURATION_MS = 1.5 * LEASE_MS;
const HOUR_MS = 3_600_000;

type Fault = (environment: ReplicaEnvironment) => Promise<unknown>;

async function proxiesOf(environment: ReplicaEnvironment, whose: 'holder' | 'all') {
  const holder = await environment.holder();
  return environment.proxies.filter((_, ordinal) => whose === 'all' || ordinal === holder);
}

function misbehave(misbehavior: Misbehavior, whose: 'holder' | 'all'): Fault {
  return async (environment) => {
    const proxies = await proxiesOf(environment, whose);
    for (const proxy of proxies) proxy.misbehavior = misbehavior;
    await pause(FAULT_DURATION_MS);
    for (const proxy of proxies) proxy.misbehavior = undefined;
  };
}

/** Skews the wall clock of the replica that holds the ledger's lease. The skew lasts until the process exits. */
function setClock(wallClockMs: number): Fault {
  return async (environment) => {
    environment.injectFault(await environment.holder(), { wallClockMs });
    await pause(LEASE_MS / 4);
  };
}

const commonFaults: Readonly<Record<string, Fault>> = {
  'the holder is killed': async (environment) => environment.replace(await environment.holder(), 'SIGKILL'),
  'the holder receives SIGTERM': async (environment) => environment.replace(await environment.holder(), 'SIGTERM'),
  'another replica is killed': async (environment) =>
    environment.replace(((await environment.holder()) + 1) % 3, 'SIGKILL'),
  'the holder is paused for half of its lease duration': (environment) => environment.stopHolder(LEASE_MS / 2),
  'the holder is paused for 50 ms less than its lease': (environment) => environment.stopHolder(LEASE_MS - 50),
  'the holder is paused for 50 ms more than its lease': (environment) => environment.stopHolder(LEASE_MS + 50),
  'the holder is paused for three lease durations': (environment) => environment.stopHolder(3 * LEASE_MS),
  'the event loop of the holder is blocked for twice its lease': async (environment) => {
    environment.injectFault(await environment.holder(), { blockMs: 2 * LEASE_MS });
    await pause(2 * LEASE_MS);
  },
  'the clock of the holder is an hour ahead': setClock(HOUR_MS),
  'the clock of the holder is an hour behind': setClock(-HOUR_MS),
  'the clock of the holder is a year ahead': setClock(365 * 24 * HOUR_MS),
  'the holder cannot reach the API server': async (environment) =>
    environment.cutOff(await proxiesOf(environment, 'holder'), FAULT_DURATION_MS),
  'writes of the holder are applied, but their responses are lost': misbehave('reply lost', 'holder'),
  'writes of the holder are applied after they have timed out': misbehave('late', 'holder'),
  'reads are stale': misbehave('stale', 'all'),
  'every write gets 409': misbehave('Conflict', 'all'),
  'every request gets 429': misbehave('TooManyRequests', 'all'),
  'connections to the API server hang': async (environment) => {
    for (const { tcp } of environment.proxies) tcp.freeze();
    await pause(FAULT_DURATION_MS);
  },
  'the API server is killed': (environment) => environment.controlPlane.restartApiServer(),
};

const leaseFaults: Readonly<Record<string, Fault>> = {
  'the ledger is rolled back': (environment) => loseLedger(environment, 'rolled back', FAULT_DURATION_MS),
  'the ledger is deleted and recreated': (environment) => loseLedger(environment, 'deleted', FAULT_DURATION_MS),
};

const externalStoreFaults: Readonly<Record<string, Fault>> = {
  'the external store is killed': async ({ store }) => {
    await store?.server.kill();
    await store?.server.start();
  },
};

export interface FaultCampaign {
  readonly ordering: CounterSettings['ordering'];
  readonly store: 'Lease' | StoreSettings['type'];
  /** The campaign runs until the clients have received this many numbers. */
  readonly numbers: number;
  /** Number of faults to inject, cycling through the fault types. Defaults to one of each type. */
  readonly faults?: number;
}

/**
 * Injects one fault after another while clients request numbers, then checks the recorded history. `report` receives
 * progress messages.
 */
export function runFaults(campaign: FaultCampaign, report: (progress: string) => void) {
  const { ordering, store, numbers } = campaign;
  const kinds = Object.entries({ ...commonFaults, ...(store === 'Lease' ? leaseFaults : externalStoreFaults) });
  const { faults = kinds.length } = campaign;
  return ReplicaEnvironment.with(
    { ordering, leaseDurationSeconds: LEASE_MS / 1_000, outageBudgetSeconds: 60 },
    async (environment) => {
      await resetLedger(environment);
      if (store !== 'Lease') await environment.addStore(store);
      // Choose how many numbers each call requests so that the campaign's total is spread over the duration of all
      // faults.
      const count = Math.min(MAX_COUNT, Math.ceil(numbers / (faults * (LEASE_MS / 1_000) * CALLS_PER_SECOND)));
      const load = await environment.start({ count, isKeyed: ordering === 'Gapless' });
      let longest = { silenceMs: 0, fault: '' };
      for (let done = 0; done < faults; done++) {
        const [fault, inject] = kinds[done % kinds.length] as [string, Fault];
        const { silenceMs } = await load.watch(() => inject(environment));
        if (silenceMs > longest.silenceMs) longest = { silenceMs, fault };
        report(
          `${done + 1} of ${faults}, ${load.numbers.toExponential(1)} numbers: ${fault}; unavailable for ${silenceMs} ms`,
        );
      }
      while (load.numbers < numbers) {
        await load.watch(() => pause(1_000));
        report(`${load.numbers.toExponential(1)} of ${numbers.toExponential(1)} numbers`);
      }
      await load.end();
      await saveHistory(`faults-${ordering}-${store}`, load.history);
      const verdict = checkHistory(load.history);
      const { duplicates, inversions, missing } = verdict;
      const { unique, strict, gapless } = verdict;
      return {
        ...{ ordering, store, numbers: verdict.numbers, faults, duplicates, inversions },
        ...(ordering === 'Gapless' && { missing }),
        longest,
        holds: { Unique: unique, Strict: strict, Confirmed: strict, Gapless: gapless }[ordering],
      };
    },
  );
}
