import { readFile } from 'node:fs/promises';
import type { AppDeployment } from '@sluice/api';
import { parseJson, propertiesOf } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import type { Measurement, Result } from './analysis.ts';
import { confineQuery } from './confine-query.ts';

/** Resolves to the current result of a PromQL query for an app in `namespace`. Never rejects. */
export type Measure = (namespace: string, query: string) => Promise<Result>;

const TIMEOUT_MS = 3_000;
/** How long a result is cached. Reconciles run more often than Prometheus has new samples. */
const FRESH_MS = 4_000;
/** The maximum number of cached results. The oldest is evicted first. */
const MAX_CACHED = 1_000;
const MAX_RESPONSE_BYTES = 64 * 1024;

export const noPrometheus: Measure = () =>
  Promise.resolve({ why: 'the operator was started without --prometheus-url' });

/** What queries may read, and the credentials for a proxy such as Thanos, Mimir or kube-rbac-proxy. */
export interface PrometheusAccess {
  /** Whether a query may read series that lack the label `namespace` with the app's namespace. */
  readonly allowCrossNamespaceQueries?: boolean | undefined;
  /** A file with a bearer token. It is read for every request, so that the token can be rotated. */
  readonly tokenFile?: string | undefined;
  /** The tenant ID. `$namespace` is replaced with the app's namespace. */
  readonly tenant?: string | undefined;
  /** The header that carries `tenant`. Default: `X-Scope-OrgID`. */
  readonly tenantHeader?: string | undefined;
}

/**
 * Returns a `Measure` that queries the Prometheus at `url`, such as `http://prometheus.monitoring:9090`. `$namespace`
 * in the URL is replaced with the app's namespace, for proxies that restrict each tenant to its own series.
 */
export function prometheus(url: string, clock: Clock, access: PrometheusAccess = {}): Measure {
  const cache = new Map<string, { readonly atMs: number; readonly result: Promise<Result> }>();
  return (namespace, query) => {
    const key = JSON.stringify([namespace, query]);
    const known = cache.get(key);
    const atMs = clock.monotonic();
    if (known !== undefined && atMs - known.atMs < FRESH_MS) return known.result;
    cache.delete(key);
    const [oldest] = cache.keys();
    if (cache.size >= MAX_CACHED && oldest !== undefined) cache.delete(oldest);
    const result = sendQuery(url, access, namespace, query).catch(
      (error: Error): Result => ({ why: `the request to Prometheus failed: ${errorCode(error)}` }),
    );
    cache.set(key, { atMs, result });
    return result;
  };
}

/**
 * Returns an error's code or name. The message is left out because it could reveal the Prometheus URL or token to the
 * authors of AppDeployments.
 */
function errorCode(error: Error): string {
  const { code } = (error.cause ?? error) as { code?: unknown };
  return typeof code === 'string' ? code : error.name;
}

async function sendQuery(base: string, access: PrometheusAccess, namespace: string, query: string): Promise<Result> {
  const { tokenFile, tenant, tenantHeader = 'X-Scope-OrgID' } = access;
  const permitted = access.allowCrossNamespaceQueries ? { query } : confineQuery(query, namespace);
  if ('why' in permitted) return permitted;
  const headers = new Headers();
  if (tenant !== undefined) headers.set(tenantHeader, tenant.replaceAll('$namespace', namespace));
  if (tokenFile !== undefined) {
    const token = await readFile(tokenFile, 'utf8').then(
      (text) => text.trim(),
      () => '',
    );
    if (token === '') return { why: 'the --prometheus-token-file of the operator is unreadable or empty' };
    headers.set('authorization', `Bearer ${token}`);
  }
  // Keep the query string, from which prom-label-proxy reads the tenant.
  const url = new URL(base.replaceAll('$namespace', namespace));
  url.pathname = `${url.pathname.replace(/\/$/, '')}/api/v1/query`;
  const response = await fetch(url, {
    method: 'POST',
    headers,
    // A valid query returns one series. The limit keeps a query that returns thousands from exhausting memory.
    body: new URLSearchParams({ query: permitted.query, limit: '2', timeout: '2s' }),
    signal: AbortSignal.timeout(TIMEOUT_MS),
    redirect: 'error',
  });
  let text = '';
  for await (const chunk of response.body?.pipeThrough(new TextDecoderStream()) ?? []) {
    text += chunk;
    if (text.length > MAX_RESPONSE_BYTES) return { why: 'the Prometheus response exceeds 64 KiB' };
  }
  const { status } = response;
  if (status === 401 || status === 403) {
    return {
      why: `Prometheus denied access (HTTP ${status}). Check the operator's --prometheus-token-file and --prometheus-tenant`,
    };
  }
  const body: QueryResponse = propertiesOf(parseJson(text));
  if (body.status === 'success' || body.status === 'error') return resultOf(body);
  // Any other text, such as the error page of a proxy, is not a response of the Prometheus API.
  return { why: `--prometheus-url returned HTTP ${status} without a query result` };
}

interface QueryResponse {
  readonly status?: unknown;
  readonly error?: unknown;
  readonly warnings?: unknown;
  readonly data?: { readonly resultType?: unknown; readonly result?: unknown };
}

function resultOf({ status, error, warnings, data }: QueryResponse): Result {
  if (status !== 'success') return { why: `Prometheus returned an error: ${excerpt(error)}` };
  const { resultType, result } = data ?? {};
  const samples: unknown[] = resultType === 'scalar' ? [{ value: result }] : Array.isArray(result) ? result : [];
  const [sample] = samples as { readonly value?: readonly unknown[] }[];
  if (sample === undefined) return { why: 'the query returned no data' };
  if (samples.length > 1) return { why: 'the query returned more than one series' };
  // Thanos and remote read report an unreachable store as a warning, and return the data of the remaining stores.
  if (Array.isArray(warnings) && warnings.length > 0) {
    return { why: `the data may be incomplete (Prometheus warning: ${excerpt(warnings[0])})` };
  }
  const number = sampleValue(sample.value?.[1]);
  // NaN typically results from 0 / 0, when there has been no traffic yet.
  return Number.isNaN(number) ? { why: 'the query returned no data' } : { number };
}

/** Parses a sample value. Prometheus writes infinities as `+Inf` and `-Inf`. */
function sampleValue(text: unknown): number {
  return typeof text === 'string' ? Number.parseFloat(text.replace(/^([+-]?)Inf$/, '$1Infinity')) : Number.NaN;
}

function excerpt(text: unknown): string {
  return String(text).slice(0, 200).toWellFormed();
}

/** Evaluates all analysis metrics of an app. Returns an empty map unless a canary or blue-green rollout is running. */
export async function measureAll(
  { metadata: { namespace = '' }, spec, status }: AppDeployment,
  current: string,
  stable: string | undefined,
  measure: Measure,
): Promise<Map<string, Measurement>> {
  const { completionTime, aborted } = status?.lastRollout ?? {};
  const isUnderWay = status?.currentRevision === current && completionTime === undefined && aborted === undefined;
  if (!isUnderWay || spec.strategy.type === 'Rolling' || spec.paused) return new Map();
  const entries = await Promise.all(
    (spec.analysis ?? []).map(async ({ name, query, samplesQuery, maxOfStable }) => {
      const of = (text: string, revision: string): Promise<Result> => {
        return measure(namespace, text.replaceAll('$revision', revision));
      };
      const [value, before, samples] = await Promise.all([
        of(query, current),
        maxOfStable !== undefined && stable !== undefined ? of(query, stable) : undefined,
        samplesQuery === undefined ? undefined : of(samplesQuery, current),
      ]);
      const measurement: Measurement = {
        value,
        ...(before !== undefined && { stable: before }),
        ...(samples !== undefined && { samples }),
      };
      return [name, measurement] as const;
    }),
  );
  return new Map(entries);
}
