import { SequenceCounter } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import type { Step } from '../../../cli/screen/screen.ts';
import { runCounterLoad } from '../../../workloads/sequence-counter/testing/load/run-counter-load.ts';
import { applyCounter } from '../../fixtures/counter.ts';
import { type ForeignCluster, NAMESPACE, patience } from './cluster.ts';
import { poolSettings } from './restrictions.ts';

const NUMBERS = 2_000;
const key = { namespace: NAMESPACE, name: 'invoices' };

/** Takes numbers from a three-replica counter while its holder is killed, and returns how many were duplicates. */
export async function takeNumbers(cluster: ForeignCluster, step: Step): Promise<number> {
  step.update('starting three replicas');
  const spec = {
    replicas: 3,
    pod: poolSettings,
    auth: { allowAnonymous: true, allowAnonymousExposure: true },
    service: { type: 'NodePort' },
    networkPolicy: { mode: 'Disabled' },
  } as const;
  await applyCounter(cluster.client, key, spec);
  const holder = await eventually('three ready replicas and a holder', patience, async () => {
    const status = (await cluster.client.get(SequenceCounter, key))?.status;
    return status?.readyReplicas === 3 && status.holder?.split('/')[0];
  });
  const { duplicates } = await runCounterLoad({
    baseUrl: await cluster.urlOf(key.name),
    numbers: NUMBERS,
    clients: 4,
    beforeRequest: async (index) => {
      if (index === NUMBERS / 2) await cluster.kubectl('delete', 'pod', holder, '--grace-period=0', '--force');
    },
    onProgress: ({ answers }) => step.update(`${answers} of ${NUMBERS} numbers`),
  });
  return duplicates;
}
