import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { SequenceCounter } from '@sluice/api';
import { type CounterSettings, variables } from '@sluice/contract';
import { eventually } from '@sluice/runtime';
import { expect, inject, onTestFinished, test } from 'vitest';
import { sequenceCounterController } from '../../operator/controllers/sequence-counter/controller.ts';
import { catalog } from '../../operator/controllers/testing/scenarios/catalog.ts';
import { freePorts } from '../../test-harness/control-plane/free-ports.ts';
import { programPath } from '../../test-harness/programs.ts';
import { startRedis } from '../../test-harness/servers/redis.ts';
import { LONG_TAG } from '../../test-harness/tier.ts';
import type { PodRunner } from '../testing/local-pods.ts';
import { operatedNamespace } from '../testing/operated-namespace.ts';
import { failed, succeeded } from '../testing/results.ts';
import { addCounterCommands } from './command.ts';

/** Runs replicas as processes. Only the Secret `redis` exists, and it holds `storeUrl`. */
function counterPods(storeUrl: string): PodRunner {
  return async ({ pod: { metadata }, configFile, folder }) => {
    const settings = JSON.parse(readFileSync(configFile, 'utf8')) as CounterSettings;
    if (settings.store?.place === 'Redis/redis') writeFileSync(join(folder, 'url'), storeUrl);
    writeFileSync(configFile, JSON.stringify({ ...settings, store: settings.store && { ...settings.store, folder } }));
    const [port] = await freePorts(1);
    const flags = [
      '--config',
      configFile,
      '--kubeconfig',
      inject('kubeconfig'),
      '--port',
      `${port}`,
      '--peer-port',
      '0',
    ];
    const env = {
      [variables.podName]: metadata.name,
      [variables.podUid]: metadata.uid,
      [variables.podNamespace]: metadata.namespace,
    };
    const child = spawn(process.execPath, [programPath('sequence-counter'), ...flags], {
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const exited = once(child, 'exit');
    const url = `http://127.0.0.1:${port}`;
    await eventually('the replica listens', { limitMs: 120_000 }, () => fetch(`${url}/v1/peek`));
    return {
      url,
      async stop() {
        child.kill();
        await exited;
      },
    };
  };
}

test('numbers keep rising while the ledger moves to Redis, is lost there, is advanced and moves back', {
  tags: LONG_TAG,
  timeout: 600_000,
}, async () => {
  const redis = await startRedis();
  onTestFinished(() => redis.stop());
  const controller = sequenceCounterController({ catalog });
  const { sluice, create, until, urlOf } = await operatedNamespace(
    addCounterCommands,
    [controller],
    counterPods(redis.url),
  );
  const next = async (): Promise<number> => {
    const response = await fetch(`${await urlOf('ids-0')}/v1/next`, { method: 'POST' });
    const body = (await response.json()) as { value: string };
    expect(body).toMatchObject({ value: expect.any(String) });
    return Number(body.value);
  };
  await create(SequenceCounter, 'ids', { replicas: 1, auth: { allowAnonymous: true } });
  await until(SequenceCounter, 'ids', 'Ready');
  const first = await next();
  const peeked = JSON.parse((await sluice('counter peek seqc/ids -o json')).stdout);
  expect(Number(peeked.items[0].highWater)).toBeGreaterThanOrEqual(first);
  expect(await sluice('counter advance ids default=9000000 --reason test')).toEqual(failed('only while'));

  expect(await sluice('counter move ids --to redis --secret typo')).toEqual(failed('cannot use the external store'));
  expect(await sluice('counter move ids --to lease')).toEqual(succeeded('stored in Lease'));
  expect(await sluice('counter move ids --to redis --secret redis --check-only')).toEqual(
    succeeded('can use the store'),
  );
  expect(await sluice('counter move ids --to redis --secret redis')).toEqual(succeeded('stored in Redis/redis'));
  expect(await next()).toBeGreaterThan(first);

  await redis.kill();
  await redis.wipe();
  await redis.start();
  await until(SequenceCounter, 'ids', 'LedgerRegressed');
  expect(await sluice('counter move ids --to lease')).toEqual(failed('is stalled'));
  expect(await sluice('counter advance ids default=1 --reason test')).toEqual(failed('could issue numbers twice'));
  expect(await sluice('counter advance ids default=9000000 --reason test')).toEqual(succeeded('continues above'));
  const resumed = await next();
  expect(resumed).toBeGreaterThan(9_000_000);
  expect(await sluice('counter move ids --to lease')).toEqual(succeeded('stored in Lease'));
  expect(await next()).toBeGreaterThan(resumed);
});
