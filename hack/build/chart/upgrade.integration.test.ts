import { join } from 'node:path';
import { expect, test } from 'vitest';
import { PREVIOUS_RELEASE, withCommit } from '../../../test-harness/stored-formats/source-tree.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { run } from '../../local/cluster/command.ts';
import { hasMicromamba } from '../../local/cluster/from-source/conda.ts';
import { condaProgram } from '../../local/cluster/from-source/conda-program.ts';
import { untilEstablished } from '../../local/deploy/kubectl.ts';
import { exampleExchangeValues } from './exchange.ts';
import { helmPath } from './helm.ts';
import { exampleTenantValues } from './tenant.ts';
import { emptyCluster, repository } from './testing/installation.ts';
import { setValues } from './testing/render.ts';

const programs = {
  3: () => condaProgram({ name: 'kubernetes-helm', version: '3.19.0', program: 'helm' }, console.error),
  4: helmPath,
};

/** Every value of the previous chart that reaches a spec. */
const tenantValues = {
  'app.env': [{ name: 'MODE', value: 'live' }],
  apps: {
    api: {
      image: 'api:1',
      version: '1',
      path: '/api',
      port: 3000,
      env: [{ name: 'COUNTER_URL', value: 'http://other' }],
    },
    admin: { image: 'admin:1', version: '1', host: 'admin.acme.example', upgrade: 'Never' },
    jobs: { image: 'jobs:1', version: '1', resources: { requests: { cpu: '10m' } } },
  },
  'book.host': 'book.acme.example',
  'book.storageClassName': 'fast',
  imagePullSecrets: [{ name: 'registry' }],
  maintenanceWindows: [{ startTime: '02:00' }],
  planOverrides: { book: { cpu: 1, maxOpenOrders: 1_000_000 } },
  tracing: { endpoint: 'http://collector:4318', parentBased: false },
};

test.for([3, 4] as const)(
  "Helm %i installs the charts, and upgrades them from the previous release without a change to a tenant's resources",
  { tags: LONG_TAG, timeout: 1_800_000 },
  async (major, { skip }) => {
    skip(major === 3 && !hasMicromamba(), 'micromamba, which downloads Helm 3, was not found');
    const { kubectl, kubeconfigPath } = await emptyCluster('sluice-system');
    const program = await programs[major]();
    const install = (root: string, chart: string, name: string, namespace: string, flags: string[]) => {
      const target = [`--namespace=${namespace}`, '--create-namespace', `--kubeconfig=${kubeconfigPath}`];
      return run(program, ['upgrade', '--install', name, join(root, 'charts', chart), ...target, ...flags]);
    };
    const installOperator = (root: string) => install(root, 'sluice', 'sluice', 'sluice-system', setValues({}));
    const installTenant = (root: string, name: string, flags = exampleTenantValues(name, tenantValues)) =>
      install(root, 'sluice-tenant', name, 'sluice-tenants', flags);
    const state = async () => {
      const { items } = JSON.parse(await kubectl('get', 'appd,seqc,ob,pvc', '--all-namespaces', '-o=json'));
      // The previous chart set journal.type, which means nothing to an order book that has the replicated log.
      return (items as { metadata: { uid: string }; spec: { journal?: object } }[]).map(({ metadata, spec }) => {
        return { uid: metadata.uid, ...spec, journal: { ...spec.journal, type: undefined } };
      });
    };

    await withCommit({ commit: PREVIOUS_RELEASE }, async ({ root }) => {
      await installOperator(root);
      await untilEstablished(kubectl, 'crd', '--all');
      for (const name of ['acme', 'globex']) await installTenant(root, name);
    });
    await installOperator(repository);
    const before = await state();
    expect(before).toHaveLength(14);
    await installTenant(repository, 'acme');
    await installTenant(repository, 'globex', ['--reuse-values']);
    expect(await state()).toEqual(before);

    await installTenant(repository, 'initech', exampleTenantValues('initech', { book: null, counter: null }));
    expect(await kubectl('get', 'appd,seqc,ob,pvc', '-n', 'tenant-initech', '-o=jsonpath={.items[*].kind}')).toBe(
      'AppDeployment',
    );
    for (const revision of [1, 2]) {
      const output = await install(repository, 'sluice-exchange', 'spot', 'shop', exampleExchangeValues());
      expect(output).toContain(`REVISION: ${revision}`);
    }
  },
);
