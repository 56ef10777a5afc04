import type { Kubectl } from '../deploy/kubectl.ts';
import { MONITORING_NAMESPACE, uninstallMonitoring } from '../deploy/prometheus.ts';
import { AUDIENCE, DEMO_NAMESPACE, urls } from './endpoints.ts';

const host = (url: string): string => url.replace('http://', '');

/**
 * Returns the commands to try after the demo, and to clean up. Each indented line can be pasted into a shell that has
 * curl. None has a comment, which zsh would pass to the command as arguments.
 */
export function addresses(): string[] {
  const json = "-H 'content-type: application/json'";
  return [
    `Call the Go app. ${host(urls.nodeApp)} is the Node.js app, and /events is a stream:`,
    `  curl -s ${host(urls.goApp)}/`,
    'Place an order, and read the order book:',
    `  curl -s ${host(urls.orderBook)}/v1/orders ${json} -d '{"symbol":"BTC-EUR","side":"buy","price":"50010.00","quantity":"0.0010"}'`,
    `  curl -s '${host(urls.orderBook)}/v1/depth?symbol=BTC-EUR'`,
    'Take a number:',
    `  TOKEN=$(curl -s -X POST ${host(urls.issuer)}/token ${json} -d '{"subject":"me","audience":"${AUDIENCE}"}' | cut -d'"' -f4)`,
    `  curl -s -X POST ${host(urls.counter)}/v1/next -H "authorization: Bearer $TOKEN"`,
    'Point kubectl and docker at this cluster, inspect the order book, and roll out a version:',
    '  eval "$(make -s kind-env)"',
    `  ./kubectl-sluice status spot -n ${DEMO_NAMESPACE}`,
    `  ./deploy-apps go-app --version 3.0.0 --namespace ${DEMO_NAMESPACE}`,
    'Delete the demo, but keep the cluster and the operator:',
    '  make demo-clean',
    'Delete the cluster:',
    '  make kind-down',
  ];
}

/** Returns the commands that query Prometheus and Alertmanager. */
export function monitoringAddresses(): string[] {
  return [
    'Query Prometheus:',
    `  curl -s '${host(urls.prometheus)}/api/v1/query?query=sluice_resource_condition'`,
    'List the firing alerts:',
    `  kubectl get --raw /api/v1/namespaces/${MONITORING_NAMESPACE}/services/alertmanager:http/proxy/api/v2/alerts`,
  ];
}

/** Removes the demo with its data, but not the operator or the cluster. */
export async function cleanDemo(kubectl: Kubectl): Promise<void> {
  // Both deletions mostly wait for the namespace controller, so they run concurrently.
  await Promise.all([deleteDemoNamespace(kubectl), uninstallMonitoring(kubectl)]);
}

/** Sets `deletionPolicy: Delete`, so that the cluster forgets what the demo's resources that `types` selects have issued. */
export async function discardData(kubectl: Kubectl, types: string): Promise<void> {
  const names = (await kubectl('get', types, '-n', DEMO_NAMESPACE, '--ignore-not-found', '-o', 'name'))
    .split('\n')
    .filter(Boolean);
  const patch = JSON.stringify({ spec: { deletionPolicy: 'Delete' } });
  for (const name of names) await kubectl('patch', name, '-n', DEMO_NAMESPACE, '--type=merge', '-p', patch);
}

async function deleteDemoNamespace(kubectl: Kubectl): Promise<void> {
  await discardData(kubectl, 'seqc,ob');
  await kubectl('delete', 'appd,seqc,ob', '--all', '-n', DEMO_NAMESPACE, '--timeout=120s');
  await kubectl('delete', 'namespace', DEMO_NAMESPACE, '--ignore-not-found', '--timeout=120s');
}
