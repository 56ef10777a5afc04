import { PREVIOUS_RELEASE, RELEASE, SequenceCounter, supportedReleases } from '@sluice/api';
import { type KubeObject, StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { installation } from '../../testing/previous-release/installation.ts';

test('the only replica of a counter with an external store runs until an upgraded one is ready', async () => {
  const { client, model, reconcile } = installation(supportedReleases);
  const key = { namespace: 'shop', name: 'numbers' };
  const store = { type: 'Redis', redis: { secretName: 'redis' } };
  const spec = { version: PREVIOUS_RELEASE, replicas: 1, store, auth: { allowAnonymous: true } };
  const manifest = { apiVersion: 'sluice.dev/v1alpha1', kind: 'SequenceCounter', metadata: key, spec };
  await client.create<KubeObject>(SequenceCounter, manifest);
  const replicasAt = async (currentRevision: string, updateRevision: string) => {
    const live = model.peek(StatefulSet, key) as StatefulSet;
    const status = { replicas: 1, observedGeneration: live.metadata.generation, currentRevision, updateRevision };
    await client.mergePatch(StatefulSet, key, { status }, { subresource: 'status' });
    await reconcile();
    return model.peek(StatefulSet, key)?.spec?.replicas;
  };
  await reconcile();
  expect(await replicasAt('old', 'old')).toBe(1);
  await client.mergePatch(SequenceCounter, key, { spec: { version: RELEASE } });
  expect(await replicasAt('old', 'old')).toBe(2);
  expect(await replicasAt('old', 'new')).toBe(2);
  expect(await replicasAt('new', 'new')).toBe(1);
});
