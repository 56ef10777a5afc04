/**
 * `make book-failover`: repeatedly injects faults, mostly into the leader, in a three-member order book on the kind
 * cluster. An in-cluster client sends orders and records the acknowledgements. Prints one line of JSON at the end, and
 * exits with 1 if an order was lost, duplicated or missing from a read.
 */
import { parseArgs } from 'node:util';
import { during } from '../../../cli/screen/screen.ts';
import { deleteCrashLoopingPods } from '../../local/deploy/containers.ts';
import { countOf } from '../../test/flags.ts';
import { gap } from '../../test/statistics/statistics.ts';
import { BookEnvironment, type ClientObservation, setExitCode } from './book-environment.ts';
import { type Fault, faults, kinds } from './faults.ts';
import { DEFAULT_RATE } from './order-flow.ts';

interface FaultResult extends ClientObservation {
  readonly fault: Fault;
}

async function runFault(environment: BookEnvironment, fault: Fault): Promise<FaultResult> {
  await deleteCrashLoopingPods(environment, environment.pods);
  const leader = await environment.settled();
  const follower = environment.pods.find((pod) => pod !== leader) ?? '';
  const { client, kubectl, namespace } = environment;
  const seen = await environment.watch(() => fault.inject({ client, kubectl, namespace, leader, follower }));
  return { fault, ...seen };
}

const { values } = parseArgs({
  options: {
    failures: { type: 'string', default: '20' },
    only: { type: 'string', default: '' },
    rate: { type: 'string', default: String(DEFAULT_RATE) },
  },
});
const failures = countOf('failures', values.failures, 10_000);
const chosen = faults.filter(({ name }) => name.includes(values.only));
if (chosen.length === 0) {
  console.error(`--only must be a substring of one of these fault names: ${faults.map(({ name }) => name).join('; ')}`);
  process.exit(2);
}
const environment = await BookEnvironment.prepare('book-failover', { rate: countOf('rate', values.rate, 1_000) });
// Ctrl-C stops injecting faults after the current one. The orders acknowledged so far are still verified.
let isInterrupted = false;
process.once('SIGINT', () => {
  isInterrupted = true;
});
const losses = await during(environment.screen, 'inject faults', async (step) => {
  const found: FaultResult[] = [];
  while (!isInterrupted && found.length < failures) {
    const loss = await runFault(environment, chosen[found.length % chosen.length] as Fault);
    found.push(loss);
    step.update(
      `${found.length} of ${failures}: ${loss.fault.name}; unavailable for ${loss.silenceMs} ms; slowest DNS lookup ${loss.controlMs} ms`,
    );
  }
  return found;
});
const totals = await during(environment.screen, 'verify all orders', () => environment.end());
const ofKind = (kind: Fault['kind']): readonly FaultResult[] => losses.filter(({ fault }) => fault.kind === kind);
const seen = kinds.filter((kind) => ofKind(kind).length > 0);
const gapsOf = (time: 'silenceMs' | 'controlMs'): object =>
  Object.fromEntries(seen.map((kind) => [kind, gap(ofKind(kind), time)]));
const gapMs = gapsOf('silenceMs');
const controlMs = gapsOf('controlMs');
const falseFailovers = ofKind('freeze').filter(({ hasNewLeader }) => hasNewLeader).length;
console.log(JSON.stringify({ failures: losses.length, ...totals, falseFailovers, gapMs, controlMs }));
setExitCode(totals);
