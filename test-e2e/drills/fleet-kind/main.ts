/**
 * `make fleet-kind`: upgrades three order books and three counters on the kind cluster under load, first to a working
 * version, then to a broken one, and then to its fix. Prints one line of JSON, and exits with 1 if a check failed.
 */
import { during } from '../../../cli/screen/screen.ts';
import { FleetEnvironment, versions } from './fleet-environment.ts';

const environment = await FleetEnvironment.prepare();
const { screen } = environment;

const first = await during(screen, `upgrade to ${versions.next}`, (step) =>
  environment.upgrade({ version: versions.next }, step),
);
const upgraded = await environment.countRunning(versions.next);

const broken = await during(screen, `upgrade to the broken ${versions.broken}`, (step) =>
  environment.upgrade({ version: versions.broken, progressDeadlineSeconds: 45 }, step),
);
const brokenReached = await environment.countTouchedBy(versions.broken);

await during(screen, `upgrade to ${versions.fixed}`, (step) =>
  environment.upgrade({ version: versions.fixed, includeUnready: true, waves: [100], maxConcurrent: 3 }, step),
);
const repaired = await environment.countRunning(versions.fixed);

const totals = await during(screen, 'verify all orders and numbers', () => environment.end());
const haltedInWave = broken.failure === undefined ? null : broken.wave;
const result = { resources: environment.size, upgraded, haltedInWave, brokenReached, repaired, ...totals };
console.log(JSON.stringify(result));

const checks = [
  first.failure === undefined && upgraded === environment.size,
  // The first wave has one order book and one counter.
  haltedInWave === 1 && brokenReached === 2,
  repaired === environment.size,
  totals.lost === 0 && totals.duplicates === 0 && totals.specChanges === 0,
];
process.exitCode = checks.every(Boolean) ? 0 : 1;
