import { SequenceCounter } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import { openPort } from '../../../../hack/local/deploy/expose.ts';
import { patience } from '../drill-environment.ts';
import { argumentsOf, workloads } from '../workloads.ts';
import { type Fault, wrongSpec } from './fault.ts';

const NODE_PORT = 30088;
const tooLittleMemory = { memory: '20Mi' };

export const counterFaults: readonly Fault[] = [
  {
    name: 'out-of-memory',
    workload: workloads.tickets,
    alert: 'SluiceCounterDown',
    cause: /Problem: OOMKilled/,
    remedy: ['apply'],
    inject: wrongSpec({ pod: { resources: { requests: tooLittleMemory, limits: tooLittleMemory } } }),
  },
  {
    name: 'lost-ledger',
    workload: workloads.westInvoices,
    alert: 'SluiceCounterRegressed',
    cause: /Problem: LedgerMissing/,
    remedy: ['advance'],
    /** Deletes the counter with its ledger, and restores it as a cluster backup tool does. */
    async inject({ client, kubectl }, counter) {
      const key = { namespace: counter.namespace, name: counter.name };
      const saved = await eventually('the counter exists', patience, () => client.get(SequenceCounter, key));
      await kubectl('delete', ...argumentsOf(counter), '--timeout=120s');
      await client.create(SequenceCounter, {
        ...saved,
        metadata: { ...key, annotations: { ...saved.metadata.annotations } },
      });
      return { choose: () => ({ COUNTER: 'default', NUMBER: '1000000', REASON: 'restored from a cluster backup' }) };
    },
  },
  {
    name: 'exhausted-counter',
    workload: workloads.eastInvoices,
    alert: 'SluiceCounterExhausted',
    cause: /Problem: CounterExhausted\n.*coupons/,
    remedy: ['raise-max'],
    async inject({ client }, { namespace, name }) {
      const counter = 'coupons';
      const selector = { 'app.kubernetes.io/instance': name };
      await openPort(client, { namespace, selector, targetPort: 'http', nodePort: NODE_PORT });
      await eventually('the counter has no numbers left', { ...patience, everyMs: 50 }, async () => {
        const response = await fetch(`http://127.0.0.1:${NODE_PORT}/v1/next`, {
          method: 'POST',
          headers: { 'content-type': 'application/json' },
          body: JSON.stringify({ counter, count: 1_000 }),
          signal: AbortSignal.timeout(10_000),
        });
        return (await response.text()).includes('SLUICE_COUNTER_EXHAUSTED');
      });
      return { labels: { counter }, choose: () => ({ INDEX: '1', MAX: '100000000' }) };
    },
  },
];
