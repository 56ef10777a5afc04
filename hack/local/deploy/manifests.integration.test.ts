import { execFile } from 'node:child_process';
import { globSync } from 'node:fs';
import { cp, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { promisify } from 'node:util';
import type { V1DeploymentSpec, V1ServiceSpec } from '@kubernetes/client-node';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { controlPlaneBinaries } from '../../../test-harness/control-plane/binaries.ts';
import { GRAFANA_URL } from './grafana.ts';

// Builds `config` with the test control plane's `kubectl kustomize`, and checks what no schema validates.

interface Manifest {
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string };
}

let folder: string;
let kubectlPath: string;

beforeAll(async () => {
  kubectlPath = (await controlPlaneBinaries()).kubectl;
  folder = await mkdtemp(join(tmpdir(), 'sluice-config-'));
  await cp(resolve(import.meta.dirname, '../../../config'), join(folder, 'config'), { recursive: true });
});
afterAll(() => rm(folder, { recursive: true }));

async function build(path: string): Promise<{ text: string; manifests: Manifest[] }> {
  const command = ['kustomize', join(folder, path)];
  const { stdout } = await promisify(execFile)(kubectlPath, command, { maxBuffer: 2 ** 24 });
  return { text: stdout, manifests: parseAllDocuments(stdout).map((document) => document.toJS() as Manifest) };
}

async function write(path: string, kustomization: object): Promise<void> {
  await cp(join(folder, 'config/default/operator-account.yaml'), join(folder, path, 'operator-account.yaml'), {
    recursive: true,
  });
  await writeFile(join(folder, path, 'kustomization.yaml'), JSON.stringify(kustomization));
}

const named = ({ manifests }: { manifests: Manifest[] }) =>
  manifests.map(({ kind, metadata: { name, namespace } }) => `${kind} ${namespace ?? ''}/${name}`);

test('a namespace-scoped installation has a Role with the same rules in each namespace, and no ClusterRole', async () => {
  await write('config/team-a', { namespace: 'team-a', resources: ['../namespaced/watched'] });
  const rendered = await build('config/team-a');
  expect(named(rendered).sort()).toEqual(['Role team-a/sluice-operator', 'RoleBinding team-a/sluice-operator']);
  const rules = (manifests: Manifest[]) => manifests.flatMap((one) => ('rules' in one ? [one.rules] : []));
  expect(rules(rendered.manifests)).toEqual(rules((await build('config/rbac/rules')).manifests));
  expect(rendered.text).toContain('namespace: sluice-system');

  const operator = named(await build('config/namespaced'));
  expect(operator.filter((name) => /^ClusterRole(Binding)? .*sluice-operator/.test(name))).toEqual([]);
  expect(operator).toContain('Deployment sluice-system/sluice-operator');
});

test('every admission policy names the service account in the namespace where the operator is installed', async () => {
  const account = /system:serviceaccount:([a-z0-9-]+):sluice-operator/g;
  const accountsIn = (text: string) => [...text.matchAll(account)].map(([, namespace]) => namespace);
  expect(accountsIn((await build('config/default')).text)).toEqual(['sluice-system', 'sluice-system']);
  await write('config/elsewhere', {
    namespace: 'elsewhere',
    resources: ['../default'],
    components: ['../admission/strict'],
    replacements: [{ path: 'operator-account.yaml' }],
  });
  expect(accountsIn((await build('config/elsewhere')).text)).toEqual(['elsewhere', 'elsewhere', 'elsewhere']);
});

test('the default installation does not include the strict admission policy', async () => {
  expect(named(await build('config/default')).filter((name) => name.includes('strict'))).toEqual([]);
  expect(await readFile(join(folder, 'config/default/kustomization.yaml'), 'utf8')).not.toContain('strict');
});

test('Grafana mounts every dashboard where its provider looks, and queries the Prometheus Service', async () => {
  type Named = Manifest & { data: Record<string, string>; spec: V1DeploymentSpec & V1ServiceSpec };
  const manifests = [
    ...(await build('config/grafana-server')).manifests,
    ...(await build('config/prometheus')).manifests,
  ] as Named[];
  const find = (kind: string, name = '') => manifests.find((one) => one.kind === kind && one.metadata.name === name);
  const pod = find('Deployment', 'grafana')?.spec.template.spec;
  const volumeAt = (path: string) => {
    const mount = pod?.containers[0]?.volumeMounts?.find(({ mountPath }) => mountPath === path);
    return pod?.volumes?.find(({ name }) => name === mount?.name);
  };
  const provisioning = find('ConfigMap', volumeAt('/etc/grafana/provisioning')?.configMap?.name)?.data ?? {};

  const sources =
    volumeAt(parse(provisioning['dashboards.yaml'] ?? '').providers[0].options.path)?.projected?.sources ?? [];
  const mounted = sources.flatMap(({ configMap }) => Object.keys(find('ConfigMap', configMap?.name)?.data ?? {}));
  expect(mounted.sort()).toEqual(globSync('*.json', { cwd: join(folder, 'config/grafana') }).sort());

  const { hostname, port } = new URL(parse(provisioning['datasources.yaml'] ?? '').datasources[0].url);
  expect(find('Service', hostname)?.spec.ports?.[0]?.port).toBe(Number(port));
  expect(find('Service', 'grafana')?.spec.ports?.[0]?.nodePort).toBe(Number(new URL(GRAFANA_URL).port));
});
