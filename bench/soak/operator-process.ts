import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { openSync } from 'node:fs';
import { mkdir, readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { RELEASE } from '@sluice/api';
import { eventually, HopelessError } from '@sluice/runtime';
import { readDockerfile } from '../../hack/build/images/dockerfile.ts';
import { imageSources } from '../../hack/build/images/sources.ts';
import { writeBundle } from '../../test-harness/leak-check/bundles.ts';
import { writePodCredentials } from '../../test-harness/leak-check/pod-credentials.ts';
import type { Holdings } from './probe.ts';

const root = resolve(import.meta.dirname, '../..');
const place = join(root, '.cache/soak');

/** The operator as shipped: the bundle from its image, run by Node. */
export interface OperatorProcess {
  holdings(): Promise<Holdings>;
  /** Returns the response body of /metrics. */
  metrics(): Promise<string>;
  /** Returns the sum of a metric's series that match `labels`. */
  metric(name: string, labels?: RegExp): Promise<number>;
  stop(): Promise<void>;
}

/**
 * Starts the operator against a cluster and resolves when its caches are synced. It connects and sizes its heap as in its
 * pod, and logs to `.cache/soak/<name>.log`.
 */
export async function startOperator(
  name: string,
  kubeconfig: string,
  flags: readonly string[] = [],
  memoryLimitMb = 512,
): Promise<OperatorProcess> {
  const folder = join(place, name);
  await mkdir(folder, { recursive: true });
  const { override, env } = await writePodCredentials(kubeconfig, folder);
  const { entry, dockerfile } = imageSources.operator;
  const bundle = await writeBundle(folder, entry, [override]);
  const { Entrypoint = [] } = readDockerfile(await readFile(join(root, dockerfile), 'utf8'), {}).config;
  // V8 limits its heap to half of a container's memory.
  const nodeFlags = [...Entrypoint.slice(1, -1), `--max-old-space-size=${memoryLimitMb / 2}`];
  const catalog = join(place, 'catalog.json');
  const images = { drain: 'drain:1', orderBook: { [RELEASE]: 'book:1' }, sequenceCounter: { [RELEASE]: 'counter:1' } };
  // The operator parses the image catalog as YAML, and JSON is valid YAML.
  await writeFile(catalog, JSON.stringify(images));
  const logFile = join(place, `${name}.log`);
  const log = openSync(logFile, 'w');
  const probe = await writeBundle(folder, join(import.meta.dirname, 'probe.ts'));
  const args = ['--expose-gc', '--import', probe, bundle, '--catalog', catalog, '--metrics-port', '0', ...flags];
  const child = spawn(process.execPath, [...nodeFlags, ...args], {
    env: { ...process.env, ...env },
    stdio: ['ignore', log, log, 'ipc'],
  });
  const port = await portOf(child, logFile);
  const metrics = async (): Promise<string> => (await fetch(`http://127.0.0.1:${port}/metrics`)).text();
  return {
    metrics,
    async holdings() {
      const answered = once(child, 'message', { signal: AbortSignal.timeout(60_000) });
      child.send('holdings');
      return (await answered)[0] as Holdings;
    },
    async metric(metric, labels = /./) {
      const lines = (await metrics()).split('\n');
      const series = lines.filter(
        (line) => /^[{ ]/.test(line.slice(metric.length)) && line.startsWith(metric) && labels.test(line),
      );
      return series.reduce((sum, line) => sum + Number(line.slice(line.lastIndexOf(' '))), 0);
    },
    async stop() {
      if (child.exitCode !== null || child.signalCode !== null) return;
      const gone = once(child, 'exit');
      child.kill('SIGTERM');
      await gone;
    },
  };
}

/** Waits for the log line that reports synced caches and returns the port in it. */
function portOf(child: ChildProcess, logFile: string): Promise<number> {
  return eventually('the operator is ready', { limitMs: 60_000, everyMs: 100 }, async () => {
    const text = await readFile(logFile, 'utf8');
    const port = /"port":(\d+)/.exec(text)?.[1];
    if (port !== undefined) return Number(port);
    if (child.exitCode === null) return undefined;
    throw new HopelessError(`the operator exited with code ${child.exitCode}: ${text.slice(-500)}`);
  });
}
