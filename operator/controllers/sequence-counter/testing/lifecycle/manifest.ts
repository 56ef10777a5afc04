import type { SeriesKey } from '../../../../../workloads/sequence-counter/gapless/series.ts';

export interface CounterEntry {
  readonly name: string;
  readonly start: number;
  readonly step: number;
  readonly max?: number;
  readonly cycle?: boolean;
  readonly format?: { readonly prefix: string };
  readonly series?: { readonly parts: readonly { readonly name: string }[] };
}

/** The external stores of the simulation, by the name of their Secret. */
export const externalStores = ['postgres', 'postgres-2', 'redis'] as const;
type StoreName = 'lease' | (typeof externalStores)[number];

/** What the user keeps in version control. */
export interface Manifest {
  readonly ordering: 'Unique' | 'Strict' | 'Confirmed' | 'Gapless';
  readonly store: StoreName;
  readonly ledgerName?: string;
  readonly replicas: number;
  readonly counters: readonly CounterEntry[];
}

const TENANTS = ['acme', 'globex'];

export function specOf({ store, ledgerName, ...manifest }: Manifest): object {
  const named = ledgerName === undefined ? {} : { ledgerName };
  return { ...manifest, auth: { allowAnonymous: true }, store: { ...storeSpec(store), ...named } };
}

function storeSpec(secretName: StoreName): object {
  if (secretName === 'lease') return { type: 'Lease' };
  return secretName === 'redis'
    ? { type: 'Redis', redis: { secretName } }
    : { type: 'Postgres', postgres: { secretName } };
}

/** Returns the counters and series that clients request numbers of. */
export function targetsOf(counters: readonly CounterEntry[]): SeriesKey[] {
  return counters.flatMap(({ name: counter, series }) =>
    series === undefined ? [{ counter }] : TENANTS.map((tenant) => ({ counter, series: tenant })),
  );
}
