import type { Registry } from 'prom-client';
import { type Clock, type Random, systemClock } from '../clock.ts';
import type { KubeClient } from './client.ts';
import { createConnection, createGatedConnection } from './connection.ts';
import { type Credentials, inClusterCredentials } from './credentials.ts';
import { type KubeconfigOptions, kubeconfigCredentials } from './kubeconfig.ts';
import { observeRequests } from './request-metrics.ts';
import { createClient } from './rest-client.ts';
import { createTransport, type Transport } from './transport.ts';

/**
 * Access to one cluster. The whole process shares one connection, plus a second one for writes that only the leader may
 * send.
 */
export interface Cluster {
  readonly client: KubeClient;
  /** The underlying transport, which watches use. */
  readonly transport: Transport;
  close(): void;
}

/** Connection settings other than credentials. All of them are optional. */
export interface ConnectOptions {
  /** Product token of the user-agent header, such as `sluice-operator/1.0.0`. */
  readonly userAgent?: string;
  /** Registry for the `rest_client_*` metrics. */
  readonly registry?: Registry;
  readonly clock?: Clock;
  readonly random?: Random;
  /** Maximum number of concurrent requests, excluding watches. Further requests are queued in order. Default 64. */
  readonly maxInFlight?: number;
}

/** Creates a `Cluster` from credentials. No connection is opened until the first request. */
export function connectCluster(credentials: Credentials, options: ConnectOptions = {}): Cluster {
  const { clock = systemClock, random = Math.random, userAgent = 'sluice', registry, maxInFlight } = options;
  const connection = createConnection(clock, credentials);
  const gated = createGatedConnection(clock, credentials);
  const observer = registry === undefined ? undefined : observeRequests(registry, new URL(credentials.server).host);
  const transport = createTransport({
    clock,
    random,
    credentials,
    connection,
    gated,
    userAgent,
    observer,
    maxInFlight,
  });
  return { client: createClient(transport), transport, close: () => transport.close() };
}

/** Connects to the cluster that this process runs in, using the pod's service account. Throws outside a pod. */
export function connectInCluster(options?: ConnectOptions): Cluster {
  return connectCluster(inClusterCredentials(undefined, undefined, options?.clock), options);
}

/** Connects to the cluster of a kubeconfig. Rejects if the file or the context does not exist. */
export async function connectKubeconfig(
  kubeconfig: KubeconfigOptions = {},
  options?: ConnectOptions,
): Promise<Cluster> {
  return connectCluster(await kubeconfigCredentials(kubeconfig, options?.clock), options);
}
