import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type CounterSettings, variables } from '@sluice/contract';
import { eventually } from '@sluice/runtime';
import { inject } from 'vitest';
import { freePorts } from '../../test-harness/control-plane/free-ports.ts';
import { programPath } from '../../test-harness/programs.ts';
import type { PodRunner } from './local-pods.ts';

/** Runs replicas as processes. Only the Secret `store` exists, and it holds `storeUrl`. */
export function counterPods(storeUrl: string): PodRunner {
  return async ({ pod: { metadata }, configFile, folder }) => {
    const settings = JSON.parse(readFileSync(configFile, 'utf8')) as CounterSettings;
    if (settings.store?.place.split('/')[1] === 'store') writeFileSync(join(folder, 'url'), storeUrl);
    writeFileSync(configFile, JSON.stringify({ ...settings, store: settings.store && { ...settings.store, folder } }));
    const [port, metricsPort] = await freePorts(2);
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
      [variables.metricsPort]: `${metricsPort}`,
    };
    const child = spawn(process.execPath, [programPath('sequence-counter'), ...flags], {
      env,
      stdio: ['ignore', 'ignore', 'inherit'],
    });
    const exited = once(child, 'exit');
    const isReady = async (): Promise<boolean> => (await fetch(`http://127.0.0.1:${metricsPort}/readyz`)).ok;
    await eventually('the replica is ready', { limitMs: 120_000 }, isReady);
    return {
      url: `http://127.0.0.1:${port}`,
      async stop() {
        child.kill();
        await exited;
      },
    };
  };
}
