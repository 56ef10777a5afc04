import type { Kubectl } from '../deploy/kubectl.ts';
import { MONITORING_NAMESPACE, uninstallMonitoring } from '../deploy/prometheus.ts';
import { AUDIENCE, DEMO_NAMESPACE, urls } from './endpoints.ts';

const host = (url: string): string => url.replace('http://', '');

/** Returns the commands to try after the demo, and to clean up. Each command can be pasted into a shell that has curl. */
export function addresses(): string[] {
  const json = "-H 'content-type: application/json'";
  return [
    'Try it:',
    `  curl -s ${host(urls.goApp)}/          # the Go app; ${host(urls.nodeApp)} is the Node.js app; /events is a stream`,
    `  curl -s ${host(urls.orderBook)}/v1/orders ${json} -d '{"symbol":"BTC-EUR","side":"buy","price":"50010.00","quantity":"0.0010"}'`,
    `  curl -s '${host(urls.orderBook)}/v1/depth?symbol=BTC-EUR'`,
    `  TOKEN=$(curl -s -X POST ${host(urls.issuer)}/token ${json} -d '{"subject":"me","audience":"${AUDIENCE}"}' | cut -d'"' -f4)`,
    `  curl -s -X POST ${host(urls.counter)}/v1/next -H "authorization: Bearer $TOKEN"`,
    '  eval "$(make -s kind-env)"     # point kubectl and docker at this cluster',
    `  ./kubectl-sluice status spot -n ${DEMO_NAMESPACE}`,
    `  ./deploy-apps go-app --version 3.0.0 --namespace ${DEMO_NAMESPACE}`,
    'Clean up:',
    '  make demo-clean                # delete the demo, but keep the cluster and the operator',
    '  make kind-down                 # delete the cluster',
  ];
}

/** Returns the commands that query Prometheus and Alertmanager. */
export function monitoringAddresses(): string[] {
  return [
    'Query it:',
    `  curl -s '${host(urls.prometheus)}/api/v1/query?query=sluice_resource_condition'     # Prometheus`,
    `  kubectl get --raw /api/v1/namespaces/${MONITORING_NAMESPACE}/services/alertmanager:http/proxy/api/v2/alerts     # firing alerts`,
  ];
}

/** Removes the demo but not the operator or the cluster. The retained volume and ledger are deleted with the namespace. */
export async function cleanDemo(kubectl: Kubectl): Promise<void> {
  // Both deletions mostly wait for the namespace controller, so they run concurrently.
  await Promise.all([deleteDemoNamespace(kubectl), uninstallMonitoring(kubectl)]);
}

async function deleteDemoNamespace(kubectl: Kubectl): Promise<void> {
  await kubectl('delete', 'appd,seqc,ob', '--all', '-n', DEMO_NAMESPACE, '--timeout=120s');
  await kubectl('delete', 'namespace', DEMO_NAMESPACE, '--ignore-not-found', '--timeout=120s');
}
