import { type SequenceCounterEntry, sequenceCounterSpec } from '@sluice/api';
import { type CounterSettings, FieldError, omittedPartProblem, placeholderProblem } from '@sluice/contract';
import {
  type AuthSection,
  authConfigOf,
  authSchema,
  OPTIONAL_AUTH_FIELDS,
  parseConfig,
  readTextFile,
  UsageError,
} from '@sluice/kit';
import * as Type from 'typebox';
import type { CounterConfig } from '../core/record.ts';
import { counterConfigOf } from '../replica-config.ts';

/** What a standalone counter takes from a SequenceCounter manifest. */
export interface Manifest {
  readonly counters: readonly CounterConfig[];
  readonly ordering: CounterSettings['ordering'];
  readonly auth: AuthSection | undefined;
  readonly numbersPerSecondPerSubject: number | undefined;
  readonly accessLog: boolean;
  readonly needsTls: boolean;
  /** The fields of the spec that have an effect only in a cluster. */
  readonly unused: readonly string[];
}

const {
  ordering,
  counters,
  limits,
  accessLog,
  auth: _auth,
  tls: _tls,
  ...clusterOnly
} = sequenceCounterSpec.properties;
const CLUSTER_FIELDS = Object.keys(clusterOnly);
const anything = Type.Optional(Type.Unknown());
const resource = Type.Object({
  apiVersion: anything,
  kind: Type.Optional(Type.Enum(['SequenceCounter'])),
  metadata: anything,
  spec: Type.Object({
    ordering,
    counters,
    limits,
    accessLog,
    auth: Type.Optional(authSchema),
    tls: anything,
    ...(Object.fromEntries(CLUSTER_FIELDS.map((field) => [field, anything])) as object),
  }),
  status: anything,
});

/** Throws a UsageError that names the file and the first invalid field. */
export async function readManifest(file: string): Promise<Manifest> {
  try {
    return parseManifest(await readTextFile(file));
  } catch (error) {
    throw new UsageError(`--manifest ${file}: ${(error as Error).message}`);
  }
}

export function parseManifest(text: string): Manifest {
  return parseConfig(text, {
    schema: resource,
    // An empty `subjects`, `max` or `numbersPerSecondPerSubject` would remove a restriction, and an empty `tls` still
    // requires a certificate.
    optionalFields: [
      ...['kind', 'limits', 'accessLog', 'min', 'cycle', 'readers', 'administrators', 'format', 'suffix'],
      ...OPTIONAL_AUTH_FIELDS,
    ],
    unusedFields: ['metadata', 'status', 'tls', ...CLUSTER_FIELDS],
    convert: manifestOf,
  });
}

function manifestOf({ spec }: Type.Static<typeof resource>): Manifest {
  const { ordering, counters, auth, limits, accessLog = false, tls } = spec;
  for (const [index, entry] of counters.entries()) {
    const problem = problemOf(entry, ordering);
    if (problem !== undefined) throw new FieldError(`spec.counters[${index}]`, `is invalid: ${problem}`);
  }
  return {
    ordering,
    counters: counters.map(({ cycle, min, ...rest }) =>
      counterConfigOf({ ...rest, ...(cycle && { cycle: { min: min ?? rest.start } }) }),
    ),
    auth: auth && authConfigOf(auth, 'spec.auth'),
    numbersPerSecondPerSubject: limits?.numbersPerSecondPerSubject,
    accessLog,
    needsTls: tls !== undefined,
    unused: CLUSTER_FIELDS.filter((field) => field in spec),
  };
}

/** Applies the CEL rules of the CRD. */
function problemOf(entry: SequenceCounterEntry, ordering: Manifest['ordering']): string | undefined {
  const { start, min, max, cycle, subjects, readers, administrators, series } = entry;
  if (cycle ? max === undefined : min !== undefined) return 'cycle requires max, and min requires cycle';
  if (max !== undefined && start > max) return 'start must be at most max';
  if (max !== undefined && min !== undefined && min >= max) return 'min must be less than max';
  if (cycle && ordering === 'Gapless') return 'with ordering Gapless no counter may cycle';
  if ((series ?? administrators) !== undefined && ordering !== 'Gapless')
    return 'series and administrators require ordering Gapless';
  if (readers !== undefined && (subjects ?? series) === undefined) return 'readers requires subjects';
  return placeholderProblem(entry) ?? omittedPartProblem(entry);
}

/** Throws a UsageError if the command line cannot provide what the manifest specifies. */
export function checkManifest(manifest: Manifest, has: Readonly<Record<'fileLedger' | 'auth' | 'tls', boolean>>): void {
  const { ordering, counters, numbersPerSecondPerSubject, needsTls } = manifest;
  if (has.fileLedger && ordering === 'Gapless')
    throw new UsageError('ordering Gapless requires PostgreSQL: use --ledger instead of --data');
  if (!has.fileLedger && (ordering === 'Strict' || ordering === 'Confirmed')) {
    throw new UsageError(
      `--ledger cannot provide ordering ${ordering}: set spec.ordering to Unique or Gapless, or use --data`,
    );
  }
  const isRestricted =
    numbersPerSecondPerSubject !== undefined || counters.some(({ subjects }) => subjects !== undefined);
  if (!has.auth && isRestricted) throw new UsageError('subjects and limits require spec.auth.jwt or --auth-issuer');
  const needsTokens = ({ administrators, series }: CounterConfig): boolean =>
    administrators !== undefined || series?.parts.some(({ claim }) => claim !== undefined) === true;
  if (!has.auth && counters.some(needsTokens)) {
    throw new UsageError('administrators and the claims of series require spec.auth.jwt or --auth-issuer');
  }
  if (needsTls && !has.tls) throw new UsageError('spec.tls requires --tls-cert and --tls-key');
}
