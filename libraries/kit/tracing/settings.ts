/** Which requests are traced. */
export interface Sampling {
  /** The probability, from 0 to 1. */
  readonly ratio: number;
  /** Whether the sampled flag of a `traceparent` header takes precedence. */
  readonly isParentBased: boolean;
}

type Settings =
  | { readonly kind: 'off' }
  | { readonly kind: 'invalid'; readonly message: string }
  | { readonly kind: 'on'; readonly sampling: Sampling };

const SAMPLER = /^(parentbased_)?(always_on|always_off|traceidratio)$/;

/** Decides from the standard variables whether to trace, without the SDK. The SDK reads the remaining variables. */
export function tracingSettings(env: NodeJS.ProcessEnv): Settings {
  const read = (name: string, fallback = ''): string => env[name]?.trim().toLowerCase() || fallback;
  const exporterVariable = (suffix: string): string =>
    read(`OTEL_EXPORTER_OTLP_TRACES_${suffix}`)
      ? `OTEL_EXPORTER_OTLP_TRACES_${suffix}`
      : `OTEL_EXPORTER_OTLP_${suffix}`;
  const invalid = (name: string, expected: string): Settings => ({
    kind: 'invalid',
    message: `${name} must be ${expected}, not "${env[name]}"`,
  });

  const endpoint = exporterVariable('ENDPOINT');
  const exporter = read('OTEL_TRACES_EXPORTER', read(endpoint) ? 'otlp' : 'none');
  if (exporter === 'none' || read('OTEL_SDK_DISABLED') === 'true') return { kind: 'off' };
  if (exporter !== 'otlp') return invalid('OTEL_TRACES_EXPORTER', 'otlp or none');
  // The message omits the URL, which may contain a password.
  if (!/^https?:$/.test(URL.parse(read(endpoint))?.protocol ?? ''))
    return { kind: 'invalid', message: `${endpoint} must be a URL such as http://collector:4318` };
  const protocol = exporterVariable('PROTOCOL');
  if (read(protocol, 'http/protobuf') !== 'http/protobuf') return invalid(protocol, 'http/protobuf');
  // With a batch size of 0, the SDK loops until it runs out of memory.
  for (const size of ['OTEL_BSP_MAX_EXPORT_BATCH_SIZE', 'OTEL_BSP_MAX_QUEUE_SIZE'])
    if (!/^[1-9]\d*$/.test(read(size, '1'))) return invalid(size, 'a positive whole number');

  const [, prefix, sampler] = SAMPLER.exec(read('OTEL_TRACES_SAMPLER', 'parentbased_always_on')) ?? [];
  if (sampler === undefined)
    return invalid('OTEL_TRACES_SAMPLER', 'always_on, always_off or traceidratio, optionally after parentbased_');
  const ratio = Number(sampler === 'traceidratio' ? read('OTEL_TRACES_SAMPLER_ARG', '1') : sampler === 'always_on');
  if (!(ratio >= 0 && ratio <= 1)) return invalid('OTEL_TRACES_SAMPLER_ARG', 'a number from 0 to 1');
  return { kind: 'on', sampling: { ratio, isParentBased: prefix !== undefined } };
}
