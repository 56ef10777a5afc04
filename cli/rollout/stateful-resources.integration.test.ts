import { SequenceCounter } from '@sluice/api';
import { RESTARTED_ANNOTATION } from '@sluice/contract';
import { Pod, StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { sequenceCounterController } from '../../operator/controllers/sequence-counter/controller.ts';
import { catalog } from '../../operator/controllers/testing/scenarios/catalog.ts';
import { operatedNamespace } from '../testing/operated-namespace.ts';
import { failed, succeeded } from '../testing/results.ts';
import { addRolloutCommands } from './command.ts';

const patience = { timeout: 60_000 };

test('a paused counter scales but keeps its pods, and a restart replaces them', async () => {
  const runner = async () => ({ url: '', stop: async () => {} });
  const controllers = [sequenceCounterController({ catalog })];
  const { client, namespace, sluice, create, until } = await operatedNamespace(addRolloutCommands, controllers, runner);
  const key = { namespace, name: 'ids' };
  const firstPod = async () => (await client.get(Pod, { namespace, name: 'ids-0' }))?.metadata;
  await create(SequenceCounter, 'ids', { replicas: 1, ordering: 'Unique', auth: { allowAnonymous: true } });
  await until(SequenceCounter, 'ids', 'Ready');
  const original = await firstPod();

  expect(await sluice('rollout pause seqc/ids')).toEqual(succeeded('ids: paused'));
  expect(await sluice('rollout restart seqc/ids')).toEqual(failed('rollout resume seqc/ids'));
  await client.mergePatch(SequenceCounter, key, { spec: { accessLog: true, replicas: 2 } });
  expect((await until(SequenceCounter, 'ids', 'Ready', 'Paused')).message).toContain('rollout resume seqc/ids');
  expect(await client.get(StatefulSet, key)).toMatchObject({
    spec: { updateStrategy: { rollingUpdate: { partition: 1_000 } } },
    status: { readyReplicas: 2, currentReplicas: 2 },
  });
  expect((await firstPod())?.uid).toBe(original?.uid);

  expect(await sluice('rollout resume seqc/ids')).toEqual(succeeded('ids: resumed'));
  await until(SequenceCounter, 'ids', 'Ready');
  expect((await firstPod())?.uid).not.toBe(original?.uid);
  expect(await sluice('rollout restart seqc/ids')).toEqual(succeeded('restarting pods'));
  await expect.poll(async () => (await firstPod())?.annotations?.[RESTARTED_ANNOTATION], patience).toBeDefined();
});
