import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { afterAll, beforeAll, describe, inject, test } from 'vitest';
import { LONG_TAG, NEWER_KUBERNETES_TAG } from '../../../../test-harness/tier.ts';
import { connectKubeconfig } from '../../kube/index.ts';
import { suite } from './suite.ts';
import { type Bed, createWorld, installWidgets } from './world.ts';

let bed: Bed;

beforeAll(async () => {
  bed = {
    cluster: await connectKubeconfig({ path: inject('kubeconfig') }, { userAgent: 'conformance/1.0' }),
    pass: () => sleep(20),
    compact: () => compactEtcd(inject('etcd')),
  };
  await installWidgets(bed);
});

afterAll(() => bed.cluster.close());

// In the short tier, differential.integration.test.ts compares the model with the real server.
for (const [topic, cases] of suite) {
  describe(topic, { tags: LONG_TAG }, () => {
    for (const { name, run } of cases) {
      const tags = name.includes('streaming list') ? [NEWER_KUBERNETES_TAG] : [];
      test(name, { tags }, async () => run(await createWorld(bed, `case-${randomUUID().slice(0, 8)}`)));
    }
  });
}

/** Compacts etcd through its JSON gateway. The API server would only do so after five to ten minutes. */
async function compactEtcd(etcd: string): Promise<void> {
  const call = async (path: string, body: object): Promise<unknown> => {
    const answer = await fetch(`${etcd}/v3/kv/${path}`, { method: 'POST', body: JSON.stringify(body) });
    if (!answer.ok) throw new Error(`etcd: ${await answer.text()}`);
    return answer.json();
  };
  const { header } = (await call('range', { key: 'AA==' })) as { header: { revision: string } };
  await call('compaction', { revision: header.revision });
}
