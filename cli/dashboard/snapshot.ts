import { type KindName, kindNames } from '@sluice/api';
import type { Clock, KubeClient } from '@sluice/runtime';
import { hasStatus, isForbidden } from '../inventory/optional-reads.ts';
import { listResources, type SluiceResource } from '../inventory/resources.ts';
import { messageOf } from '../plugin/errors.ts';
import type { Assessment } from '../status/assess.ts';
import { readUnfinishedUpgrades } from '../status/fleet-upgrade.ts';
import type { Reader } from '../status/observe.ts';
import { readAssessments } from '../status/read-assessments.ts';

/** Shorter than the client's default, so that the page soon reports an API server that hangs. */
const TIMEOUT_MS = 5_000;
const MIN_REUSE_MS = 1_000;
/** A snapshot is reused for this multiple of the time that it took, so a large fleet is polled less often. */
const REUSE_FACTOR = 4;

export interface Entry {
  /** Undefined for a FleetUpgrade, whose card shows only its assessment. */
  readonly resource?: SluiceResource;
  readonly assessment: Assessment;
}

export interface Section {
  readonly kind: KindName | 'FleetUpgrade';
  readonly entries: readonly Entry[];
  /** The API server's message if the user may not list this kind. */
  readonly forbidden?: string;
}

export interface Snapshot {
  readonly readAtMs: number;
  readonly sections: readonly Section[];
  /** What the assessments could not read, with the cause. */
  readonly notChecked: readonly string[];
}

export interface Reading {
  /** The result of the last successful read. */
  readonly snapshot?: Snapshot;
  /** Set if the latest read failed. */
  readonly failure?: string;
}

/** Reads and assesses the resources of a namespace, or of all namespaces if it is ''. */
export async function readSnapshot(reader: Reader, namespace: string): Promise<Snapshot> {
  const { clock } = reader;
  const client = withShortTimeout(reader.client);
  const lists = await Promise.all(kindNames.toSorted().map((kind) => listIfPermitted(client, namespace, kind)));
  const all = lists.flatMap(({ resources }) => resources);
  const { items, notChecked } = await readAssessments({ client, clock }, { namespace }, all);
  const entries = all.flatMap((resource, index) => (items[index] ? { resource, assessment: items[index] } : []));
  const sections: Section[] = lists.map(({ resources: _, ...section }) => {
    return { ...section, entries: entries.filter(({ resource }) => resource.kind === section.kind) };
  });
  const upgrades = await readUnfinishedUpgrades(client, namespace);
  if (upgrades.items.length > 0)
    sections.unshift({ kind: 'FleetUpgrade', entries: upgrades.items.map((assessment) => ({ assessment })) });
  return { readAtMs: clock.now(), sections, notChecked: [...upgrades.notChecked, ...notChecked] };
}

function withShortTimeout(client: KubeClient): KubeClient {
  return { ...client, list: (resource, options) => client.list(resource, { ...options, timeoutMs: TIMEOUT_MS }) };
}

async function listIfPermitted(
  client: KubeClient,
  namespace: string,
  kind: KindName,
): Promise<Omit<Section, 'entries'> & { readonly resources: SluiceResource[] }> {
  try {
    return { kind, resources: await listResources(client, namespace, [kind]) };
  } catch (error) {
    if (!isForbidden(error)) throw error;
    return { kind, resources: [], forbidden: messageOf(error) };
  }
}

/** Returns a function that calls `read` on demand and never rejects. All browser tabs share its result. */
export function shareSnapshots(clock: Clock, read: () => Promise<Snapshot>): () => Promise<Reading> {
  let latest: Promise<Reading> = Promise.resolve({});
  let reuseUntilMs = Number.NEGATIVE_INFINITY;
  const refresh = async (previous: Reading): Promise<Reading> => {
    const startMs = clock.monotonic();
    try {
      const snapshot = await read();
      reuseUntilMs = clock.monotonic() + Math.max(MIN_REUSE_MS, REUSE_FACTOR * (clock.monotonic() - startMs));
      return { snapshot };
    } catch (error) {
      reuseUntilMs = clock.monotonic() + MIN_REUSE_MS;
      const failure = hasStatus(error, 401) ? 'your credentials were rejected. Log in again' : messageOf(error);
      return { ...previous, failure };
    }
  };
  return () => {
    if (clock.monotonic() >= reuseUntilMs) {
      reuseUntilMs = Number.POSITIVE_INFINITY;
      latest = latest.then(refresh);
    }
    return latest;
  };
}
