import { join } from 'node:path';
import type { AppDeployment } from '@sluice/api';
import { expect, test } from 'vitest';
import { checkout } from '../../hack/local/checkout/checkout.ts';
import { parseManifests } from '../manifests/manifest-files.ts';
import { readInputs } from '../manifests/read-inputs.ts';
import { appYaml, directoryWith, ordinaryProject } from '../testing/app-directory.ts';
import { readManifests } from './app-manifests.ts';
import { planRelease, releaseObject } from './release.ts';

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

/** Returns the files of `ordinaryProject`, with `from` replaced by `to` in all of them. */
function projectWith(...replacements: [from: string, to: string][]): Record<string, string> {
  const edited = Object.entries(ordinaryProject).map(([path, text]) => [
    path,
    replacements.reduce((result, [from, to]) => result.replace(from, () => to), text),
  ]);
  return { Dockerfile, ...Object.fromEntries(edited) };
}

test.each([
  // biome-ignore lint/suspicious/noTemplateCurlyInString: This is a placeholder for envsubst.
  ['${IMAGE}', 'latest'],
  ['shop:$TAG', 'latest'],
  ['$REGISTRY/shop:1.2.0', '1.2.0'],
])(
  'a Deployment with the image %s deploys, and its init container gets the built image too',
  async (image, version) => {
    const init = `      initContainers: [{ name: migrate, image: "${image}" }]\n      containers:`;
    const directory = await directoryWith(projectWith(['shop:1.0.0', image], ['      containers:', init]));
    const [release] = (await readManifests([directory], samples)).map((app) => planRelease(app, 'team', undefined, {}));
    expect(release?.target.version).toBe(version);
    expect(release && releaseObject(release, 'built:1', false).spec).toMatchObject({
      image: 'built:1',
      template: { spec: { initContainers: [{ image: 'built:1' }] } },
    });
  },
);

test.each<[string, string | Buffer]>([
  ['application.yml', 'info:\n  version: @project.version@\n'],
  ['config.yml', Buffer.from('greeting: grüß dich\n', 'latin1')],
  ['._shop.yaml', Buffer.from('0005160700020000ff4d6163204f532058', 'hex')],
  ['.drone.yml', 'kind: pipeline\n'],
  ['tsconfig.json', '{ // comment\n "a": [ }'],
  ['old.yaml/README', ''],
])('deploy-apps and convert ignore %s, which is not a manifest', async (name, content) => {
  const directory = await directoryWith({ ...projectWith(), [`k8s/${name}`]: content });
  expect(await readManifests([directory], samples)).toMatchObject([{ name: 'shop' }]);
  expect(await readInputs([join(directory, 'k8s')], parseManifests)).toHaveLength(3);
});

test('like convert, deploy-apps reads JSON and UTF-16, and reports a broken manifest', async () => {
  const ports = [{ port: 81, targetPort: 8080 }];
  const service = {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name: 'shop' },
    spec: { selector: { app: 'shop' }, ports },
  };
  const files = {
    Dockerfile,
    'deployment.yaml': Buffer.from(`\ufeff${ordinaryProject['k8s/deployment.yaml']}`, 'utf16le'),
    'service.json': JSON.stringify(service),
  };
  expect(await readManifests([await directoryWith(files)], samples)).toMatchObject([
    { object: { spec: { ports: [{ servicePort: 81 }] } } },
  ]);
  const broken = await directoryWith({ ...files, 'service.json': JSON.stringify(service).slice(0, -1) });
  await expect(readManifests([broken], samples)).rejects.toThrow('has files that cannot be read');
});

test('a Deployment hi-go with a Service hi-go-service keeps its name, and each build has its own version', async () => {
  const files = projectWith(
    ['Deployment\nmetadata: { name: shop }', 'Deployment\nmetadata: { name: hi-go }'],
    ['Service\nmetadata: { name: shop }', 'Service\nmetadata: { name: hi-go-service }'],
    ['shop:1.0.0', 'hi-go:latest'],
  );
  const ingressTo = (service: string) =>
    `apiVersion: networking.k8s.io/v1\nkind: Ingress\nmetadata: { name: to-${service} }
spec: { rules: [{ http: { paths: [{ backend: { service: { name: ${service} } } }] } }] }`;
  const ingress = ['hi-go', 'hi-go-service', 'billing'].map(ingressTo).join('\n---\n');
  const [app] = await readManifests([await directoryWith({ ...files, 'k8s/ingress.yaml': ingress })], samples);
  if (app === undefined) throw new Error('no app was read');
  expect(app.name).toBe('hi-go');
  // The Ingress reaches the pods through the user's Service, which selects them by this label.
  expect(app.object.spec.template?.metadata?.labels).toEqual({ app: 'shop' });
  expect(app.routes).toMatchObject([
    { kind: 'Service', metadata: { name: 'hi-go-service' } },
    { kind: 'Ingress', metadata: { name: 'to-hi-go' } },
    { kind: 'Ingress', metadata: { name: 'to-hi-go-service' } },
  ]);
  expect(app.notes.join('\n')).toMatch(/other objects \(Ingress\), which you must apply/);

  const first = releaseObject(planRelease(app, 'team', undefined, {}), 'host:5000/hi-go:latest-0123456789ab', false);
  const next = planRelease(app, 'team', first as AppDeployment, {});
  const second = releaseObject(next, 'host:5000/hi-go:latest-ba9876543210', false);
  expect([first.spec.version, second.spec.version]).toEqual(['latest-0123456789ab', 'latest-ba9876543210']);
  // The build argument stays the same, so unchanged sources give the same image and start no rollout.
  expect(next.target).toMatchObject({ version: 'latest', notes: [] });
});

test("a Deployment whose name an AppDeployment cannot have is deployed under its Service's name", async () => {
  const files = projectWith(['Deployment\nmetadata: { name: shop }', 'Deployment\nmetadata: { name: shop.v2 }']);
  expect(await readManifests([await directoryWith(files)], samples)).toMatchObject([{ name: 'shop' }]);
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
