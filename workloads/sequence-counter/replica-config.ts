import { readFile } from 'node:fs/promises';
import { sequenceCounterSpec } from '@sluice/api';
import type { CounterSettings, StoreSettings } from '@sluice/contract';
import { type AuthConfig, checkSchema, parseAuthConfig, UsageError } from '@sluice/kit';
import * as Type from 'typebox';
import type { CounterConfig } from './core/record.ts';

const spec = sequenceCounterSpec.properties;
const { min: _min, ...counterFields } = spec.counters.items.properties;
const counter = Type.Object({
  ...counterFields,
  cycle: Type.Optional(Type.Object({ min: Type.Integer({ minimum: 0 }) })),
});

const schema = Type.Object({
  name: Type.String({ minLength: 1 }),
  ordering: spec.ordering,
  counters: Type.Array(counter, { minItems: 1 }),
  defaultCounter: Type.Optional(Type.String()),
  leaseDurationSeconds: spec.leaseDurationSeconds,
  outageBudgetSeconds: spec.outageBudgetSeconds,
  auth: Type.Optional(Type.Unknown()),
  numbersPerSecondPerSubject: spec.limits.properties.numbersPerSecondPerSubject,
  store: Type.Optional(
    Type.Object({
      type: Type.Enum(['Postgres', 'Redis', 'Etcd']),
      place: Type.String({ minLength: 1 }),
      folder: Type.String({ minLength: 1 }),
      ledger: Type.String({ minLength: 1 }),
      ledgerName: Type.Optional(Type.String({ minLength: 1 })),
      table: Type.Optional(Type.String({ pattern: '^[a-z_][a-z0-9_]{0,62}$' })),
    }),
  ),
});

/** The configuration that the operator passes to the replicas in a ConfigMap. */
export interface ReplicaConfig {
  /** Name of the SequenceCounter. */
  readonly name: string;
  readonly ordering: CounterSettings['ordering'];
  readonly counters: readonly CounterConfig[];
  readonly defaultCounter?: string | undefined;
  readonly leaseMs: number;
  readonly outageBudgetSeconds: number;
  readonly auth: AuthConfig | undefined;
  readonly numbersPerSecondPerSubject: number | undefined;
  readonly store: StoreSettings | undefined;
}

/** Reads the configuration file. Throws a UsageError that names the file and the first invalid field. */
export async function readReplicaConfig(file: string): Promise<ReplicaConfig> {
  try {
    return parseReplicaConfig(await readFile(file, 'utf8'));
  } catch (error) {
    throw new UsageError(`--config ${file}: ${error instanceof Error ? error.message : String(error)}`);
  }
}

/** Exported for tests. Throws an Error that names the first invalid field. */
export function parseReplicaConfig(text: string): ReplicaConfig {
  const settings = checkSchema(JSON.parse(text), schema);
  const { name, ordering, counters, auth, store, numbersPerSecondPerSubject } = settings;
  return {
    name,
    ordering,
    counters: counters.map(counterConfigOf),
    defaultCounter: settings.defaultCounter,
    leaseMs: settings.leaseDurationSeconds * 1000,
    outageBudgetSeconds: settings.outageBudgetSeconds,
    auth: auth === undefined ? undefined : parseAuthConfig(auth),
    numbersPerSecondPerSubject,
    store,
  };
}

export function counterConfigOf(settings: CounterSettings['counters'][number]): CounterConfig {
  const { name, start, step, max, cycle, format, subjects, readers, administrators, series } = settings;
  return {
    name,
    start: BigInt(start),
    step: BigInt(step),
    ...(max !== undefined && (cycle ? { cycle: { min: BigInt(cycle.min), max: BigInt(max) } } : { max: BigInt(max) })),
    ...(format !== undefined && { format }),
    ...(subjects !== undefined && { subjects: new Set(subjects) }),
    ...(readers !== undefined && { readers: new Set(readers) }),
    ...(administrators !== undefined && { administrators: new Set(administrators) }),
    ...(series !== undefined && { series }),
  };
}
