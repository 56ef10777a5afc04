import { once } from 'node:events';
import { copyFile, mkdir, mkdtemp, readFile, rm, symlink, writeFile } from 'node:fs/promises';
import { type AddressInfo, connect } from 'node:net';
import { tmpdir } from 'node:os';
import { basename, join } from 'node:path';
import { pipeline } from 'node:stream';
import { createServer } from 'node:tls';
import { RELEASE } from '@sluice/api';
import { expect, onTestFinished, test } from 'vitest';
import { createAuthority, issueCertificate } from '../../../test-harness/servers/certificate-authority.ts';
import { startRegistry } from '../../../test-harness/servers/registry.ts';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { run } from '../../local/cluster/command.ts';
import { hasMicromamba } from '../../local/cluster/from-source/conda.ts';
import { condaProgram } from '../../local/cluster/from-source/conda-program.ts';
import { packageChart, packageTenantChart } from '../release/chart.ts';
import { helmPath } from './helm.ts';
import { emptyCluster, repository } from './testing/installation.ts';

const example = join(repository, 'config/terraform');
const OPENTOFU = { name: 'opentofu', version: '1.11.5', program: 'tofu' };

/** Returns a plugin directory with the version of the Helm provider that the example pins. */
async function pluginDirectory(home: string): Promise<string> {
  const [, version = ''] =
    /"hashicorp\/helm", version = "(.+)"/.exec(await readFile(`${example}/main.tf`, 'utf8')) ?? [];
  const path = `hashicorp/helm/${version}/linux_${process.arch === 'x64' ? 'amd64' : process.arch}`;
  const name = 'terraform-provider-helm';
  const from = `plugins/registry.terraform.io/${path}`;
  const provider = await condaProgram({ name, version, program: `${name}_v${version}`, from }, console.error);
  const folder = join(home, 'plugins/registry.opentofu.org', path);
  await mkdir(folder, { recursive: true });
  await symlink(provider, join(folder, basename(provider)));
  return join(home, 'plugins');
}

/** Publishes the charts in a registry behind TLS, which the provider requires. Returns it, with a client's variables. */
async function publishCharts(home: string) {
  const { host, dockerConfig, stop } = await startRegistry(home);
  const authority = createAuthority(home, 'authority');
  const front = createServer(issueCertificate(home, 'registry', authority), (socket) => {
    pipeline(socket, connect(Number(host.split(':')[1]), '127.0.0.1'), socket, () => {});
  });
  await once(front.listen(0, '127.0.0.1'), 'listening');
  onTestFinished(async () => {
    front.close();
    await stop();
  });
  const tlsHost = `127.0.0.1:${(front.address() as AddressInfo).port}`;
  const credentials = join(dockerConfig, 'config.json');
  const { auths } = JSON.parse(await readFile(credentials, 'utf8'));
  await writeFile(credentials, JSON.stringify({ auths: { ...auths, [tlsHost]: auths[host] } }));
  const env = { HOME: home, PATH: process.env.PATH, DOCKER_CONFIG: dockerConfig, SSL_CERT_FILE: authority.certFile };
  const helm = await helmPath();
  const prefix = `${tlsHost}/sluice`;
  const operator = await packageChart(helm, { prefix, plainHttp: false }, RELEASE, {}, home);
  for (const chart of [operator, await packageTenantChart(helm, RELEASE, home)]) {
    await run(helm, ['push', chart, `oci://${host}/sluice/charts`, '--plain-http'], { env });
  }
  return { prefix, env };
}

test('tofu apply of the Terraform example installs the operator and two tenants', {
  tags: LONG_TAG,
  timeout: 1_800_000,
}, async ({ skip }) => {
  skip(!hasMicromamba(), 'micromamba, which downloads OpenTofu, was not found');
  const home = await mkdtemp(join(tmpdir(), 'sluice-terraform-'));
  onTestFinished(() => rm(home, { recursive: true }));
  const { prefix, env } = await publishCharts(home);
  const { kubectl, simulateNodes, startOperator, waitFor } = await emptyCluster('sluice-system');
  await simulateNodes();
  await mkdir(join(home, '.kube'));
  await writeFile(join(home, '.kube/config'), await kubectl('config', 'view', '--raw'));
  await copyFile(join(example, 'main.tf'), join(home, 'main.tf'));
  const program = await condaProgram(OPENTOFU, console.error);
  const tofu = (...args: string[]) => run(program, [...args, '-input=false', '-no-color'], { env, cwd: home });
  const context = (await kubectl('config', 'current-context')).trim();
  const variables = [`-var-file=${example}/example.tfvars`, `-var=registry=${prefix}`, `-var=kube_context=${context}`];

  await tofu('init', `-plugin-dir=${await pluginDirectory(home)}`);
  // The provider waits for the backup volumes, which are bound when the operator has created their pods.
  const installed = () => kubectl('get', 'deployments', '-n', 'sluice-system', '-o=jsonpath={..readyReplicas}');
  const operator = waitFor(installed, '2').then(() => startOperator());
  const [output] = await Promise.all([tofu('apply', '-auto-approve', ...variables), operator]);
  expect(output).toContain('3 added');
  const accepted = 'jsonpath={.items[*].status.conditions[?(@.type=="Accepted")].reason}';
  for (const namespace of ['tenant-acme', 'tenant-globex']) {
    await waitFor(() => kubectl('get', 'appd,seqc,ob', '-n', namespace, '-o', accepted), 'Valid Valid Valid');
  }
  expect(await tofu('plan', ...variables)).toContain('No changes');
});
