/** Recognizes the gateways that keep a pool of connections to a pod. */
import { type DrainReport, SETTLE_SECONDS } from '@sluice/drain';
import { type Pod, selectsLabels } from '@sluice/runtime';
import { NAME_LABEL } from '../../children/labels.ts';

interface Proxy {
  readonly name: string;
  /** The labels that the proxy's own installation gives its pods. */
  readonly labels: Readonly<Record<string, string>>;
  /** The setting that determines how long an idle connection stays in the pool. */
  readonly idleSetting: string;
  /** Whether it closes its idle connections to an endpoint that is removed, and keeps those that are in use. */
  readonly drainsRemovedEndpoints: boolean;
}

/** The proxies by the IP addresses of their pods. */
export type Proxies = ReadonlyMap<string, Proxy>;

const knownProxies: readonly Proxy[] = [
  {
    name: 'Envoy Gateway',
    labels: { [NAME_LABEL]: 'envoy', 'app.kubernetes.io/managed-by': 'envoy-gateway' },
    idleSetting: 'timeout.http.connectionIdleTimeout in a BackendTrafficPolicy (default 1 h)',
    drainsRemovedEndpoints: true,
  },
  {
    name: 'Traefik',
    labels: { [NAME_LABEL]: 'traefik' },
    idleSetting: 'serversTransport.forwardingTimeouts.idleConnTimeout (default 90 s)',
    drainsRemovedEndpoints: false,
  },
  {
    name: 'ingress-nginx',
    labels: { [NAME_LABEL]: 'ingress-nginx' },
    idleSetting: 'upstream-keepalive-timeout (default 60 s)',
    drainsRemovedEndpoints: false,
  },
  {
    name: 'nginx',
    labels: { [NAME_LABEL]: 'nginx' },
    idleSetting: 'keepalive_timeout in the upstream block (default 60 s)',
    drainsRemovedEndpoints: false,
  },
];

export const PROXY_SELECTOR = `${NAME_LABEL} in (${knownProxies.map(({ labels }) => labels[NAME_LABEL]).join()})`;

/** Returns the proxies among `pods`. A pod on the host network shares its address with the clients of NodePorts. */
export function proxiesOf(pods: readonly Pod[]): Proxies {
  const proxies = new Map<string, Proxy>();
  for (const { metadata, spec, status } of pods) {
    if (status?.phase !== 'Running' || spec?.hostNetwork === true) continue;
    const proxy = knownProxies.find(({ labels }) => selectsLabels(labels, metadata.labels));
    if (proxy === undefined) continue;
    for (const { ip } of status.podIPs ?? []) proxies.set(ip, proxy);
  }
  return proxies;
}

/** Whether clients still hold a drain after the pod's termination has reached every node. */
export function isSettled({
  clients,
  oldestSeconds = 0,
}: Partial<Pick<DrainReport, 'clients' | 'oldestSeconds'>>): boolean {
  return clients !== undefined && oldestSeconds >= SETTLE_SECONDS;
}
