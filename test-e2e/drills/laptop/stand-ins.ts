import { readFile, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { parse } from 'yaml';
import type { Step } from '../../../cli/screen/screen.ts';
import { networkPoliciesManifest } from '../../../hack/local/cluster/addons/network-policies.ts';
import { run } from '../../../hack/local/cluster/command.ts';
import { dockerBuild } from '../../../hack/local/cluster/docker-build.ts';
import { baseImage, clusterEnv } from '../../../hack/local/cluster/env.ts';
import { goPrograms } from '../../../hack/local/cluster/from-source/go-programs.ts';
import { builtNodeImage } from '../../../hack/local/cluster/from-source/node-image.ts';
import { loadProgramImage } from '../../../hack/local/cluster/from-source/program-image.ts';
import { publishedImages } from '../../../hack/local/cluster/published-images.ts';
import { alertmanagerImage } from '../../../hack/local/deploy/alertmanager.ts';
import { prometheusImage } from '../../../hack/local/deploy/prometheus.ts';
import { postgresImage } from '../../fixtures/postgres-pod.ts';

export const NODE_STAND_IN = 'sluice/node:stand-in';

const GRAFANA_KUSTOMIZATION = resolve(import.meta.dirname, '../../../config/grafana-server/kustomization.yaml');
const GRAFANA_STUB = "require('node:http').createServer((_, response) => response.end()).listen(3000)";
const IMPORT_UNIT = `[Unit]
After=containerd.service
[Service]
ExecStart=/usr/local/bin/ctr --namespace k8s.io images import /stand-ins.tar
Restart=on-failure
`;

/**
 * Gives images that were built without a registry the names of the published ones. The node image imports those that
 * nodes would pull, and enforces NetworkPolicies as the published one does. `context` is an empty folder.
 */
export async function buildStandIns(context: string, step: Step): Promise<void> {
  const { env, kubernetes } = await clusterEnv();
  const docker = (...args: string[]): Promise<string> => run('docker', args, { env });
  const base = await baseImage();
  await docker('tag', base, publishedImages.base);

  const [{ name, newTag }] = parse(await readFile(GRAFANA_KUSTOMIZATION, 'utf8')).images;
  const grafana = `${name}:${newTag}`;
  const entryPoint = JSON.stringify(['node', '-e', GRAFANA_STUB]);
  await dockerBuild({ ref: grafana, dockerfile: `FROM ${base}\nENTRYPOINT ${entryPoint}\n`, context }, env);
  const pulledByNodes = {
    [publishedImages.prometheus]: await prometheusImage(step),
    [publishedImages.alertmanager]: await alertmanagerImage(step),
    [publishedImages.postgres]: await postgresImage(),
  };
  for (const [published, own] of Object.entries(pulledByNodes)) await docker('tag', own, published);
  const policies = await loadProgramImage(goPrograms.networkPolicies, (line) => step.update(line));
  await docker('save', '--output', join(context, 'stand-ins.tar'), grafana, policies, ...Object.keys(pulledByNodes));

  await writeFile(join(context, 'stand-ins.service'), IMPORT_UNIT);
  await writeFile(join(context, 'policies.yaml'), `---\n${networkPoliciesManifest(policies)}`);
  const dockerfile = `FROM ${builtNodeImage(kubernetes)}
COPY . /
RUN --network=none cat /policies.yaml >> /kind/manifests/default-cni.yaml && systemctl link /stand-ins.service && \\
  systemctl add-wants multi-user.target stand-ins.service
`;
  await dockerBuild({ ref: NODE_STAND_IN, dockerfile, context }, env);
}
