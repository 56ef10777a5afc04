import { existsSync } from 'node:fs';
import { mkdir } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { run } from '../../hack/local/cluster/command.ts';
import { CONTEXT } from '../../hack/local/cluster/env.ts';
import type { Kubectl } from '../../hack/local/deploy/kubectl.ts';
import { freePorts } from '../../hack/test/control-plane/free-ports.ts';
import { startServer } from '../../hack/test/control-plane/server-process.ts';

export const ARGO_VERSION = '1.10.1';
const folder = join(resolve(import.meta.dirname, '../..'), '.cache/bench/argo-rollouts');

/**
 * Installs the Argo Rollouts CRDs and runs its controller as a local process, which acts on the cluster just as it
 * would from a pod. The first call builds the controller from its Go module, which takes several minutes. Resolves to a
 * function that stops the controller.
 */
export async function startArgoRollouts(kubectl: Kubectl): Promise<() => Promise<void>> {
  await mkdir(folder, { recursive: true });
  const download = ['mod', 'download', '-json', `github.com/argoproj/argo-rollouts@v${ARGO_VERSION}`];
  const { Dir: source } = JSON.parse(await run('go', download, { cwd: folder })) as { Dir: string };
  const program = join(folder, `rollouts-controller-${ARGO_VERSION}`);
  if (!existsSync(program)) {
    const env = { ...process.env, CGO_ENABLED: '0', GOFLAGS: '-buildvcs=false' };
    await run('go', ['build', '-o', program, './cmd/rollouts-controller'], { cwd: source, env });
  }
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', join(source, 'manifests/crds'));
  await kubectl('wait', '--for=condition=Established', '--timeout=60s', 'crd/rollouts.argoproj.io');
  const [metrics = 0, health = 0] = await freePorts(2);
  const flags = ['--leader-elect=false', `--metricsPort=${metrics}`, `--healthzPort=${health}`];
  return startServer('argo-rollouts', [program, `--context=${CONTEXT}`, ...flags], folder).stop;
}
