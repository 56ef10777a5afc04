import { flag, object, optional, textLike } from './schema.ts';

/** The schema of `spec.tracing`. */
export function tracing() {
  return object(
    'Exports OpenTelemetry traces of HTTP requests. Disabled if unset. Changing it triggers a rolling update.',
    {
      endpoint: textLike('Base URL of an OTLP/HTTP receiver. Spans are sent to the path /v1/traces under it.', {
        max: 512,
        expression: '^https?://[-A-Za-z0-9.]+(:[0-9]{1,5})?(/[-A-Za-z0-9._~/]*)?$',
        message: 'must be a URL without credentials or a query, such as "http://collector.monitoring:4318"',
      }),
      samplingRatio: optional(
        textLike('Fraction of the requests that are traced, from "0" to "1". If unset, "0.01".', {
          max: 12,
          expression: '^(0([.][0-9]+)?|1([.]0+)?)$',
          message: 'must be a decimal from "0" to "1", such as "0.01"',
        }),
      ),
      parentBased: optional(
        flag(
          'Whether the sampled flag of a request’s traceparent header overrides samplingRatio. If unset, true. Set it to false if clients are not trusted.',
        ),
      ),
    },
  );
}
