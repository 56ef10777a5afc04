import { readFile } from 'node:fs/promises';
import type { CounterSettings, StoreSettings } from '@sluice/contract';
import { type AuthConfig, parseAuthConfig, UsageError } from '@sluice/kit';
import { Ajv } from 'ajv';
import * as Type from 'typebox';
import type { CounterConfig } from './core/record.ts';

const callers = Type.Optional(Type.Array(Type.String({ minLength: 1, maxLength: 256 }), { minItems: 1 }));

/** The schema of `series` in a counter, which a manifest shares with the configuration file. */
export const seriesSchema = Type.Object(
  {
    parts: Type.Array(
      Type.Object(
        {
          name: Type.String({ pattern: '^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$' }),
          claim: Type.Optional(Type.String({ minLength: 1, maxLength: 256 })),
        },
        { additionalProperties: false },
      ),
      { minItems: 1, maxItems: 4 },
    ),
  },
  { additionalProperties: false },
);

const fields: Record<keyof CounterSettings, Type.TSchema> = {
  name: Type.String({ minLength: 1, maxLength: 253 }),
  ordering: Type.Enum(['Unique', 'Strict', 'Confirmed', 'Gapless']),
  counters: Type.Array(
    Type.Object({
      name: Type.String({ minLength: 1, maxLength: 63 }),
      start: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }),
      step: Type.Integer({ minimum: 1, maximum: 1_000_000 }),
      max: Type.Optional(Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER })),
      cycle: Type.Optional(Type.Object({ min: Type.Integer({ minimum: 0, maximum: Number.MAX_SAFE_INTEGER }) })),
      format: Type.Optional(
        Type.Object({
          prefix: Type.String({ maxLength: 32 }),
          suffix: Type.Optional(Type.String({ maxLength: 32 })),
          padding: Type.Integer({ minimum: 0, maximum: 20 }),
          encoding: Type.Enum(['Decimal', 'Crockford32']),
        }),
      ),
      subjects: callers,
      readers: callers,
      administrators: callers,
      series: Type.Optional(seriesSchema),
    }),
    { minItems: 1, maxItems: 32 },
  ),
  leaseDurationSeconds: Type.Integer({ minimum: 2, maximum: 60 }),
  outageBudgetSeconds: Type.Integer({ minimum: 0, maximum: 86_400 }),
  auth: Type.Optional(Type.Unknown()),
  numbersPerSecondPerSubject: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000_000 })),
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
};

/** The configuration that the operator passes to the replicas in a ConfigMap. */
export interface ReplicaConfig {
  /** Name of the SequenceCounter. */
  readonly name: string;
  readonly ordering: CounterSettings['ordering'];
  readonly counters: readonly CounterConfig[];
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
  const value: unknown = JSON.parse(text);
  const isConfig = new Ajv().compile<CounterSettings>(Type.Object(fields));
  if (!isConfig(value)) {
    const [first] = isConfig.errors ?? [];
    throw new Error(`${first?.instancePath || 'the configuration'} is invalid: ${first?.message}`);
  }
  const {
    name,
    ordering,
    counters,
    leaseDurationSeconds,
    outageBudgetSeconds,
    auth,
    store,
    numbersPerSecondPerSubject,
  } = value;
  return {
    name,
    ordering,
    counters: counters.map(counterConfigOf),
    leaseMs: leaseDurationSeconds * 1000,
    outageBudgetSeconds,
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
