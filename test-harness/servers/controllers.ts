/** Runs third-party controllers as local processes, which act on the kind cluster just as they would from a pod. */
import { mkdir, writeFile } from 'node:fs/promises';
import { join, resolve } from 'node:path';
import { eventually } from '@sluice/runtime/clock';
import { ensureGoTool } from '../../hack/build/chart/go-tool.ts';
import { CONTEXT } from '../../hack/local/cluster/env.ts';
import { type GoProgram, goEnvironment, moduleSources } from '../../hack/local/cluster/from-source/go-programs.ts';
import { buildGoRelease, goReleases } from '../../hack/local/cluster/from-source/go-releases.ts';
import { loadProgramImage } from '../../hack/local/cluster/from-source/program-image.ts';
import { type Kubectl, kubectlFor, untilEstablished } from '../../hack/local/deploy/kubectl.ts';
import { freePorts } from '../control-plane/free-ports.ts';
import { startServer } from '../control-plane/server-process.ts';

const logs = resolve(import.meta.dirname, '../../.cache/controllers');

type Stop = () => Promise<void>;

const PROMETHEUS_OPERATOR = 'github.com/prometheus-operator/prometheus-operator';

const certManager = {
  name: 'cert-manager',
  version: '1.21.0',
  module: 'controllers',
  programs: { './cert-manager': 'cert-manager' },
} satisfies GoProgram;

function prometheusOperatorProgram(name: string, command: string): GoProgram {
  const version = '0.92.0';
  return {
    name,
    version,
    module: 'controllers',
    programs: { [`${PROMETHEUS_OPERATOR}/cmd/${command}`]: name },
    linkerFlags: `-X github.com/prometheus/common/version.Version=${version}`,
  };
}

/** Installs the Argo Rollouts CRDs and starts its controller. */
export async function startArgoRollouts(kubectl: Kubectl): Promise<Stop> {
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
  const command = ['env', `KUBECONFIG=${await writeKubeconfig()}`, `KUBERNETES_NAMESPACE=${namespace}`, program];
  return startServer('reloader', command, logs).stop;
}

/** Installs cert-manager's CRDs and starts its controllers for one namespace. Stopping it deletes the CRDs. */
export async function startCertManager(kubectl: Kubectl, namespace: string): Promise<Stop> {
  const program = await ensureGoTool(certManager);
  const source = await moduleSources(certManager.module, 'github.com/cert-manager/cert-manager', {
    env: goEnvironment(),
  });
  const crds = ['certificates', 'certificaterequests', 'issuers', 'clusterissuers'].map((name) =>
    join(source, `deploy/crds/cert-manager.io_${name}.yaml`),
  );
  const command = [program, `--kubeconfig=${await writeKubeconfig()}`, `--namespace=${namespace}`];
  return startWithCrds(kubectl, crds, certManager.name, command);
}

/**
 * Installs the CRDs that a Prometheus needs, and starts the Prometheus Operator for `namespaces`. Stopping it deletes the
 * CRDs. The image of its config reloader has the binary on the PATH, but not in /bin.
 */
export async function startPrometheusOperator(kubectl: Kubectl, namespaces: readonly string[]): Promise<Stop> {
  const operator = prometheusOperatorProgram('prometheus-operator', 'operator');
  const reloader = prometheusOperatorProgram('prometheus-config-reloader', 'prometheus-config-reloader');
  const program = await ensureGoTool(operator);
  const source = await moduleSources(operator.module, PROMETHEUS_OPERATOR, { env: goEnvironment() });
  const crds = ['prometheuses', 'prometheusrules', 'podmonitors', 'servicemonitors', 'probes'].map((name) =>
    join(source, `example/prometheus-operator-crd/monitoring.coreos.com_${name}.yaml`),
  );
  const [port = 0] = await freePorts(1);
  const flags = [
    `--namespaces=${namespaces.join()}`,
    `--prometheus-config-reloader=${await loadProgramImage(reloader, (line) => console.error(line))}`,
    `--web.listen-address=127.0.0.1:${port}`,
  ];
  const command = ['env', `KUBECONFIG=${await writeKubeconfig()}`, program, ...flags];
  return startWithCrds(kubectl, crds, operator.name, command);
}

async function startWithCrds(kubectl: Kubectl, crds: string[], name: string, command: string[]): Promise<Stop> {
  const files = crds.map((path) => `--filename=${path}`);
  await kubectl('apply', '--server-side', '--force-conflicts', ...files);
  await untilEstablished(kubectl, ...files);
  const server = startServer(name, command, logs);
  return async () => {
    await server.stop();
    await kubectl('delete', ...files, '--timeout=120s');
  };
}

/** Writes a kubeconfig that contains only the kind cluster, for a controller that has no flag for the context. */
export async function writeKubeconfig(directory = logs): Promise<string> {
  await mkdir(directory, { recursive: true });
  const path = join(directory, 'kubeconfig');
  await writeFile(path, await kubectlFor()('config', 'view', '--minify', '--raw'), { mode: 0o600 });
  return path;
}
