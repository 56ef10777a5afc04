import { X509Certificate } from 'node:crypto';
import { type KubeClient, type KubeObject, Node, PersistentVolumeClaim, type Pod } from '@sluice/runtime';
import { heldDrains, lookUpClients } from '../inventory/drain-clients.ts';
import { CoreEvent, newestFirst } from '../inventory/events.ts';
import { findOperators } from '../inventory/operator.ts';
import type { OptionalReads } from '../inventory/optional-reads.ts';
import { indexByOwner, isServing, listPods } from '../inventory/pods.ts';
import type { SluiceResource } from '../inventory/resources.ts';
import { Secret } from '../inventory/resources.ts';
import type { Session } from '../plugin/session.ts';
import type { Certificate, Observed, Surroundings } from './observed.ts';

export type Reader = Pick<Session, 'client' | 'clock'>;

export interface Scope {
  /** The default is all namespaces. */
  readonly namespace?: string | undefined;
  /** Whether to read the Secret in `spec.tls` to check when its certificate expires. */
  readonly readsCertificates?: boolean;
}

/** Reads what is needed to assess `resources`. A failed read is recorded in `reads`, and does not reject. */
export async function observe(
  reader: Reader,
  reads: OptionalReads,
  resources: readonly SluiceResource[],
  { namespace = '', readsCertificates = false }: Scope,
): Promise<Observed[]> {
  if (resources.length === 0) return [];
  const { client } = reader;
  const checked = readsCertificates ? resources : [];
  const [pods, operators, certificates] = await Promise.all([
    reads.attempt('pods', listPods(client, namespace, resources)),
    reads.attempt('operator', findOperators(client, namespace)),
    Promise.all(checked.map((resource) => reads.attempt('TLS certificate', readCertificate(client, resource)))),
  ]);
  const { events, claims, ...shared } = await readSurroundings(reader, reads, namespace, pods ?? []);
  const podsOf = pods && indexByOwner(pods);
  const [eventsIn, claimsIn] = [byNamespace(events), byNamespace(claims)];
  const drains = resources.flatMap((one) => (one.kind === 'AppDeployment' ? heldDrains(one.status) : []));
  const clientNames = await lookUpClients(client, namespace, drains);
  return resources.map((resource, index) => ({
    ...shared,
    clientNames,
    resource,
    operators,
    pods: podsOf?.(resource),
    events: eventsIn.get(resource.metadata.namespace) ?? [],
    claims: claimsIn.get(resource.metadata.namespace) ?? [],
    certificate: certificates[index],
  }));
}

function byNamespace<T extends KubeObject>(objects: readonly T[]): Map<string | undefined, T[]> {
  return Map.groupBy(objects, ({ metadata }) => metadata.namespace);
}

export async function readSurroundings(
  { client, clock }: Reader,
  reads: OptionalReads,
  namespace: string,
  pods: readonly Pod[],
): Promise<Surroundings> {
  const nodeNames = new Set(pods.filter((pod) => !isServing(pod)).flatMap(({ spec }) => spec?.nodeName ?? []));
  const hasUnscheduled = pods.some(({ spec }) => spec?.nodeName === undefined);
  const [events, claims, nodes] = await Promise.all([
    reads.attempt('events', client.list(CoreEvent, { namespace, fieldSelector: 'type=Warning' })),
    hasUnscheduled ? reads.attempt('volume claims', client.list(PersistentVolumeClaim, { namespace })) : undefined,
    Promise.all([...nodeNames].map((name) => reads.attempt('nodes', client.get(Node, { namespace: '', name })))),
  ]);
  return {
    events: newestFirst(events?.items ?? []),
    claims: claims?.items ?? [],
    nodes: nodes.filter((node) => node !== undefined),
    nowMs: clock.now(),
  };
}

/** The pods export the expiry as a metric too, but their NetworkPolicy does not admit the API server's proxy. */
async function readCertificate(
  client: KubeClient,
  { metadata, spec }: SluiceResource,
): Promise<Certificate | undefined> {
  const secret = 'tls' in spec ? spec.tls?.secretName : undefined;
  if (secret === undefined) return undefined;
  const found = await client.get(Secret, { namespace: metadata.namespace ?? '', name: secret });
  if (found === undefined) return { secret, state: 'missing' };
  try {
    const { validFromDate, validToDate } = new X509Certificate(Buffer.from(found.data?.['tls.crt'] ?? '', 'base64'));
    return { secret, state: 'parsed', notBeforeMs: validFromDate.getTime(), notAfterMs: validToDate.getTime() };
  } catch {
    return { secret, state: 'invalid' };
  }
}
