/** Entry point of the operator. It parses the flags, wires up the components and runs the manager until shutdown. */

import { randomUUID } from 'node:crypto';
import { readFile } from 'node:fs/promises';
import { hostname } from 'node:os';
import { FleetUpgrade, type ImageCatalog, parseImageCatalog, type Workload, workloadResources } from '@sluice/api';
import { build, buildMetrics } from '@sluice/contract';
import {
  type CacheReader,
  type Cluster,
  connectInCluster,
  connectKubeconfig,
  isQuarantined,
  type ManagerOptions,
  Node,
  Pod,
  runManager,
  systemClock,
  terminationSignal,
} from '@sluice/runtime';
import { createLogger, createMetrics, createRegistry } from '@sluice/runtime/telemetry';
import { prometheus } from './controllers/app-deployment/rollout/prometheus.ts';
import { INJECTED_DRAIN } from './controllers/injected-drain/controller.ts';
import { DrainLog } from './controllers/injected-drain/drain-log.ts';
import { registerInjectedDrainMetrics } from './controllers/injected-drain/metrics.ts';
import { controllers } from './controllers.ts';
import { exitOf } from './exit.ts';
import { type OperatorFlags, readFlags, UsageError } from './flags.ts';
import { registerFleetMetrics } from './fleet-metrics.ts';
import { registerNodeMetrics } from './node-metrics.ts';
import operator from './package.json' with { type: 'json' };
import { registerResourceMetrics } from './resource-metrics.ts';

const LEASE_NAME = 'sluice-operator';

async function main(args: readonly string[]): Promise<void> {
  const flags = readFlags(args);
  if (flags === undefined) return;
  const catalog = await readCatalog(flags.catalog);
  const log = createLogger('sluice-operator', flags.logLevel);
  const registry = createRegistry();
  createMetrics(buildMetrics, registry).info.set(build, 1);
  const cluster = await connect({ userAgent: `sluice-operator/${operator.version}`, registry });
  const signal = terminationSignal((reason) => log.info({ reason }, 'stopping'));
  // Namespace-scoped permissions do not cover cluster-scoped resources such as nodes.
  const nodes = flags.watchNamespaces === undefined;
  const drains = new DrainLog(systemClock);
  const onReady: ManagerOptions['onReady'] = ({ cache, caches }) => {
    registerResourceMetrics(registry, () => allResources(cache));
    registerInjectedDrainMetrics(registry, () => drains.summarize(caches.get(INJECTED_DRAIN)?.list(Pod, '') ?? []));
    if (nodes) registerFleetMetrics(registry, () => cache.list(FleetUpgrade, '').filter((one) => !isQuarantined(one)));
    // Only the AppDeployment controller watches nodes.
    if (nodes) registerNodeMetrics(registry, () => caches.get('appdeployment')?.list(Node, '') ?? []);
  };
  try {
    const { metricsPort, watchNamespaces, excludeNamespaces, prometheusUrl, allowCrossNamespaceQueries } = flags;
    const { prometheusTokenFile: tokenFile, prometheusTenant: tenant, prometheusTenantHeader: tenantHeader } = flags;
    const prometheusAccess = { tokenFile, tenant, tenantHeader, allowCrossNamespaceQueries };
    const work = controllers({
      catalog,
      nodes,
      drains,
      excluded: new Set(excludeNamespaces),
      homeNamespace: flags.namespace ?? 'default',
      podSecurityIds: flags.podSecurityIds,
      scraperPeers: flags.scraperPeers,
      ...(prometheusUrl !== undefined && { measure: prometheus(prometheusUrl, systemClock, prometheusAccess) }),
    });
    const reportingController = 'sluice.dev/operator';
    const who = { identity: identity(flags), reportingController, ...election(flags) };
    const parts = { cluster, controllers: work, log, registry };
    const where = watchNamespaces === undefined ? {} : { namespaces: watchNamespaces };
    await runManager({ ...parts, ...who, ...where, metricsPort, onReady }, signal);
  } finally {
    cluster.close();
  }
}

async function readCatalog(file: string): Promise<ImageCatalog> {
  try {
    return parseImageCatalog(await readFile(file, 'utf8'));
  } catch (error) {
    throw new UsageError(`--catalog ${file}: ${(error as Error).message}`);
  }
}

/** Connects with the pod's service account when running in a cluster, and with the user's kubeconfig otherwise. */
async function connect(options: Parameters<typeof connectInCluster>[0]): Promise<Cluster> {
  return process.env.KUBERNETES_SERVICE_HOST === undefined ? connectKubeconfig({}, options) : connectInCluster(options);
}

/**
 * Returns an identity that is unique per process, so that a killed process is not confused with its successor in the
 * same pod.
 */
function identity(flags: OperatorFlags): string {
  return `${flags.identity ?? hostname()}_${randomUUID().slice(0, 8)}`;
}

function election({ leaderElect, namespace }: OperatorFlags) {
  return leaderElect && namespace !== undefined ? { leaderElection: { namespace, name: LEASE_NAME } } : {};
}

function allResources(cache: CacheReader): Workload[] {
  const all = workloadResources.flatMap((resource) => cache.list(resource, ''));
  // Resources that exceed the object limits are cached without a spec, so they are left out of the metrics.
  return all.filter((resource) => !isQuarantined(resource));
}

try {
  await main(process.argv.slice(2));
} catch (error) {
  const { code, text } = exitOf(error);
  process.stderr.write(`${text}\n`);
  process.exit(code);
}
