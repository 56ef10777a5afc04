import { copyFile } from 'node:fs/promises';
import type { AppDeployment } from '@sluice/api';
import { ConfigMap, Job, Lease, pause, systemClock } from '@sluice/runtime';
import { seededRandom } from '@sluice/runtime/testing';
import { Client } from 'pg';
import { expect } from 'vitest';
import { hostAddress, loadImages } from '../../hack/local/cluster/env.ts';
import { buildGoRelease, goReleases } from '../../hack/local/cluster/from-source/go-releases.ts';
import { buildProgramImage } from '../../hack/local/cluster/from-source/program-image.ts';
import { startReloader } from '../../test-harness/servers/controllers.ts';
import { startPostgres } from '../../test-harness/servers/postgres.ts';
import { conditionOf, killContainer, waitFor } from '../fixtures/cluster.ts';
import { type Drill, drill } from '../fixtures/drill.ts';
import { kubectlSluice } from '../fixtures/plugin.ts';
import { complete, patient, readinessProbe, scene, spec, useShop } from '../fixtures/shop.ts';
import { countVariable } from '../fixtures/variables.ts';

const seed = countVariable('SEED', 1, 2 ** 31);

/** Requests the revision's own address, and fails unless that revision responds and works. */
const smokeTest = `
  const { SLUICE_REVISION_URL: url, SLUICE_VERSION: version } = process.env;
  const body = await (await fetch(url)).text();
  console.log(url + ' responded with ' + body);
  process.exit(body === version && !body.includes('broken') ? 0 : 1);`;

const migrations = {
  1: { '001_orders.sql': 'create table orders (id int);' },
  2: { '002_price.sql': 'alter table orders add price int;' },
  bad: { '003_typo.sql': 'alter table ordres add note text;' },
  3: { '003_note.sql': 'alter table orders add note text;' },
};

const isAborted = (version: string) => (app: AppDeployment) => {
  const { to, aborted, completionTime } = app.status?.lastRollout ?? {};
  return to === version && aborted?.reason === 'GateFailed' && completionTime !== undefined;
};

/** Kills the leading operator at random moments until `signal` aborts. Resolves to the number of kills. */
async function killOperators(cluster: Drill, signal: AbortSignal): Promise<number> {
  const { client, kubectl } = cluster;
  const random = seededRandom(seed);
  const leader = async () =>
    (await client.get(Lease, { namespace: 'sluice-system', name: 'sluice-operator' }))?.spec?.holderIdentity;
  for (let kills = 0; ; kills++) {
    await pause(systemClock, 500 + 6_000 * random(), signal).catch(() => undefined);
    if (signal.aborted) return kills;
    const killed = await waitFor('an operator leads', async () => (await leader()) || undefined);
    const [pod = ''] = killed.split('_');
    await killContainer(cluster, 'sluice-system', pod);
    // A new pod starts sooner than a container that has crashed repeatedly.
    await kubectl('-n', 'sluice-system', 'delete', 'pod', pod, '--wait=false');
    await waitFor('another operator leads', async () => ![killed, '', undefined].includes(await leader()));
  }
}

drill(
  'migrations run once and failed versions get no request, while the operator is killed',
  ['app-deployment', 'operator'],
  async (context) => {
    const { client, cleanUp, screen } = context;
    await useShop();
    const tern = `sluice/tern:${goReleases.tern.version}`;
    await buildProgramImage(tern, async (path) => copyFile((await buildGoRelease(goReleases.tern)).program, path));
    await loadImages([tern]);
    const postgres = await startPostgres(await hostAddress());
    cleanUp.defer(() => postgres.stop());
    const query = async (database: string, text: string): Promise<unknown[]> => {
      const connection = new Client(`${postgres.url}/${database}?user=sluice`);
      await connection.connect();
      return (await connection.query({ text, rowMode: 'array' }).finally(() => connection.end())).rows.flat();
    };
    await query('postgres', 'create database shop');

    await scene(async ({ namespace, apply, reaches, load, seesMore, read }) => {
      const gates = [
        {
          name: 'migrate',
          before: 'Pods',
          job: {
            image: tern,
            args: ['migrate', '-m', '/migrations', '--conn-string', `${postgres.url}/shop?user=sluice`],
          },
        },
        {
          name: 'smoke',
          before: 'Traffic',
          job: { args: ['--input-type=module', '-e', smokeTest], command: ['node'] },
        },
        { name: 'hook', before: 'Traffic', webhook: { url: 'http://$(SLUICE_REVISION_HOST):8080/' } },
      ];
      const release = async (version: string, data: Record<string, string>): Promise<void> => {
        screen.line(`releasing version ${version}`);
        const name = `migrations-${version}`;
        await client.create(ConfigMap, { apiVersion: 'v1', kind: 'ConfigMap', metadata: { namespace, name }, data });
        await apply(mounting(spec(version, {}, { ...patient, replicas: 2, gates }), name));
      };
      await release('1', migrations[1]);
      await reaches('version 1', complete('1'));
      await load();
      const stop = cleanUp.adopt(new AbortController(), (controller) => controller.abort());
      const killing = killOperators(context, stop.signal);

      await release('2', { ...migrations[1], ...migrations[2] });
      await reaches('version 2', complete('2'));
      await release('typo', { ...migrations[1], ...migrations[2], ...migrations.bad });
      const { status } = await reaches('the migration has failed', isAborted('typo'));
      expect(status?.lastRollout?.gates).toMatchObject([
        { name: 'migrate', phase: 'Failed', log: expect.stringContaining('"ordres" does not exist') },
      ]);
      const followed = await kubectlSluice(namespace, ['rollout', 'status', 'shop']);
      expect([followed.code, followed.stdout]).toEqual([1, expect.stringContaining('"ordres" does not exist')]);
      await release('broken', { ...migrations[1], ...migrations[2], ...migrations[3] });
      await reaches('the smoke test has failed', isAborted('broken'));
      expect(conditionOf(await read(), 'Progressing')?.message).toContain('responded with broken');
      stop.abort();
      const kills = await killing;

      expect((await kubectlSluice(namespace, ['rollout', 'undo', 'shop'])).code).toBe(0);
      await reaches('version 2 again', complete('2'));
      const { failed, bodies } = await seesMore(20);
      // Each run of the migration tool opens one session.
      const [sessions] = await query('postgres', "select sessions::int from pg_stat_database where datname = 'shop'");
      const columns = await query(
        'shop',
        "select column_name from information_schema.columns where table_name = 'orders' order by ordinal_position",
      );
      context.report({
        seed,
        kills,
        releases: 4,
        migrationRuns: sessions,
        failedRequests: failed,
        requestsByVersion: bodies,
      });
      expect({ sessions, columns, failed, versions: Object.keys(bodies) }).toEqual({
        sessions: 4,
        columns: ['id', 'price', 'note'],
        failed: 0,
        versions: ['1', '2'],
      });
      expect(kills).toBeGreaterThan(0);
    });
  },
);

/** Adds a volume with the migrations to the app's container. */
function mounting(base: object, configMap: string): object {
  const app = structuredClone(base) as AppDeployment['spec'];
  app.template?.spec?.volumes?.push({ name: 'migrations', configMap: { name: configMap } });
  app.template?.spec?.containers?.[0]?.volumeMounts?.push({ name: 'migrations', mountPath: '/migrations' });
  return app;
}

drill(
  'a ConfigMap change is released and rolled back, and Reloader restarts the pods for a Secret',
  ['app-deployment'],
  async ({ client, kubectl, cleanUp }) => {
    await useShop();
    await scene(async ({ namespace, apply, reaches, load, counts, seesMore }) => {
      const edit = (kind: string, name: string, field: string, data: object) =>
        kubectl('-n', namespace, 'patch', kind, name, '-p', JSON.stringify({ [field]: data }));
      const serves = (body: string) =>
        waitFor(`responses with ${body}`, async () => {
          const before = (await counts()).bodies;
          const { bodies } = await seesMore(20);
          return (
            Object.keys(bodies)
              .filter((one) => bodies[one] !== before[one])
              .join() === body
          );
        });
      await kubectl('-n', namespace, 'create', 'configmap', 'settings', '--from-literal=COLOR=red');
      await kubectl('-n', namespace, 'create', 'secret', 'generic', 'keys', '--from-literal=KEY=1');
      cleanUp.defer(await startReloader(namespace));
      const container = {
        name: 'app',
        command: ['node', '/code/app.js'],
        envFrom: [{ configMapRef: { name: 'settings' } }, { secretRef: { name: 'keys' } }],
        env: [{ name: 'V', value: '$(COLOR)-$(KEY)' }],
        volumeMounts: [{ name: 'code', mountPath: '/code' }],
        readinessProbe: readinessProbe(8080),
      };
      const template = {
        metadata: { annotations: { 'reloader.stakater.com/auto': 'true' } },
        spec: { containers: [container], volumes: [{ name: 'code', configMap: { name: 'code' } }] },
      };
      const script =
        "const { COLOR } = process.env; console.log('checking', COLOR); if (COLOR === 'black') setInterval(() => {}, 1000);";
      const hang = { command: ['node', '-e', script] };
      const gates = [{ name: 'check', before: 'Traffic', timeoutSeconds: 20, job: hang }];
      await apply(spec('1', {}, { ...patient, replicas: 2, template, gates, configMaps: [{ name: 'settings' }] }));
      await reaches('version 1', complete('1'));
      await load();

      await edit('configmap', 'settings', 'data', { COLOR: 'blue' });
      expect(await kubectlSluice(namespace, ['rollout', 'status', 'shop'])).toMatchObject({
        code: 0,
        stdout: expect.stringContaining('gate check'),
      });
      await serves('blue-1');
      expect((await kubectlSluice(namespace, ['rollout', 'undo', 'shop'])).code).toBe(0);
      await serves('red-1');
      expect((await client.get(ConfigMap, { namespace, name: 'settings' }))?.data).toEqual({ COLOR: 'red' });

      await edit('configmap', 'settings', 'data', { COLOR: 'black' });
      const { status } = await reaches('the gate has timed out', isAborted('1'));
      expect(status?.lastRollout?.gates).toMatchObject([
        { message: 'It timed out after 20 s.', log: 'checking black' },
      ]);
      const gateRuns = async () => (await client.list(Job, { namespace })).items.map(({ metadata }) => metadata.uid);
      const runs = await gateRuns();
      await edit('secret', 'keys', 'stringData', { KEY: '2' });
      await serves('red-2');
      const { failed, bodies } = await counts();
      expect([failed, Object.keys(bodies)]).toEqual([0, ['red-1', 'blue-1', 'red-2']]);
      expect([runs.length, await gateRuns()]).toEqual([3, runs]);
    });
  },
);
