import { ADVANCE_KEY, ADVANCE_REASON_KEY } from '@sluice/contract';
import { onTestFinished } from 'vitest';
import type { SeriesKey } from '../../../../../workloads/sequence-counter/gapless/series.ts';
import type { Manifest } from './manifest.ts';
import { Simulation } from './simulation.ts';
import { World } from './world.ts';

export const invoices = { name: 'invoices', start: 1, step: 1 };
export const tenants = { name: 'tenants', start: 1, step: 1, series: { parts: [{ name: 'tenant' }] } };

/** A simulation without random faults or traffic, for a test that performs each step itself. */
export class Scenario extends Simulation {
  /** Requests numbers one by one. Returns each number, or the code of the error. */
  async take(times: number, target: SeriesKey = { counter: invoices.name }): Promise<(number | string)[]> {
    const { world, clients } = this;
    const results: (number | string)[] = [];
    for (let index = 0; index < times; index++) {
      const outcome = await world.complete(clients.send(clients.newRequest(target)));
      results.push('code' in outcome ? outcome.code : Number(outcome.numbers[0]));
    }
    return results;
  }

  wait(seconds: number): Promise<void> {
    return this.world.clock.advance(seconds * 1_000);
  }

  async advance(request: string): Promise<void> {
    await this.kubectl.annotate({ [ADVANCE_KEY]: request, [ADVANCE_REASON_KEY]: 'The store lost data.' });
    await this.wait(10);
  }

  /** Applies the same manifest in a second cluster with the same stores. */
  async startStaging(): Promise<Scenario> {
    const staging = new Scenario(this.world.secondCluster(), this.kubectl.manifest);
    onTestFinished(() => staging.world.close());
    await staging.kubectl.apply();
    return staging;
  }

  /** Calls `issue`, and then fails over to a PostgreSQL standby that lacks its writes. */
  async loseWritesOf(issue: () => Promise<unknown>, waitSeconds = 10): Promise<void> {
    const database = this.world.database('postgres');
    const standby = database.backUp();
    await issue();
    this.restore(database, standby);
    await this.wait(waitSeconds);
  }
}

/** Applies a manifest, which defaults to a Gapless counter `invoices`, and waits until the counter is running. */
export async function startScenario(manifest: Partial<Manifest> = {}, seed = 1): Promise<Scenario> {
  const world = new World(seed);
  onTestFinished(() => world.close());
  const defaults: Manifest = { ordering: 'Gapless', store: 'postgres', replicas: 2, counters: [invoices] };
  const scenario = new Scenario(world, { ...defaults, ...manifest });
  await scenario.kubectl.apply();
  await scenario.wait(10);
  return scenario;
}
