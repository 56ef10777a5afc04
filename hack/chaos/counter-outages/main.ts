/**
 * `make counter-outages`: repeatedly upgrades a three-replica counter on the kind cluster and disrupts the replica that
 * holds the ledger's lease, while clients request numbers. Prints one line of JSON when it finishes, and exits with 1
 * if a number was issued twice or out of order.
 */
import { parseArgs } from 'node:util';
import { ledgerName } from '@sluice/contract';
import { Lease } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { buildImages } from '../../build/images/build.ts';
import { loadImages } from '../../local/cluster/env.ts';
import { deleteCrashLoopingPods, freezeContainer, killContainer } from '../../local/deploy/containers.ts';
import { countOf } from '../../test/flags.ts';
import { gap } from '../../test/statistics/statistics.ts';
import { CounterEnvironment, isReady, NAME } from '../counter-stores/counter-environment.ts';
import { linesDuring, longestOutage, waitForResponses } from '../harness/outage.ts';
import { finishNumberFlow, type NumberFlow, startNumberFlow } from './number-flow.ts';

const pods = [0, 1, 2].map((ordinal) => `${NAME}-${ordinal}`);
const FREEZE_MS = 5_000;

interface Outage {
  readonly kind: Kind;
  readonly silenceMs: number;
  readonly answers: number;
  readonly failed: number;
  readonly slow: number;
}

const kinds = ['upgrade', 'kill', 'pod', 'freeze'] as const;
type Kind = (typeof kinds)[number];

async function startFlow({ client, kubectl, namespace }: CounterEnvironment): Promise<NumberFlow> {
  const { 'node-app': image } = await buildImages(['node-app'], { report: () => undefined });
  await loadImages([image]);
  return startNumberFlow(client, kubectl, { namespace, counter: NAME, image });
}

/** Causes an outage of the given kind. `number` is the index of the outage. */
async function inject(environment: CounterEnvironment, kind: Kind, number: number): Promise<void> {
  const { client, kubectl, namespace } = environment;
  if (kind === 'upgrade') {
    // A configuration change replaces every pod.
    await environment.apply({ outageBudgetSeconds: 601 + number });
    await environment.reaches('Ready', isReady);
    return;
  }
  const ledger = await client.get(Lease, { namespace, name: ledgerName(NAME) });
  const holder = { namespace, name: ledger?.spec?.holderIdentity?.split('/', 1)[0] ?? '' };
  if (kind === 'kill') await killContainer(client, holder);
  else if (kind === 'pod') await kubectl('-n', namespace, 'delete', 'pod', holder.name, '--grace-period=0', '--force');
  else await freezeContainer(client, holder, 'sequence-counter', FREEZE_MS);
}

const { values } = parseArgs({
  options: { outages: { type: 'string', default: '30' }, only: { type: 'string', default: '' } },
});
const outages = countOf('outages', values.outages, 10_000);
const chosen = kinds.filter((kind) => kind.includes(values.only));
if (chosen.length === 0) {
  console.error(`--only must be a substring of one of these outage kinds: ${kinds.join(', ')}`);
  process.exit(2);
}
const environment = await CounterEnvironment.prepare('counter-outages');
const flow = await during(environment.screen, 'counter', async () => {
  await environment.apply({});
  await environment.reaches('Ready', isReady);
  const started = await startFlow(environment);
  await waitForResponses(started, 500);
  return started;
});
const seen = await during(environment.screen, 'outages', async (step) => {
  const found: Outage[] = [];
  while (found.length < outages) {
    const kind = chosen[found.length % chosen.length] as Kind;
    await deleteCrashLoopingPods(environment, pods);
    await environment.reaches('Ready', isReady);
    const before = (await flow.lines()).at(-1);
    const lines = await linesDuring(flow, () => inject(environment, kind, found.length));
    const after = lines.at(-1);
    const rise = (of: 'answers' | 'failed' | 'slow'): number => (after?.[of] ?? 0) - (before?.[of] ?? 0);
    const silenceMs = longestOutage(lines);
    found.push({ kind, silenceMs, answers: rise('answers'), failed: rise('failed'), slow: rise('slow') });
    step.update(`${found.length} of ${outages}: ${kind}; unavailable for ${silenceMs} ms`);
  }
  return found;
});
const verdict = await during(environment.screen, 'verify all numbers', () => finishNumberFlow(flow));
await environment.end();
const ofKind = Object.fromEntries(
  chosen.map((kind) => {
    const own = seen.filter((one) => one.kind === kind);
    const sum = (of: 'answers' | 'failed' | 'slow'): number => own.reduce((total, one) => total + one[of], 0);
    const slowShare = Number((sum('slow') / sum('answers')).toFixed(4));
    return [kind, { outages: own.length, gapMs: gap(own, 'silenceMs'), failed: sum('failed'), slowShare }];
  }),
);
console.log(JSON.stringify({ ...verdict, ...ofKind }));
process.exitCode = verdict.duplicates === 0 && !verdict.isInverted ? 0 : 1;
