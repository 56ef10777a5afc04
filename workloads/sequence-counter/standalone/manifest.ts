import { type CounterSettings, placeholderProblem } from '@sluice/contract';
import { type AuthConfig, parseAuthConfig, parseYaml, readTextFile, UsageError, type YamlOptions } from '@sluice/kit';
import { Ajv, type ErrorObject } from 'ajv';
import * as Type from 'typebox';
import type { CounterConfig } from '../core/record.ts';
import { counterConfigOf, seriesSchema } from '../replica-config.ts';
import { NAME } from './counter-names.ts';

/** What a standalone counter takes from a SequenceCounter manifest. */
export interface Manifest {
  readonly counters: readonly CounterConfig[];
  readonly ordering: CounterSettings['ordering'];
  readonly auth: AuthConfig | undefined;
  readonly numbersPerSecondPerSubject: number | undefined;
  readonly accessLog: boolean;
  readonly needsTls: boolean;
  /** The fields of the spec that have an effect only in a cluster. */
  readonly unused: readonly string[];
}

const CLUSTER_FIELDS = [
  ...['replicas', 'version', 'channel', 'upgrade', 'maintenance', 'store', 'deletionPolicy', 'networkPolicy'],
  ...['leaseDurationSeconds', 'outageBudgetSeconds', 'expose', 'pod', 'serviceAccount', 'service', 'tracing'],
];
const UNUSED_FIELDS = ['apiVersion', 'metadata', 'status', ...CLUSTER_FIELDS];

const yamlOptions: YamlOptions = {
  booleanFields: ['cycle', 'accessLog', 'allowAnonymous'],
  // An empty `subjects`, `max` or `numbersPerSecondPerSubject` would remove a restriction, and an empty `tls` still
  // requires a certificate.
  optionalFields: [
    ...UNUSED_FIELDS,
    ...['kind', 'ordering', 'counters', 'limits', 'accessLog'],
    ...[
      'start',
      'step',
      'min',
      'cycle',
      'readers',
      'administrators',
      'format',
      'prefix',
      'suffix',
      'padding',
      'encoding',
    ],
  ],
  uncheckedFields: [...UNUSED_FIELDS, 'tls'],
};

const closed = { additionalProperties: false } as const;
const anyNumber = { minimum: 0, maximum: Number.MAX_SAFE_INTEGER } as const;
const callers = Type.Optional(Type.Array(Type.String({ minLength: 1, maxLength: 256 }), { minItems: 1 }));
const format = Type.Object(
  {
    prefix: Type.String({ maxLength: 32, default: '' }),
    suffix: Type.Optional(Type.String({ maxLength: 32 })),
    padding: Type.Integer({ minimum: 0, maximum: 20, default: 0 }),
    encoding: Type.Enum(['Decimal', 'Crockford32'], { default: 'Decimal' }),
  },
  closed,
);
const counter = Type.Object(
  {
    name: Type.String({ pattern: NAME.source }),
    start: Type.Integer({ ...anyNumber, default: 1 }),
    step: Type.Integer({ minimum: 1, maximum: 1_000_000, default: 1 }),
    min: Type.Optional(Type.Integer(anyNumber)),
    max: Type.Optional(Type.Integer(anyNumber)),
    cycle: Type.Optional(Type.Boolean()),
    format: Type.Optional(format),
    subjects: callers,
    readers: callers,
    administrators: callers,
    series: Type.Optional(seriesSchema),
  },
  closed,
);
const spec = Type.Object(
  {
    ordering: Type.Enum(['Unique', 'Strict', 'Confirmed', 'Gapless'], { default: 'Strict' }),
    counters: Type.Array(counter, { minItems: 1, maxItems: 32, default: [{ name: 'default' }] }),
    auth: Type.Optional(
      Type.Object({ jwt: Type.Optional(Type.Unknown()), allowAnonymous: Type.Optional(Type.Literal(true)) }, closed),
    ),
    limits: Type.Optional(
      Type.Object(
        { numbersPerSecondPerSubject: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000_000 })) },
        closed,
      ),
    ),
    accessLog: Type.Optional(Type.Boolean()),
    tls: Type.Optional(Type.Unknown()),
  },
  { ...closed, patternProperties: { [`^(${CLUSTER_FIELDS.join('|')})$`]: {} } },
);
const resource = Type.Object(
  { kind: Type.Optional(Type.Enum(['SequenceCounter'])), spec },
  { ...closed, patternProperties: { '^(apiVersion|metadata|status)$': {} } },
);

/** Throws a UsageError that names the file and the first invalid field. */
export async function readManifest(file: string): Promise<Manifest> {
  try {
    return parseManifest(await readTextFile(file));
  } catch (error) {
    throw new UsageError(`--manifest ${file}: ${(error as Error).message}`);
  }
}

export function parseManifest(text: string): Manifest {
  const value = parseYaml(text, yamlOptions);
  const isValid = new Ajv({ useDefaults: true, verbose: true }).compile<Type.Static<typeof resource>>(resource);
  if (!isValid(value)) throw new Error(isValid.errors?.map(describe).join());
  const { ordering, counters, auth, limits, accessLog = false, tls } = value.spec;
  for (const entry of counters) {
    const problem = problemOf(entry, value.spec);
    if (problem !== undefined) throw new Error(`counter ${entry.name}: ${problem}`);
  }
  return {
    ordering,
    counters: counters.map(({ cycle, min, ...rest }) =>
      counterConfigOf({ ...rest, ...(cycle && { cycle: { min: min ?? rest.start } }) }),
    ),
    auth: auth?.jwt === undefined ? undefined : parseAuthConfig(auth),
    numbersPerSecondPerSubject: limits?.numbersPerSecondPerSubject,
    accessLog,
    needsTls: tls !== undefined,
    unused: CLUSTER_FIELDS.filter((field) => field in value.spec),
  };
}

/** Applies the validation rules of the CRD. */
function problemOf(
  entry: Type.Static<typeof counter>,
  { counters, ordering }: Type.Static<typeof spec>,
): string | undefined {
  const { name, start, min, max, cycle, subjects, readers, administrators, series } = entry;
  if (counters.filter((other) => other.name === name).length > 1) return 'the name is listed twice';
  if (cycle ? max === undefined : min !== undefined) return 'cycle requires max, and min requires cycle';
  if (max !== undefined && start > max) return 'start must be at most max';
  if (max !== undefined && min !== undefined && min >= max) return 'min must be less than max';
  if (cycle && ordering === 'Gapless') return 'with ordering Gapless no counter may cycle';
  if ((series ?? administrators) !== undefined && ordering !== 'Gapless')
    return 'series and administrators require ordering Gapless';
  if (readers !== undefined && (subjects ?? series) === undefined) return 'readers requires subjects';
  return placeholderProblem(entry);
}

function describe({ instancePath, message, params, data }: ErrorObject): string {
  const path =
    instancePath
      .slice(1)
      .replaceAll(/\/(\d+)/g, '[$1]')
      .replaceAll('/', '.') || 'the file';
  if (params.additionalProperty !== undefined) return `${path} has the unknown field "${params.additionalProperty}"`;
  if (params.type !== undefined && typeof data === 'string')
    return `${path} ${message}, not the string ${JSON.stringify(data.slice(0, 40))}`;
  return params.allowedValues === undefined
    ? `${path} ${message}`
    : `${path} must be ${params.allowedValues.join(' or ')}`;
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
  if (
    !has.auth &&
    (numbersPerSecondPerSubject !== undefined || counters.some(({ subjects }) => subjects !== undefined))
  ) {
    throw new UsageError('subjects and limits require spec.auth.jwt or --auth-issuer');
  }
  const needsTokens = ({ administrators, series }: CounterConfig): boolean =>
    administrators !== undefined || series?.parts.some(({ claim }) => claim !== undefined) === true;
  if (!has.auth && counters.some(needsTokens)) {
    throw new UsageError('administrators and the claims of series require spec.auth.jwt or --auth-issuer');
  }
  if (needsTls && !has.tls) throw new UsageError('spec.tls requires --tls-cert and --tls-key');
}
