import type { CounterSettings } from '@sluice/contract';
import { digest } from '../../children/service.ts';
import { tracingEnvironment } from '../../children/tracing.ts';
import type { ChildrenInput } from './input.ts';

export const CONFIG_FOLDER = '/etc/sluice';
export const CONFIG_FILE = 'config.json';
/** Where the Secret of the external store is mounted. */
export const STORE_FOLDER = '/etc/sluice-ledger';

/** Returns the replicas' configuration file. */
export function configText({ counter, externalStore, storeKey, defaultCounter }: ChildrenInput): string {
  const { metadata, spec } = counter;
  // A ledger in Redis or etcd must first be migrated, and a Gapless replica cannot open those stores.
  const isMigrating = spec.ordering === 'Gapless' && externalStore !== undefined && externalStore.type !== 'Postgres';
  const counters = spec.counters.toSorted(
    (a, b) => Number(b.name === defaultCounter) - Number(a.name === defaultCounter),
  );
  // The digest depends on the order of the fields. JSON omits those that are undefined.
  const settings: AllowUndefined<CounterSettings> = {
    name: metadata.name,
    ordering: isMigrating ? 'Confirmed' : spec.ordering,
    counters: counters.map(({ name, start, step, min = start, max, cycle, ...others }) => {
      const { format, subjects, readers, administrators, series } = others;
      const wrap = cycle ? { min } : undefined;
      return { name, start, step, max, cycle: wrap, format, subjects, readers, administrators, series };
    }),
    defaultCounter: counters[0]?.name === defaultCounter ? undefined : defaultCounter,
    leaseDurationSeconds: spec.leaseDurationSeconds,
    outageBudgetSeconds: spec.outageBudgetSeconds,
    auth: spec.auth?.jwt && { jwt: spec.auth.jwt },
    ...spec.limits,
    store: externalStore && {
      type: externalStore.type,
      place: externalStore.name,
      folder: STORE_FOLDER,
      ledger: storeKey,
      table: externalStore.table,
      ledgerName: spec.store.ledgerName,
    },
  };
  return JSON.stringify(settings);
}

type AllowUndefined<T> = { readonly [Key in keyof T]: AllowUndefined<T[Key]> | Extract<undefined, T[Key]> };

/** Returns a digest of the settings whose change must replace the pods. */
export function configDigest(input: ChildrenInput): string {
  const { tls, accessLog } = input.counter.spec;
  const tracing = tracingEnvironment(input.counter).map(({ value }) => ` ${value}`);
  const text = `${configText(input)}${accessLog === true ? ' accessLog' : ''}${tracing.join('')}`;
  return digest(tls === undefined ? text : `${text} ${tls.secretName}`);
}
