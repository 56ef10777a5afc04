import { ledgerName } from '@sluice/contract';
import { Lease } from '@sluice/runtime';
import { expect } from 'vitest';
import { deleteCrashLoopingPods, freezeContainer, killContainer } from '../../hack/local/deploy/containers.ts';
import { gap } from '../../test-harness/statistics/statistics.ts';
import { counterOf, isReady } from '../fixtures/counter.ts';
import { drill } from '../fixtures/drill.ts';
import { finishNumberFlow, startNumberFlow } from '../fixtures/number-flow.ts';
import { linesDuring, longestOutage, waitForResponses } from '../fixtures/outage.ts';
import { countVariable, selectOnly } from '../fixtures/variables.ts';

const outages = countVariable('OUTAGES', 30, 10_000);
const kinds = selectOnly(['upgrade', 'kill', 'pod', 'freeze'] as const, String);
const FREEZE_MS = 5_000;

drill(
  'a counter keeps its order through upgrades and failures of its holder',
  ['sequence-counter'],
  async (context) => {
    const { client, kubectl, namespace, images } = context;
    const counter = counterOf(context);
    await counter.apply();
    const flow = await startNumberFlow(client, kubectl, {
      namespace,
      counter: counter.key.name,
      image: images['node-app'],
    });
    await waitForResponses(flow, 500);
    const inject = async (kind: (typeof kinds)[number], index: number): Promise<void> => {
      // A configuration change replaces every pod.
      if (kind === 'upgrade') return counter.apply({ outageBudgetSeconds: 601 + index });
      const ledger = await client.get(Lease, { namespace, name: ledgerName(counter.key.name) });
      const holder = { namespace, name: ledger?.spec?.holderIdentity?.split('/', 1)[0] ?? '' };
      if (kind === 'kill') await killContainer(client, holder);
      else if (kind === 'pod')
        await kubectl('-n', namespace, 'delete', 'pod', holder.name, '--grace-period=0', '--force');
      else await freezeContainer(client, holder, 'sequence-counter', FREEZE_MS);
    };

    const seen = await context.rounds('outages', outages, async (index, step) => {
      const kind = kinds[index % kinds.length] as (typeof kinds)[number];
      await deleteCrashLoopingPods(context, counter.pods);
      await counter.reaches('Ready', isReady);
      const before = (await flow.lines()).at(-1);
      const lines = await linesDuring(flow, () => inject(kind, index));
      const rise = (of: 'answers' | 'failed' | 'slow') => (lines.at(-1)?.[of] ?? 0) - (before?.[of] ?? 0);
      const silenceMs = longestOutage(lines);
      step.update(`${kind}; unavailable for ${silenceMs} ms`);
      return { kind, silenceMs, answers: rise('answers'), failed: rise('failed'), slow: rise('slow') };
    });

    const totals = await finishNumberFlow(flow);
    const byKind = Array.from(
      Map.groupBy(seen, ({ kind }) => kind),
      ([kind, own]) => {
        const sum = (of: 'answers' | 'failed' | 'slow') => own.reduce((total, one) => total + one[of], 0);
        const slowShare = Number((sum('slow') / sum('answers')).toFixed(4));
        return [kind, { outages: own.length, gapMs: gap(own, 'silenceMs'), failed: sum('failed'), slowShare }];
      },
    );
    context.report({ ...totals, ...Object.fromEntries(byKind) });
    expect(totals).toMatchObject({ duplicates: 0, isInverted: false });
  },
);
