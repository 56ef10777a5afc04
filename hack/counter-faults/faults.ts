import { setTimeout as pause } from 'node:timers/promises';
import type { CounterSettings, StoreSettings } from '@sluice/contract';
import { MAX_COUNT } from '../../workloads/sequence-counter/gateway/routes.ts';
import { judgeHistory, keepHistory } from '../histories/history.ts';
import type { Misbehaviour } from './api-proxy.ts';
import { loseLedger, resetLedger } from './lost-ledger.ts';
import { CALLS_PER_SECOND } from './steady-load.ts';
import { World } from './world.ts';

const LEASE_MS = 2_000;
/** Long enough for another holder. */
const SPELL_MS = 1.5 * LEASE_MS;
const HOUR_MS = 3_600_000;

type Fault = (world: World) => Promise<unknown>;

async function proxiesOf(world: World, whose: 'holder' | 'all') {
  const holder = await world.holder();
  return world.proxies.filter((_, ordinal) => whose === 'all' || ordinal === holder);
}

function misbehave(misbehaviour: Misbehaviour, whose: 'holder' | 'all'): Fault {
  return async (world) => {
    const proxies = await proxiesOf(world, whose);
    for (const proxy of proxies) proxy.misbehaviour = misbehaviour;
    await pause(SPELL_MS);
    for (const proxy of proxies) proxy.misbehaviour = undefined;
  };
}

/** It stays wrong as long as the process lives. */
function setClock(wallClockMs: number): Fault {
  return async (world) => {
    world.sabotage(await world.holder(), { wallClockMs });
    await pause(LEASE_MS / 4);
  };
}

const ofAllStores: Readonly<Record<string, Fault>> = {
  'the holder is killed': async (world) => world.replace(await world.holder(), 'SIGKILL'),
  'the holder is told to go': async (world) => world.replace(await world.holder(), 'SIGTERM'),
  'another replica is killed': async (world) => world.replace(((await world.holder()) + 1) % 3, 'SIGKILL'),
  'the holder stands still for half of its lease': (world) => world.stopHolder(LEASE_MS / 2),
  'the holder stands still for 50 ms less than its lease': (world) => world.stopHolder(LEASE_MS - 50),
  'the holder stands still for 50 ms more than its lease': (world) => world.stopHolder(LEASE_MS + 50),
  'the holder stands still for three times its lease': (world) => world.stopHolder(3 * LEASE_MS),
  'the event loop of the holder is blocked for twice its lease': async (world) => {
    world.sabotage(await world.holder(), { blockMs: 2 * LEASE_MS });
    await pause(2 * LEASE_MS);
  },
  'the clock of the holder is an hour ahead': setClock(HOUR_MS),
  'the clock of the holder is an hour behind': setClock(-HOUR_MS),
  'the clock of the holder is a year ahead': setClock(365 * 24 * HOUR_MS),
  'the holder does not reach the API server': async (world) => world.cutOff(await proxiesOf(world, 'holder'), SPELL_MS),
  'writes of the holder take effect, and their answers are lost': misbehave('reply lost', 'holder'),
  'writes of the holder take effect when it has given them up': misbehave('late', 'holder'),
  'reads are stale': misbehave('stale', 'all'),
  'every write gets 409': misbehave('Conflict', 'all'),
  'every request gets 429': misbehave('TooManyRequests', 'all'),
  'connections to the API server carry nothing any more': async (world) => {
    for (const { tcp } of world.proxies) tcp.freeze();
    await pause(SPELL_MS);
  },
  'the API server is killed': (world) => world.controlPlane.restartApiServer(),
};

const ofLease: Readonly<Record<string, Fault>> = {
  'the ledger is rolled back': (world) => loseLedger(world, 'rolled back', SPELL_MS),
  'the ledger is deleted and made again': (world) => loseLedger(world, 'deleted', SPELL_MS),
};

const ofOutside: Readonly<Record<string, Fault>> = {
  'the server of the store is killed': async ({ store }) => {
    await store?.server.kill();
    await store?.server.start();
  },
};

export interface FaultCampaign {
  readonly ordering: CounterSettings['ordering'];
  readonly store: 'Lease' | StoreSettings['type'];
  /** It goes on until clients have so many. */
  readonly numbers: number;
  /** The kinds come by turns. Absent: each of them once. */
  readonly faults?: number;
}

/** Has one thing after the other fail while clients take numbers, and judges what they saw. `report` is told how far it is. */
export function runFaults(campaign: FaultCampaign, report: (progress: string) => void) {
  const { ordering, store, numbers } = campaign;
  const kinds = Object.entries({ ...ofAllStores, ...(store === 'Lease' ? ofLease : ofOutside) });
  const { faults = kinds.length } = campaign;
  return World.with({ ordering, leaseDurationSeconds: LEASE_MS / 1_000, outageBudgetSeconds: 60 }, async (world) => {
    await resetLedger(world);
    if (store !== 'Lease') await world.addStore(store);
    // The numbers are spread over all faults.
    const count = Math.min(MAX_COUNT, Math.ceil(numbers / (faults * (LEASE_MS / 1_000) * CALLS_PER_SECOND)));
    const load = await world.start({ count, isKeyed: ordering === 'Gapless' });
    let longest = { silenceMs: 0, fault: '' };
    for (let done = 0; done < faults; done++) {
      const [fault, befall] = kinds[done % kinds.length] as [string, Fault];
      const { silenceMs } = await load.watch(() => befall(world));
      if (silenceMs > longest.silenceMs) longest = { silenceMs, fault };
      report(
        `${done + 1} of ${faults}, ${load.numbers.toExponential(1)} numbers: ${fault}, ${silenceMs} ms without one`,
      );
    }
    while (load.numbers < numbers) {
      await load.watch(() => pause(1_000));
      report(`${load.numbers.toExponential(1)} of ${numbers.toExponential(1)} numbers`);
    }
    await load.end();
    await keepHistory(`faults-${ordering}-${store}`, load.history);
    const verdict = judgeHistory(load.history);
    const { duplicates, inversions, missing } = verdict;
    const { unique, strict, gapless } = verdict;
    return {
      ...{ ordering, store, numbers: verdict.numbers, faults, duplicates, inversions },
      ...(ordering === 'Gapless' && { missing }),
      longest,
      holds: { Unique: unique, Strict: strict, Confirmed: strict, Gapless: gapless }[ordering],
    };
  });
}
