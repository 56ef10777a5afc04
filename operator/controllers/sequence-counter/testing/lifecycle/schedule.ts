import { seriesId } from '../../../../../workloads/sequence-counter/gapless/series.ts';
import { countMissing } from '../../../../../workloads/sequence-counter/testing/load/checkers.ts';
import { findGaps, recordLostNumbers } from './audit.ts';
import { Faults } from './faults.ts';
import { targetsOf } from './manifest.ts';
import { Simulation } from './simulation.ts';
import { randomManifest, specChanges } from './spec-changes.ts';
import { SETTLING_MS } from './user.ts';
import { World } from './world.ts';

export interface Outcome {
  /** The first broken promise. */
  readonly violation: string | undefined;
  readonly steps: readonly string[];
  readonly responses: number;
  readonly remedies: readonly string[];
  readonly virtualMs: number;
}

/** A fault that is listed twice is twice as likely. */
const faultNames: readonly (keyof Faults)[] = [
  'killReplica',
  'killAllReplicas',
  'deletePod',
  'stopApiServer',
  'stopStore',
  'loseResponses',
  'failOver',
  'failOver',
  'failOver',
  'restoreDump',
  'emptyStore',
  'loseStore',
  'deleteCounter',
  'deleteNamespace',
  'runStaging',
];

const gracefulSteps = ['deletePod', 'prefix', 'reorder', 'max', 'replicas', 'store', 'gapless'];

/** Runs the random life of a counter that `seed` determines. `print` receives a trace. */
export async function runSchedule(seed: number, print?: (line: string) => void): Promise<Outcome> {
  const world = new World(seed, print);
  const simulation = new Simulation(world, randomManifest(world));
  const steps: string[] = [];
  const failure = await play(simulation, steps).then(
    () => undefined,
    (error: Error) => error.message,
  );
  const outcome = {
    violation: simulation.findViolation() ?? failure,
    steps,
    responses: simulation.clients.responses.length,
    remedies: simulation.user.remedies,
    virtualMs: world.now,
  };
  await world.close();
  return outcome;
}

async function play(simulation: Simulation, steps: string[]): Promise<void> {
  const { world, kubectl, user, clients } = simulation;
  const faults = new Faults(simulation);
  const first = kubectl.manifest;
  user.forgetfulness = 0.5;
  await kubectl.apply(first);
  simulation.startTraffic(3);
  await world.clock.advance(2_000 + world.random() * 8_000);
  await faults.dump();
  // Each schedule draws from a few kinds of steps, so that rare combinations and repetitions are likely in some.
  const kinds = [...faultNames, ...Object.keys(specChanges), 'store', 'gapless'];
  const choices = Array.from({ length: world.pick([3, 5, 20]) }, () => world.pick(kinds));
  for (let left = world.pick([2, 3, 4, 5, 8]); left > 0; left--) {
    const name = world.pick(choices);
    const change = specChanges[name];
    steps.push(name);
    world.note(`step: ${name}`);
    if (change === undefined) await faults[name as keyof Faults]();
    else await kubectl.apply(change(kubectl.manifest, world));
    if (world.random() < 0.4) await user.recover();
    else await world.clock.advance(world.random() * world.pick([1_000, 6_000]));
    if (world.random() < 0.3) await faults.dump();
  }
  await user.recover(SETTLING_MS);
  await clients.stop();
  const wasAlwaysGapless = first.ordering === 'Gapless' && !steps.includes('ordering');
  if (wasAlwaysGapless) await audit(simulation, steps.includes('start') || steps.includes('counters'));
  if (first.ordering !== 'Unique' && steps.every((name) => gracefulSteps.includes(name))) assertNoGap(simulation);
}

/** Throws if a number is missing between those that the clients received. */
function assertNoGap({ clients }: Simulation): void {
  for (const [id, responses] of Map.groupBy(clients.responses, seriesId)) {
    const numbers = responses.flatMap((one) => one.numbers.map((value) => ({ ...one, value, count: 1 })));
    const missing = countMissing(numbers, responses[0]?.config.step);
    if (missing > 0) throw new Error(`${missing} numbers of ${id} were skipped, although every step was graceful.`);
  }
}

/**
 * Records the numbers that the register lacks, and throws unless it is then complete. Unless a start has changed,
 * only numbers that the store has lost may be missing.
 */
async function audit({ world, kubectl, clients, user }: Simulation, hasStartChanged: boolean): Promise<void> {
  const lost = world.database(kubectl.manifest.store).lostEntries;
  for (const entry of kubectl.manifest.counters) {
    for (const target of targetsOf([entry])) {
      const id = seriesId(target);
      const gaps = await findGaps(world, clients, target, entry);
      const lostNumbers = lost.filter((one) => seriesId(one) === id).map(({ number }) => number);
      // An advance cannot name a number below 0, so it skips 0 in an unused counter that starts there.
      if (user.advances.some(({ counter, last }) => counter === id && last === 0n)) lostNumbers.push(0n);
      const skipped = gaps.find((number) => !lostNumbers.includes(number));
      if (!hasStartChanged && skipped !== undefined) throw new Error(`Number ${id} ${skipped} was skipped.`);
      await recordLostNumbers(world, clients, target, gaps);
      const [left] = await findGaps(world, clients, target, entry);
      if (left !== undefined) throw new Error(`Number ${id} ${left} is missing after it was recorded.`);
    }
  }
}
