/** Runs third-party controllers as local processes, which act on the kind cluster just as they would from a pod. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { run } from '../../local/cluster/command.ts';
import { CONTEXT } from '../../local/cluster/env.ts';
import { buildGoRelease, goReleases } from '../../local/cluster/from-source/go-releases.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { startServer } from '../control-plane/server-process.ts';

const logs = resolve(import.meta.dirname, '../../../.cache/controllers');

type Stop = () => Promise<void>;

/** Installs the Argo Rollouts CRDs and starts its controller. */
export async function startArgoRollouts(kubectl: (...args: string[]) => Promise<string>): Promise<Stop> {
  const { program, source } = await buildGoRelease(goReleases.argoRollouts);
  await kubectl('apply', '--server-side', '--force-conflicts', '-k', join(source, 'manifests/crds'));
  // `kubectl wait` fails if a new CRD has no conditions yet.
  await eventually('the Rollout CRD is served', { limitMs: 60_000, everyMs: 500 }, () =>
    kubectl('get', 'rollouts').then(() => true),
  );
  const [metrics = 0, health = 0] = await freePorts(2);
  const flags = ['--leader-elect=false', `--metricsPort=${metrics}`, `--healthzPort=${health}`];
  await mkdir(logs, { recursive: true });
  return startServer('argo-rollouts', [program, `--context=${CONTEXT}`, ...flags], logs).stop;
}

/** Starts Reloader for one namespace, with its default settings. It listens on port 9090. */
export async function startReloader(namespace: string): Promise<Stop> {
  const { program } = await buildGoRelease(goReleases.reloader);
  await mkdir(logs, { recursive: true });
  // Reloader has no flag for the context, so it gets a kubeconfig that contains no other cluster.
  const kubeconfig = join(logs, 'kubeconfig');
  await writeFile(kubeconfig, await run('kubectl', ['config', 'view', '--minify', '--raw', `--context=${CONTEXT}`]), {
    mode: 0o600,
  });
  const command = ['env', `KUBECONFIG=${kubeconfig}`, `KUBERNETES_NAMESPACE=${namespace}`, program];
  return startServer('reloader', command, logs).stop;
}
