import { MAX_VALUE } from '@sluice/contract';
import { CodedError, rejectForeignPage, reportIgnored, serviceErrors } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import * as Type from 'typebox';
import { rangesInCycle } from '../core/cycle.ts';
import { textOf } from '../core/number-text.ts';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import { type Grant, valuesOf } from '../core/value.ts';
import { counterErrors } from '../errors.ts';
import { type Counters, checkSeries, counterFor, subjectOf } from './access.ts';

/** Largest `count` of one request. */
export const MAX_COUNT = 1_000;

/** Matches `return=minimal` in a Prefer header, whose preferences are separated by commas and may have parameters. */
const MINIMAL = /(?:^|,)\s*return=minimal\s*(?:[,;]|$)/i;

const LENIENT = /(?:^|,)\s*handling=lenient\s*(?:[,;]|$)/i;
const UUID = /^[\da-f]{8}(-[\da-f]{4}){3}-[\da-f]{12}$/;

export const counterName = Type.String({
  minLength: 1,
  maxLength: 63,
  description: 'Name of the counter. Defaults to the default counter, which the ledger records.',
});

export const seriesName = Type.String({
  minLength: 1,
  maxLength: 403,
  description:
    'Name of a series in a family, such as acme/2027-01: a value for each part of the family, separated by "/". Not allowed for other counters.',
});

/** The position in a list of series. */
export const seriesCursor = Type.String({ pattern: '^[\\x21-\\x7e]{1,403}$' });

export const KEY_PATTERN = '^[\\x21-\\x7e]{1,200}$';

const nextObject = Type.Object(
  {
    counter: Type.Optional(counterName),
    series: Type.Optional(seriesName),
    count: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: MAX_COUNT,
        description: 'How many numbers to issue. The request receives all of them or none. Defaults to 1.',
      }),
    ),
  },
  { additionalProperties: false },
);
/** A request without a body gets one number from the default counter. */
const nextBody = Type.Unsafe<Type.Static<typeof nextObject> | null>({ ...nextObject, type: ['object', 'null'] });

const nextHeaders = Type.Object({
  'idempotency-key': Type.Optional(
    Type.String({
      pattern: KEY_PATTERN,
      description:
        'A unique key for the request: 1 to 200 printable characters without spaces. A retry with the same key returns the same numbers. Required with Gapless ordering, and otherwise rejected unless the request has `Prefer: handling=lenient`.',
    }),
  ),
  prefer: Type.Optional(
    Type.String({
      description:
        'Send `return=minimal` (RFC 7240) to receive ranges instead of a list of all numbers, which is smaller for large counts. Send `handling=lenient` to let a counter that is not Gapless ignore the Idempotency-Key, which the response header sluice-ignored then reports.',
    }),
  ),
});

export const decimal = Type.String({ pattern: '^\\d{1,20}$', description: 'A 64-bit integer as a decimal string.' });

const nextResponse = Type.Object({
  counter: Type.String(),
  series: Type.Optional(Type.String()),
  value: Type.String({ description: 'The first issued number, a 64-bit integer as a decimal string.' }),
  values: Type.Optional(
    Type.Array(decimal, {
      description:
        'All issued numbers, which ascend unless the counter wraps around. Present only if the request specifies count.',
    }),
  ),
  ranges: Type.Optional(
    Type.Array(Type.Object({ first: decimal, count: Type.Integer({ minimum: 1 }), cycle: Type.Optional(decimal) }), {
      description:
        'The issued numbers as ranges: first, first + step, and so on. Each lies within one cycle. Replaces values, texts and cycles if the request has the header `Prefer: return=minimal`.',
    }),
  ),
  step: Type.Optional(
    Type.String({ description: 'The increment between consecutive numbers in a range. Present only with ranges.' }),
  ),
  text: Type.Optional(
    Type.String({
      description:
        'The first issued number in the display format of the counter, such as INV-000042. Present only if the counter has a format.',
    }),
  ),
  texts: Type.Optional(
    Type.Array(Type.String(), {
      description:
        'All issued numbers in the display format of the counter. Present only if the counter has a format and the request specifies count.',
    }),
  ),
  cycle: Type.Optional(
    Type.String({
      description:
        'How many times the counter had wrapped around when it issued value. Present only for a counter that wraps around at its maximum.',
    }),
  ),
  cycles: Type.Optional(
    Type.Array(decimal, {
      description: 'The cycle of each entry of values. Present only for a counter that wraps around at its maximum.',
    }),
  ),
  epoch: Type.String({
    description:
      'How many times a replica had acquired the ledger of the counter when the numbers were issued. It never decreases.',
  }),
});

/** The errors of every route that looks up a counter and accesses its ledger. */
export const lookUpErrors = [
  serviceErrors.forbidden,
  counterErrors.unknownCounter,
  counterErrors.invalidSeries,
  counterErrors.noNumbers,
];
const nextErrors = [
  ...lookUpErrors,
  serviceErrors.foreignOrigin,
  counterErrors.keyMissing,
  counterErrors.keyUnsupported,
  counterErrors.keyReused,
  counterErrors.exhausted,
  counterErrors.seriesRetired,
  counterErrors.seriesUnconfirmed,
  counterErrors.rateLimited,
  counterErrors.overloaded,
  counterErrors.ledgerRegressed,
  counterErrors.laterVersion,
];

const peekQuery = Type.Object({ counter: Type.Optional(counterName) }, { additionalProperties: false });

const peekResponse = Type.Object({
  counter: Type.String(),
  highWater: Type.String({
    description:
      'An upper bound of the issued numbers, as of the last time this replica read the ledger. It keeps increasing even if the counter wraps around.',
  }),
  epoch: decimal,
  holder: Type.String({
    description:
      'The pod that holds the lease to issue numbers. Empty if no pod holds it, which is always the case with Unique ordering.',
  }),
});

export interface NumberRequest {
  readonly counter: string;
  readonly series?: string | undefined;
  readonly count: number;
  /** The subject of the caller's token, or '' if there is no token. */
  readonly subject: string;
  readonly key: string | undefined;
  /** Whether the client accepts new numbers for a key that it has sent before. */
  readonly mayIgnoreKey?: boolean;
}

export interface CounterRoutes extends Counters {
  readonly next: (request: NumberRequest) => Promise<Grant>;
  readonly record: () => LedgerRecord | undefined;
}

/** Adds `POST /v1/next` and `GET /v1/peek`. Taking a number is a POST, because proxies may retry or cache a GET. */
export function addCounterRoutes(
  app: FastifyInstance,
  { counters, defaultCounter, next, record }: CounterRoutes,
): void {
  app.post<{ Body: Type.Static<typeof nextBody>; Headers: Type.Static<typeof nextHeaders> }>(
    '/v1/next',
    {
      schema: {
        summary: 'Issue one or more numbers',
        headers: nextHeaders,
        body: nextBody,
        response: { 200: nextResponse },
      },
      config: { errors: nextErrors },
    },
    async (request, reply) => {
      // Reject cross-origin browser requests. Otherwise any web page could consume numbers.
      rejectForeignPage(request);
      const { counter: name, series, count } = request.body ?? {};
      const counter = counterFor(request, counters, name, defaultCounter);
      // A counter without series has always ignored a query parameter of that name.
      const ofFamily = counter.series && { series };
      rejectConflictingQuery(request.query, { counter: counter.name, count: String(count ?? 1), ...ofFamily });
      checkSeries(request, counter, series);
      const { ranges, epoch, stored } = await next({
        counter: counter.name,
        series,
        count: count ?? 1,
        subject: subjectOf(request),
        key: request.headers['idempotency-key'],
        mayIgnoreKey: mayIgnoreKey(request.headers),
      });
      if (stored === undefined && request.headers['idempotency-key'] !== undefined)
        reportIgnored(reply, 'idempotency-key');
      const { format, cycle } = counter;
      const step = stored?.step ?? counter.step;
      const cycled = rangesInCycle(ranges, counter);
      const first = cycled[0]?.first ?? 0n;
      reply.header('cache-control', 'no-store');
      const response: Type.Static<typeof nextResponse> = {
        counter: counter.name,
        value: String(first),
        epoch: String(epoch),
      };
      if (series !== undefined) response.series = series;
      const text = stored ? stored.texts?.[0] : format && textOf(first, format);
      if (text !== undefined) response.text = text;
      if (cycle !== undefined) response.cycle = String(cycled[0]?.cycle);
      if (count === undefined) return response;
      if (MINIMAL.test(request.headers.prefer ?? '')) {
        reply.header('preference-applied', 'return=minimal');
        return {
          ...response,
          ranges: cycled.map((range) => ({
            first: String(range.first),
            count: range.count,
            ...(cycle && { cycle: String(range.cycle) }),
          })),
          step: String(step),
        };
      }
      if (cycle !== undefined)
        response.cycles = cycled.flatMap((range) => Array<string>(range.count).fill(String(range.cycle)));
      const numbers = valuesOf(cycled, step);
      const texts = stored ? stored.texts : format && numbers.map((number) => textOf(number, format));
      return { ...response, values: numbers.map(String), ...(texts !== undefined && { texts: [...texts] }) };
    },
  );

  app.get<{ Querystring: Type.Static<typeof peekQuery> }>(
    '/v1/peek',
    {
      schema: {
        summary: 'Get the high-water mark of a counter without issuing a number',
        querystring: peekQuery,
        response: { 200: peekResponse },
      },
      config: { errors: lookUpErrors },
    },
    async (request, reply) => {
      const counter = counterFor(request, counters, request.query.counter, defaultCounter);
      if (counter.series !== undefined) {
        const message = `Counter ${counter.name} is a family, and each of its series has its own position. Use GET /v1/series.`;
        throw new CodedError(counterErrors.invalidSeries, message);
      }
      const ledger = record();
      if (ledger === undefined) {
        const message = 'This replica has not read the ledger yet. Retry the request.';
        throw new CodedError(counterErrors.noNumbers, message, { retryAfterSeconds: 1 });
      }
      reply.header('cache-control', 'no-store');
      return {
        counter: counter.name,
        highWater: String(highWater(ledger, counter)),
        epoch: String(ledger.epoch),
        holder: ledger.holder.split('/', 1)[0] ?? '',
      };
    },
  );
}

function mayIgnoreKey({ prefer, 'idempotency-key': key }: Type.Static<typeof nextHeaders>): boolean {
  if (prefer === undefined || key === undefined) return false;
  // The client library of the previous release sends a random key with every request, in exactly this form.
  return LENIENT.test(prefer) || (prefer === 'return=minimal' && UUID.test(key));
}

/**
 * A request with a body takes its parameters from there. A query that specifies other values than the `effective` ones
 * is rejected, because the request would change something else than the client intended. Other query parameters, such as
 * a cache buster, are ignored.
 */
export function rejectConflictingQuery(query: unknown, effective: Readonly<Record<string, string | undefined>>): void {
  for (const [name, value] of Object.entries(effective)) {
    const given: unknown = Reflect.get(query as object, name);
    if (given === undefined || given === value) continue;
    const message = `The query parameter "${name}" is not supported: put ${name} into the body, as JSON.`;
    throw new CodedError(serviceErrors.invalidRequest, message);
  }
}

/** Returns the largest value that may have been issued, or 0 if there is none. */
function highWater(record: LedgerRecord, { name, start, step, max = MAX_VALUE }: CounterConfig): bigint {
  const { high, rest } = record.marks.get(name) ?? { high: start };
  const free = rest ?? high;
  if (free <= start) return 0n;
  return free - step < max ? free - step : max;
}
