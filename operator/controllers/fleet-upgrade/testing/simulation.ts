import { FleetUpgrade, RESUME_ANNOTATION } from '@sluice/api';
import type { Controller, KubeObject } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { definitions } from '../../testing/scenarios/definitions.ts';
import { startInMemory } from '../../testing/start-in-memory.ts';
import { fleetUpgradeController } from '../controller.ts';
import { UpgradeRecord, type Violations } from './ledger.ts';
import { type Member, NEW_VERSION, objectOf, pick, populationOf, SELECTED_LABELS, startTimeOf } from './population.ts';
import { images, type Pods, resourceOf, standInController } from './stand-in.ts';

/** What happened in one run. */
export interface Outcome {
  readonly violations: Violations;
  readonly upgraded: number;
  readonly halts: number;
  readonly pauses: number;
  readonly restarts: number;
  readonly simulatedHours: number;
  /** The largest size of the FleetUpgrade's status, as JSON. */
  readonly statusBytes: number;
  /** The real time that each reconcile of the FleetUpgrade took. */
  readonly reconcileMs: readonly number[];
}

const key = { namespace: '', name: 'upgrade' };
const STEP_MS = 20_000;
/** An upgrade that has not completed by then counts its remaining resources as violations. */
const LIMIT_MS = 60 * 86_400_000;

/**
 * Upgrades a random fleet on an in-memory API server in virtual time. Meanwhile, the operator restarts, and an administrator
 * pauses the upgrade, and resumes it after each halt without the failed resource.
 */
export async function simulate(seed: number, size: number): Promise<Outcome> {
  const random = seededRandom(seed);
  const clock = new VirtualClock(startTimeOf(random));
  const members = populationOf(random, size);
  const byName = new Map(members.map((member) => [member.name, member]));
  const namespaces = [...new Set(members.map(({ namespace }) => namespace))];
  const model = new ApiServerModel({ clock, random, crds: definitions, namespaces, historyLimit: 1_000 });
  const { client } = createModelCluster(model, { userAgent: 'user' });
  const ledger = new UpgradeRecord(members);
  const current = (): FleetUpgrade => model.peek(FleetUpgrade, key) as FleetUpgrade;
  const memberNamed = (name: string): Member => byName.get(name) as Member;
  const pods: Pods = {
    readyTimeOf: (name) => ledger.readyTimeOf(memberNamed(name)),
    upgrade: (name) => ledger.recordUpgrade(memberNamed(name), current(), clock.now()),
  };
  const reconcileMs: number[] = [];
  const startOperator = (): (() => Promise<void>) => {
    const fleet = fleetUpgradeController({ catalog: { orderBook: images, sequenceCounter: images } });
    const standIns = [standInController('OrderBook', pods), standInController('SequenceCounter', pods)];
    const cluster = createModelCluster(model, { userAgent: 'operator' });
    return startInMemory(cluster, [timed(fleet, reconcileMs), ...standIns], { clock, random });
  };

  for (const member of members) await client.create(resourceOf[member.kind], objectOf(member) as KubeObject);
  const spec = {
    version: NEW_VERSION,
    selector: { matchLabels: SELECTED_LABELS },
    maxConcurrent: Math.min(100, Math.ceil(size / pick(random, [10, 30]))),
  };
  const upgrade = { apiVersion: 'sluice.dev/v1alpha1', kind: 'FleetUpgrade', metadata: { name: key.name }, spec };
  let stopOperator = startOperator();
  await clock.advance(STEP_MS);
  await client.create<KubeObject>(FleetUpgrade, upgrade);

  const counts = { halts: 0, pauses: 0, restarts: 0, statusBytes: 0 };
  while (current().status?.completionTime === undefined && clock.monotonic() < LIMIT_MS) {
    await clock.advance(random() * 2 * STEP_MS);
    const { status, spec: edited } = current();
    counts.statusBytes = Math.max(counts.statusBytes, JSON.stringify(status).length);
    // Disturb the upgrade only while it is active, because most of the simulated time passes between windows.
    const chance = status?.active === undefined ? 1 : random();
    if (status?.failure !== undefined) {
      const { namespace, name } = status.failure;
      await clock.advance(random() * 3_600_000);
      ledger.recordHalt(memberNamed(name));
      await client.mergePatch(FleetUpgrade, key, {
        metadata: { annotations: { [RESUME_ANNOTATION]: String(++counts.halts) } },
        spec: { exclude: [...(edited.exclude ?? []), { namespace, name }] },
      });
    } else if (chance < 0.05) {
      counts.pauses++;
      await client.mergePatch(FleetUpgrade, key, { spec: { paused: true } });
      await clock.advance(random() * 600_000);
      await client.mergePatch(FleetUpgrade, key, { spec: { paused: false } });
    } else if (chance < 0.05 + Math.min(0.1, 30 / size)) {
      counts.restarts++;
      await stopOperator();
      await clock.advance(random() * 120_000);
      stopOperator = startOperator();
    }
  }
  await stopOperator();
  const simulatedHours = clock.monotonic() / 3_600_000;
  return { violations: ledger.close(), upgraded: ledger.upgraded, ...counts, simulatedHours, reconcileMs };
}

function timed(controller: Controller, durations: number[]): Controller {
  return {
    ...controller,
    reconcile(...args) {
      const started = performance.now();
      return controller.reconcile(...args).finally(() => durations.push(performance.now() - started));
    },
  };
}
