import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { AppDeployment } from '@sluice/api';
import { controllerOf, Pod } from '@sluice/runtime';
import { beforeAll, describe, expect, test } from 'vitest';
import { deployApps } from '../cli/deploy/deploy-apps.ts';
import { appYaml, directoryWith } from '../cli/testing/app-directory.ts';
import { chartNames, chartPath } from '../cli/testing/charts.ts';
import { attempt } from '../hack/local/cluster/command.ts';
import { baseImage } from '../hack/local/cluster/env.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { type Cluster, conditionOf, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';

// Tests the commands with which a team brings its own app: `deploy-apps PATH` and `kubectl sluice convert`.

let cluster: Cluster;

beforeAll(async () => {
  cluster = await useCluster();
});

describe('an app that is not a sample', { tags: [LONG_TAG] }, () => {
  test('deploy-apps builds its directory, shows why its pods crash, and rolls out the fix', async () => {
    const server = `process.on('SIGTERM', () => process.exit()); require('node:http').createServer((_, response) => response.end()).listen(8080);`;
    const directory = await directoryWith({
      Dockerfile: `FROM ${await baseImage()}\nUSER 65532\nCOPY server.cjs /\nENTRYPOINT ["node", "/server.cjs"]\n`,
      'app.yaml': appYaml('shop'),
      'server.cjs': `console.error('DATABASE_URL is not set'); process.exit(3);`,
    });
    await withNamespace(cluster, async (namespace) => {
      const request = { apps: [directory], namespace };
      const notes: string[] = [];
      const stop = new AbortController();
      const note = (line: string): void => {
        notes.push(line);
        if (line.includes('DATABASE_URL is not set')) stop.abort();
      };
      await deployApps({ ...request, note, signal: AbortSignal.any([stop.signal, AbortSignal.timeout(300_000)]) });
      expect(notes.at(-1)).toMatch(/container app exited with code 3.*\n {2}\| DATABASE_URL is not set/);

      await writeFile(join(directory, 'server.cjs'), server);
      await deployApps({ ...request, wait: false });
      await waitFor('the rollout of the fix', async () => {
        const app = await cluster.client.get(AppDeployment, { namespace, name: 'shop' });
        return conditionOf(app, 'Progressing')?.reason === 'RolloutComplete';
      });
      expect(await deployApps(request)).toMatchObject([
        { succeeded: true, line: expect.stringContaining('unchanged') },
      ]);
    });
  });

  test.for(chartNames)('%s converts and becomes Ready without edits', async (chart) => {
    const text = (await readFile(chartPath(chart), 'utf8'))
      .replaceAll('sluice/go-app:1.0.0', cluster.images['go-app'])
      .replaceAll('sluice/node-app:1.0.0', cluster.images['node-app']);
    const plugin = resolve(import.meta.dirname, '../kubectl-sluice');
    const { code, stdout, stderr } = await attempt(plugin, ['convert', '-f', '-'], { input: text });
    expect(code, stderr).toBe(0);
    const directory = await directoryWith({ 'chart.yaml': text, 'app.yaml': stdout });
    await withNamespace(cluster, async (namespace) => {
      const kubectl = (...args: string[]) => cluster.kubectl('-n', namespace, ...args);
      // Like the charts that they resemble, most of these manifests do not meet the restricted standard.
      await kubectl('label', 'namespace', namespace, '--overwrite', 'pod-security.kubernetes.io/enforce=baseline');
      await kubectl('apply', '-f', join(directory, 'chart.yaml'));
      await kubectl('wait', 'deployment', '--all', '--for', 'condition=Available', '--timeout=5m');
      await kubectl('apply', '-f', join(directory, 'app.yaml'));
      // Run the steps that the command printed.
      const steps = stderr.match(/(?<=^ {4}kubectl )[^#\n]+/gm) ?? [];
      expect(steps.at(-1)).toContain('delete deployment');
      for (const step of steps) await kubectl(...step.trim().split(' '));

      const pods = await waitFor("the Deployment's pods to exit", async () => {
        const { items } = await cluster.client.list(Pod, { namespace });
        return items.every(({ metadata }) => metadata.labels?.['pod-template-hash'] === undefined) && items;
      });
      const [app] = (await cluster.client.list(AppDeployment, { namespace })).items;
      expect(conditionOf(app, 'Ready')?.status).toBe('True');
      expect(pods.map((pod) => controllerOf(pod)?.name)).toEqual(
        Array(app?.spec.replicas).fill(`${app?.metadata.name}-${app?.status?.currentRevision}`),
      );
    });
  });
});
