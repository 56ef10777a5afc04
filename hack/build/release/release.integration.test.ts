import { chmod, copyFile, mkdir, mkdtemp, readdir, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { startControlPlane } from '../../../test-harness/control-plane/index.ts';
import { debianProgram } from '../../../test-harness/servers/debian-program.ts';
import { startRegistry } from '../../../test-harness/servers/registry.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { attempt, run } from '../../local/cluster/command.ts';
import { helmPath } from '../chart/helm.ts';
import { exampleTenantValues } from '../chart/tenant.ts';
import { defaultVersion as version } from '../images/build.ts';
import { catalogImages } from '../images/catalog.ts';
import { releaseImages } from '../images/multi-platform.ts';
import { serve } from '../packages/testing/serve.ts';
import { sha256Of } from './checksums.ts';

const root = resolve(import.meta.dirname, '../../..');
/** An ID that OpenShift might assign. Only root can switch to it, and any other user is just as unknown to the image. */
const arbitraryUser = process.getuid?.() === 0 ? { uid: 1_000_680_000, gid: 0 } : {};

describe('a release to a registry that requires a password', { tags: LONG_TAG, timeout: 900_000 }, () => {
  let folder = '';
  let output = '';
  let prefix = '';
  let registry: Awaited<ReturnType<typeof startRegistry>>;
  let env: NodeJS.ProcessEnv;
  const text = (name: string) => readFile(join(output, name), 'utf8');
  const images = (args: readonly string[], overrides = {}) => {
    const main = join(root, 'hack/build/images/main.ts');
    return attempt(process.execPath, [main, 'build', ...args], { env: { ...env, ...overrides } });
  };

  beforeAll(async () => {
    folder = await mkdtemp(join(tmpdir(), 'sluice-release-test-'));
    await chmod(folder, 0o755);
    output = join(folder, 'release files');
    registry = await startRegistry(folder);
    prefix = `${registry.host}/team/sluice`;
    env = { ...process.env, DOCKER_CONFIG: registry.dockerConfig };
    const flags = ['--registry', prefix, '--output', output, '--download-url', 'https://downloads.example/v1/'];
    await run(process.execPath, [join(import.meta.dirname, 'main.ts'), ...flags], { env });
    // On an empty cache, the timeout allows for building Helm and Syft.
  }, 1_800_000);
  afterAll(async () => {
    await registry?.stop();
    await rm(folder, { recursive: true });
  });

  test.for(releaseImages)('%s is a non-root image for amd64 and arm64, listed with its digest', async (name) => {
    const image = (architecture: string) =>
      expect.objectContaining({ architecture, config: expect.objectContaining({ User: '65532' }) });
    expect(await registry.pull(`team/sluice/${name}`, version)).toEqual({
      'linux/amd64': image('amd64'),
      'linux/arm64': image('arm64'),
    });
    const { headers } = await registry.get(`team/sluice/${name}/manifests/${version}`);
    expect(await text('images.txt')).toContain(
      `${prefix}/${name}:${version}@${headers.get('docker-content-digest')}\n`,
    );
  });

  describe('under qemu-user and an arbitrary UID', () => {
    let qemu = '';
    beforeAll(async () => {
      qemu = await debianProgram('qemu-aarch64-static', 'qemu-user-static', folder);
    }, 600_000);

    /** Unpacks the arm64 image, and returns its entry point with the image's own Node.js, libraries and environment. */
    async function emulate(name: string) {
      const image = (await registry.pull(`team/sluice/${name}`, version))['linux/arm64'];
      const rootfs = join(folder, `rootfs-${name}`);
      await image?.unpack(rootfs);
      const inImage = (word: string) => (word === 'node' ? '/usr/local/bin/node' : word).replace(/^\//, `${rootfs}/`);
      const variables = Object.fromEntries((image?.config.Env ?? []).map((one) => one.split(/=(.*)/s, 2)));
      const entrypoint = [qemu, '-L', rootfs, ...(image?.config.Entrypoint ?? []).map(inImage)];
      return { rootfs, entrypoint, options: { cwd: join(rootfs, 'tmp'), env: variables, ...arbitraryUser } };
    }

    test('the arm64 counter issues a number', async () => {
      const { entrypoint, options } = await emulate('sequence-counter');
      const counter = await serve(
        (port) => [...entrypoint, '--port', port, '--data', 'data', '--state-dir', 'state'],
        '/openapi.json',
        options,
      );
      expect(await counter.post('/v1/next')).toMatchObject({ value: '1' });
    });

    test('the arm64 book matches an order, and its Raft sidecar starts', async () => {
      const { rootfs, entrypoint, options } = await emulate('order-book');
      await copyFile(join(root, 'config/samples/symbols.yaml'), join(options.cwd, 'symbols.yaml'));
      const flags = ['--data', 'data', '--symbols', 'symbols.yaml'];
      const book = await serve((port) => [...entrypoint, '--port', port, ...flags], '/v1/status', options);
      const order = { symbol: 'BTC-EUR', price: '101.25', quantity: '1' };
      await book.post('/v1/orders', { ...order, side: 'sell' });
      expect(await book.post('/v1/orders', { ...order, side: 'buy' })).toMatchObject({
        status: 'filled',
      });
      const { stdout, stderr } = await attempt(qemu, [join(rootfs, 'app/order-book-log'), '--help']);
      expect(stdout + stderr).toMatch(/usage/i);
    });

    test('the arm64 drain agent starts', async () => {
      const [program = '', ...args] = (await emulate('drain')).entrypoint;
      const { stdout, stderr } = await attempt(program, [...args, '--help']);
      expect(stdout + stderr).toMatch(/usage/i);
    });
  });

  test('the chart in the registry renders install.yaml, which names the pushed images and installs', async () => {
    const chart = [`oci://${prefix}/charts/sluice`, '--version', version, '--plain-http', '--destination', folder];
    const helm = await helmPath();
    await run(helm, ['pull', ...chart], { env });
    const pulled = join(folder, `sluice-${version}.tgz`);
    expect(await sha256Of(pulled)).toBe(await sha256Of(join(output, `sluice-chart-${version}.tgz`)));
    const install = await text('install.yaml');
    const flags = ['--namespace', 'sluice-system', '--set=crds.install=false'];
    expect(install).toContain(await run(helm, ['template', 'sluice', pulled, ...flags]));
    const pushed = (await text('images.txt')).split('\n');
    for (const name of ['operator', ...catalogImages])
      expect(install).toContain(pushed.find((line) => line.startsWith(`${prefix}/${name}:${version}@sha256:`)));
    expect((await text('charts.txt')).match(/^\S+@sha256:\w{64}$/gm)).toHaveLength(3);

    const plane = await startControlPlane();
    onTestFinished(plane.stop);
    await plane.kubectl('apply', '--server-side', '-f', join(output, 'crds.yaml'));
    const applied = await plane.kubectl('apply', '--server-side', '-f', join(output, 'install.yaml'));
    expect(applied.trim().split('\n')).toHaveLength(parseAllDocuments(install).filter((one) => one.toJS()).length);
    expect(await plane.kubectl('get', 'deployments', '-n', 'sluice-system', '-o', 'name')).toContain('sluice-operator');
    expect(await plane.kubectl('get', 'crds', '-o', 'name')).toContain('orderbooks.sluice.dev');
  });

  test('the tenant chart in the registry has its plans', async () => {
    const chart = [`oci://${prefix}/charts/sluice-tenant`, '--version', version, '--plain-http'];
    const flags = ['--kube-version=1.34.4', ...exampleTenantValues('acme', { plan: 'large' })];
    expect(await run(await helmPath(), ['template', 'acme', ...chart, ...flags], { env })).toContain('maxReplicas: 20');
  });

  test('the krew manifest describes an archive whose plugin reaches a cluster', async () => {
    const [{ uri, sha256, bin }] = parse(await text('sluice.yaml')).spec.platforms;
    const archive = join(output, `kubectl-sluice-${version}.tgz`);
    expect(uri).toBe(`https://downloads.example/v1/kubectl-sluice-${version}.tgz`);
    expect(sha256).toBe(await sha256Of(archive));
    await mkdir(join(folder, 'plugin'));
    await run('tar', ['-xzf', archive, '-C', join(folder, 'plugin'), '--strip-components=1']);
    const link = join(folder, 'kubectl-sluice');
    await symlink(join(folder, 'plugin', bin), link);
    const onCluster = { env: { ...env, KUBECONFIG: inject('kubeconfig') } };
    expect(await run(process.execPath, [link, 'fleet', '-n', 'kube-public'], onCluster)).toContain('0 resources');
    const completer = join(folder, 'plugin/bin/kubectl_complete-sluice.js');
    expect(await run(process.execPath, [completer, 'fl'], onCluster)).toMatch(/^fleet\t/);
  });

  test('the SBOMs list system packages, Node.js, Go modules and bundled npm packages', async () => {
    const packages = async (name: string): Promise<string[]> => {
      return JSON.parse(await text(`${name}.spdx.json`)).packages.map((one: { name: string }) => one.name);
    };
    for (const architecture of ['amd64', 'arm64']) {
      const book = `order-book-${version}-linux-${architecture}`;
      expect(await packages(book)).toEqual(
        expect.arrayContaining(['libc6', 'node', 'github.com/hashicorp/raft', 'fastify']),
      );
      expect(await text(`${book}.spdx.json`)).toMatch(new RegExp(`pkg:deb/debian/libc6@[^"]*arch=${architecture}`));
    }
    expect(await packages(`sluice-${version}`)).toEqual(expect.arrayContaining(['@kubernetes/client-node', 'pg']));
  });

  test('checksums.txt covers every file', async () => {
    const checked = await run('sha256sum', ['--check', '--strict', 'checksums.txt'], { cwd: output });
    const files = (await readdir(output)).filter((name) => name !== 'checksums.txt').sort();
    expect(checked.trim().split('\n')).toEqual(files.map((name) => `${name}: OK`));
    const packages = ['sluice', 'sluice-api', 'sluice-order-book-client', 'sluice-runtime'];
    expect(files).toEqual(expect.arrayContaining(packages.map((name) => `${name}-${version}.tgz`)));
  });

  test('make images needs no cluster, and reproduces the digest of the release', async () => {
    const GOCACHE = (await run('go', ['env', 'GOCACHE'])).trim();
    const { code, stdout } = await images(['drain'], { XDG_CACHE_HOME: join(folder, 'no-cluster'), GOCACHE });
    expect(code).toBe(0);
    const [layout, digest] = stdout.trim().split('@');
    expect(await readFile(`${layout}/index.json`, 'utf8')).toContain(digest);
    expect(await text('images.txt')).toContain(`/drain:${version}@${digest}`);
  });

  test('a base image from a registry contributes its layers and environment for each platform', async () => {
    const flags = ['--registry', prefix, '--version', '2.0.0', '--output', join(folder, 'derived')];
    expect(await images(['node-app', ...flags, '--base', `${prefix}/order-book:${version}`])).toMatchObject({
      code: 0,
    });
    const image = (await registry.pull('team/sluice/node-app', '2.0.0'))['linux/arm64'];
    expect(image?.config.Env.filter((one) => /^(APP_VERSION|NODE_OPTIONS)=/.test(one))).toEqual([
      'NODE_OPTIONS=--v8-pool-size=1',
      'APP_VERSION=2.0.0',
    ]);
    await image?.unpack(join(folder, 'rootfs-derived'));
    expect(await readFile(join(folder, 'rootfs-derived/var/lib/dpkg/status.d/libc6'), 'utf8')).toContain(
      'Architecture: arm64',
    );
  });

  test('a push without credentials names the image and the remedy', async () => {
    const anonymous = join(folder, 'anonymous');
    await mkdir(anonymous);
    await writeFile(join(anonymous, 'config.json'), '{}');
    const { code, stderr } = await images(['drain', '--registry', prefix, '--output', anonymous], {
      DOCKER_CONFIG: anonymous,
    });
    expect(code).toBe(1);
    expect(stderr).toContain(`cannot push ${prefix}/drain:${version}`);
    expect(stderr).toContain('docker login');
  });

  test('an output folder with other files is left alone', async () => {
    const release = await attempt(
      process.execPath,
      [join(import.meta.dirname, 'main.ts'), '--registry', prefix, '--output', output],
      { env },
    );
    expect(release).toMatchObject({ code: 1, stderr: expect.stringContaining('is not empty') });
    await mkdir(join(folder, 'drain'));
    const image = await images(['drain', '--output', folder]);
    expect(image).toMatchObject({ code: 1, stderr: expect.stringContaining('is not an OCI layout') });
  });
});
