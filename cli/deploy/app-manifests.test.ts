import { join } from 'node:path';
import { expect, test } from 'vitest';
import { checkout } from '../../hack/local/checkout/checkout.ts';
import { appYaml, directoryWith, ordinaryProject } from '../testing/app-directory.ts';
import { readManifests } from './app-manifests.ts';

const { samples } = checkout;
const Dockerfile = 'FROM scratch\n';

test('both sample apps have a manifest, and a repeated name is deployed once', async () => {
  const manifests = await readManifests(['node-app', 'go-app', 'node-app', `${samples.get('go-app')}/`], samples);
  expect(manifests.map(({ name, isSample }) => [name, isSample])).toEqual([
    ['node-app', true],
    ['go-app', true],
  ]);
});

test('the error for an unknown app lists the available apps', async () => {
  await expect(readManifests(['go-app', 'shop'], samples)).rejects.toThrow(
    'unknown app: shop. Pass a directory with a Dockerfile and a manifest, or one of the sample apps: go-app, node-app',
  );
});

test("a user's app may have the name of a sample", async () => {
  const directory = await directoryWith({ Dockerfile, 'app.yaml': appYaml('go-app') });
  expect(await readManifests([directory], samples)).toMatchObject([{ name: 'go-app', directory, isSample: false }]);
});

test('the manifest is found among other YAML files, and other objects in its file are pointed out', async () => {
  const directory = await directoryWith({
    Dockerfile,
    'app.yaml': 'runtime: nodejs24\n',
    'deploy/template.yaml': 'name: {{ .Name }}\n',
    'k8s/shop.yml': `kind: ConfigMap\n---\n${appYaml('shop')}`,
  });
  expect(await readManifests([directory], samples)).toMatchObject([
    { name: 'shop', notes: [expect.stringContaining('has other objects (ConfigMap)')] },
  ]);
});

test('app.yaml takes precedence over other manifests', async () => {
  const directory = await directoryWith({ Dockerfile, 'app.yaml': appYaml('shop'), 'a.yaml': appYaml('staging') });
  expect(await readManifests([directory], samples)).toMatchObject([{ name: 'shop' }]);
});

test('an ordinary folder is converted with its Service, and the ConfigMap that it uses is applied', async () => {
  const directory = await directoryWith({
    Dockerfile,
    ...ordinaryProject,
    'k8s/unused.yaml': 'apiVersion: v1\nkind: Secret',
  });
  expect(await readManifests([directory], samples)).toMatchObject([
    {
      object: {
        kind: 'AppDeployment',
        spec: { ports: [{ containerPort: 8080, servicePort: 80 }], configMaps: [{ name: 'settings' }] },
      },
      configMaps: [{ metadata: { name: 'settings' } }],
      notes: [
        expect.stringContaining('as an AppDeployment'),
        expect.stringContaining('unused.yaml has other objects (Secret)'),
      ],
    },
  ]);
});

test('for several Deployments, the error gives a convert command that overwrites no input', async () => {
  const files = { Dockerfile, 'app.yaml': 'kind: Deployment\n---\nkind: Deployment', 'svc.yaml': 'kind: Service' };
  const directory = await directoryWith(files);
  await expect(readManifests([directory], samples)).rejects.toThrow(
    `kubectl sluice convert NAME -f '${directory}/app.yaml' -f '${directory}/svc.yaml' > '${directory}/appdeployment.yaml'`,
  );
});

test.each([
  ['has no Dockerfile', { 'app.yaml': appYaml('shop') }],
  ['has no AppDeployment manifest', { Dockerfile }],
  ['found several AppDeployments', { Dockerfile, 'a.yaml': appYaml('a'), 'b.yaml': appYaml('b') }],
  ['app.yaml, line 2: invalid YAML', { Dockerfile, 'app.yaml': 'kind: AppDeployment\nspec: a: b\n' }],
  ['shop.yaml, line 2: invalid YAML', { Dockerfile, 'shop.yaml': 'kind: AppDeployment\nspec: a: b\n' }],
  ['spec.version must be a string', { Dockerfile, 'app.yaml': appYaml('shop', '1.10') }],
  ['needs metadata.name and spec', { Dockerfile, 'app.yaml': 'kind: AppDeployment' }],
])('a directory is rejected with "%s"', async (message, files) => {
  await expect(readManifests([await directoryWith(files)], samples)).rejects.toThrow(message);
});

test('the problems of all arguments are reported together', async () => {
  const directory = await directoryWith({ Dockerfile });
  await expect(readManifests([join(directory, 'Dockerfile'), directory], new Map())).rejects.toThrow(
    /is a file.*\n.*has no AppDeployment/,
  );
});

test('two directories cannot define the same app', async () => {
  const files = { Dockerfile, 'app.yaml': appYaml('shop') };
  const directories = [await directoryWith(files), await directoryWith(files)];
  await expect(readManifests(directories, samples)).rejects.toThrow('both define shop');
});
