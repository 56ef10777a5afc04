/**
 * `make book-failover`: a book with three members on the kind cluster loses its leader again and again, under orders from a client in the
 * cluster that keeps a ledger of its own. Prints one line of JSON at its end, and exits with 1 when an order was lost, is there twice, or was not shown.
 */
import { parseArgs } from 'node:util';
import { replaceWhoWaits } from '../deploy/containers.ts';
import { countOf } from '../deploy/ground.ts';
import { gap } from '../deploy/silence.ts';
import { during } from '../screen/screen.ts';
import { type Fault, faults, kinds } from './faults.ts';
import { USUAL_RATE } from './order-flow.ts';
import { judge, Scene, type Seen } from './scene.ts';

interface Loss extends Seen {
  readonly fault: Fault;
}

async function lose(scene: Scene, fault: Fault): Promise<Loss> {
  await replaceWhoWaits(scene, scene.pods);
  const leader = await scene.settled();
  const follower = scene.pods.find((pod) => pod !== leader) ?? '';
  const { client, kubectl, namespace } = scene;
  const seen = await scene.watch(() => fault.befall({ client, kubectl, namespace, leader, follower }));
  return { fault, ...seen };
}

const { values } = parseArgs({
  options: {
    failures: { type: 'string', default: '20' },
    only: { type: 'string', default: '' },
    rate: { type: 'string', default: String(USUAL_RATE) },
  },
});
const failures = countOf('failures', values.failures, 10_000);
const chosen = faults.filter(({ name }) => name.includes(values.only));
if (chosen.length === 0) {
  console.error(`--only must be part of one of: ${faults.map(({ name }) => name).join('; ')}`);
  process.exit(2);
}
const scene = await Scene.prepare('book-failover', { rate: countOf('rate', values.rate, 1_000) });
// Ctrl-C: no more failures after the one under way, and what was answered until then is judged all the same.
let isEnough = false;
process.once('SIGINT', () => {
  isEnough = true;
});
const losses = await during(scene.screen, 'failures', async (step) => {
  const found: Loss[] = [];
  while (!isEnough && found.length < failures) {
    const loss = await lose(scene, chosen[found.length % chosen.length] as Fault);
    found.push(loss);
    step.update(
      `${found.length} of ${failures}: ${loss.fault.name}, ${loss.silenceMs} ms without an answer; DNS ${loss.controlMs} ms`,
    );
  }
  return found;
});
const ledger = await during(scene.screen, 'every order', () => scene.end());
const ofKind = (kind: Fault['kind']): readonly Loss[] => losses.filter(({ fault }) => fault.kind === kind);
const seen = kinds.filter((kind) => ofKind(kind).length > 0);
const gapsOf = (time: 'silenceMs' | 'controlMs'): object =>
  Object.fromEntries(seen.map((kind) => [kind, gap(ofKind(kind), time)]));
const gapMs = gapsOf('silenceMs');
const controlMs = gapsOf('controlMs');
const falseFailovers = ofKind('freeze').filter(({ hasNewLeader }) => hasNewLeader).length;
console.log(JSON.stringify({ failures: losses.length, ...ledger, falseFailovers, gapMs, controlMs }));
judge(ledger);
