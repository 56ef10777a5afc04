import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { OrderBook } from '@sluice/api';
import { PersistentVolumeClaim, Pod } from '@sluice/runtime';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { attempt } from '../hack/local/cluster/command.ts';
import { CONTEXT, clusterEnv } from '../hack/local/cluster/env.ts';
import { certificateFolder } from '../libraries/kit/testing/certificates.ts';
import { entraAuth, entraToken } from '../libraries/kit/testing/entra-issuer.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { applyBook, leadershipTermOf, leaderWith } from './fixtures/book.ts';
import { withClient } from './fixtures/book-client.ts';
import { type Cluster, useCluster, waitFor, withNamespace } from './fixtures/cluster.ts';

// Tests the commands of `kubectl sluice` that depend on a kubelet: exec, logs, volumes and init containers.

const long = { tags: LONG_TAG };
const storage = { size: '500Mi' };

let cluster: Cluster;
let folder: string;
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'sluice-e2e-plugin-'));
  cluster = await useCluster();
});
afterAll(() => rmSync(folder, { recursive: true }));

/** Returns a function that runs a command line and resolves to its output. It rejects unless the exit code is 0. */
function pluginIn(namespace: string): (line: string) => Promise<string> {
  const program = resolve(import.meta.dirname, '../kubectl-sluice');
  return async (line) => {
    const args = [...line.split(' '), '--context', CONTEXT, '-n', namespace];
    const { code, stdout, stderr } = await attempt(program, args, { env: (await clusterEnv()).env });
    if (code !== 0) throw new Error(`${line} exited with ${code}: ${stdout}${stderr}`);
    return stdout;
  };
}

test('a replicated book is halted, switched over, recloned, backed up and restored', long, async () => {
  const { client } = cluster;
  await withNamespace(cluster, async (namespace) => {
    const sluice = pluginIn(namespace);
    const key = { namespace, name: 'spot' };
    await client.create(PersistentVolumeClaim, {
      apiVersion: 'v1',
      kind: 'PersistentVolumeClaim',
      metadata: { namespace, name: 'backups' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '100Mi' } } },
    });
    const backup = {
      schedule: '0 * * * *',
      target: { volume: { claimName: 'backups' } },
      retentionDays: 1,
      verify: true,
    };
    await applyBook(client, key, { replicas: 3, storage, backup });
    await waitFor('three voters', async () => {
      const members = (await client.get(OrderBook, key))?.status?.members;
      return members?.every(({ votes }) => votes) && leaderWith(3, client, key);
    });
    const place = (price: string) => withClient(namespace, 'spot', (book) => book.place(price));
    await sluice('book halt spot BTC-EUR');
    expect(await place('99.00')).toBe('SLUICE_HALTED');
    await sluice('book resume spot --all');
    expect(await place('100.00')).toMatch(/^\d+$/);

    const { leader } = await leadershipTermOf(client, key);
    const volume = async () =>
      (await client.get(PersistentVolumeClaim, { namespace, name: `data-${leader}` }))?.metadata.uid;
    const before = await volume();
    expect(await sluice('book switchover spot')).toContain(`moved from ${leader}`);
    await sluice(`book reclone spot ${leader}`);
    expect(await volume()).not.toBe(before);

    expect(await sluice('backup create spot --name early')).toContain('stored and verified');
    await place('101.00');
    expect(await sluice('backup list spot')).toMatch(/early +spot +Completed/);
    await sluice('book hibernate spot');
    expect(await client.get(Pod, { namespace, name: leader })).toBeUndefined();
    await waitFor('the backup pod to stop', async () => (await client.list(Pod, { namespace })).items.length === 0);
    expect(await sluice('backup restore spot copy --from-backup early')).toMatch(/restored to sequence \d+/);
    expect(await withClient(namespace, 'copy', ({ depth }) => depth())).toMatchObject({
      bids: [expect.arrayContaining(['100.00'])],
    });
  });
});

test(
  'with TLS and authentication, a halt succeeds, and appears without its token in logs and reports',
  long,
  async () => {
    const { client, kubectl } = cluster;
    const pairs = certificateFolder(folder);
    pairs.make('server');
    const token = entraToken(0, { sub: 'on-call', scp: 'order-book.admin' });
    writeFileSync(join(folder, 'token'), token);
    await withNamespace(cluster, async (namespace) => {
      const sluice = pluginIn(namespace);
      const key = { namespace, name: 'spot' };
      const files = [`--cert=${pairs.path('server', 'tls.crt')}`, `--key=${pairs.path('server', 'tls.key')}`];
      await kubectl('create', 'secret', 'tls', 'server', '-n', namespace, ...files);
      const auth = entraAuth as NonNullable<OrderBook['spec']['auth']>;
      await applyBook(client, key, { storage, auth, tls: { secretName: 'server' } });
      await waitFor('one member', () => leaderWith(1, client, key));
      await sluice('book hibernate spot');
      await sluice('book wake spot');
      await expect(sluice('book halt spot --all')).rejects.toThrow('Set --token-file');
      expect(await sluice(`book halt spot --all --token-file ${folder}/token`)).toContain('BTC-EUR is halted');

      const logs = await sluice('logs ob/spot');
      expect(logs).toMatch(/^\[spot-0\/order-book\] .*on-call/m);
      await sluice(`report ob/spot --logs -f ${folder}/report.tar.gz`);
      const report = execFileSync('tar', ['-xzOf', `${folder}/report.tar.gz`], {
        encoding: 'utf8',
        maxBuffer: 2 ** 27,
      });
      expect(report).toContain('kind: OrderBook');
      expect(report).toContain('administrative command');
      expect(logs + report).not.toContain(token);
    });
  },
);
