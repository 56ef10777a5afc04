import { CodedError, rejectForeignPage, serviceErrors } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import * as Type from 'typebox';
import { inCycle, rangesInCycle } from '../core/cycle.ts';
import type { CounterConfig, LedgerRecord } from '../core/record.ts';
import { type Grant, valuesOf } from '../core/value.ts';
import { counterErrors } from '../errors.ts';
import { textOf } from './number-text.ts';

/** Largest `count` of one request. */
export const MAX_COUNT = 1_000;

/** Preferences are separated by commas, and each may have parameters. */
const MINIMAL = /(?:^|,)\s*return=minimal\s*(?:[,;]|$)/i;

export const counterName = Type.String({ minLength: 1, maxLength: 63, description: 'Default: the first counter.' });

const nextObject = Type.Object(
  {
    counter: Type.Optional(counterName),
    count: Type.Optional(
      Type.Integer({
        minimum: 1,
        maximum: MAX_COUNT,
        description: 'How many numbers: all of them or none. Default 1.',
      }),
    ),
  },
  { additionalProperties: false },
);
/** No body at all asks for one number of the first counter. */
const nextBody = Type.Unsafe<Type.Static<typeof nextObject> | null>({ ...nextObject, type: ['object', 'null'] });

const nextHeaders = Type.Object({
  'idempotency-key': Type.Optional(
    Type.String({
      pattern: '^[\\x21-\\x7e]{1,200}$',
      description:
        'Names the request, 1 to 200 printable characters without spaces: sent again with the same key, it gets the same numbers. With ordering Gapless it is required; others ignore it.',
    }),
  ),
  prefer: Type.Optional(
    Type.String({
      description: '`return=minimal` (RFC 7240): ranges instead of every number, for those who take many at once.',
    }),
  ),
});

export const decimal = Type.String({ pattern: '^\\d{1,20}$', description: 'A 64-bit number as text.' });

const nextAnswer = Type.Object({
  counter: Type.String(),
  value: Type.String({ description: 'The first of the numbers, a 64-bit number as text.' }),
  values: Type.Optional(Type.Array(decimal, { description: 'All of them, ascending; only when count was given.' })),
  ranges: Type.Optional(
    Type.Array(Type.Object({ first: decimal, count: Type.Integer({ minimum: 1 }) }), {
      description: 'In place of values and texts, with `prefer: return=minimal`: first, first + step and so on.',
    }),
  ),
  step: Type.Optional(Type.String({ description: 'From one number of a range to the next; only with ranges.' })),
  text: Type.Optional(
    Type.String({ description: 'The first of them as the format of the counter writes it, if it has one.' }),
  ),
  texts: Type.Optional(Type.Array(Type.String(), { description: 'All of them so; only when count was given.' })),
  cycle: Type.Optional(
    Type.String({
      description: 'Of a counter that begins again after its largest number: how often it had when it gave value.',
    }),
  ),
  epoch: Type.String({ description: 'How many times the ledger had been taken over: never falls.' }),
});

/** Of every route that finds a counter and asks its ledger. */
export const lookUpErrors = [serviceErrors.forbidden, counterErrors.unknownCounter, counterErrors.noNumbers];
const nextErrors = [
  ...lookUpErrors,
  serviceErrors.foreignOrigin,
  counterErrors.keyMissing,
  counterErrors.keyReused,
  counterErrors.exhausted,
  counterErrors.rateLimited,
  counterErrors.overloaded,
  counterErrors.ledgerRegressed,
  counterErrors.laterVersion,
];

const peekQuery = Type.Object({ counter: Type.Optional(counterName) }, { additionalProperties: false });

const peekAnswer = Type.Object({
  counter: Type.String(),
  highWater: Type.String({
    description:
      'No number above this was handed out, as this replica last saw the ledger. A counter that begins again counts on here.',
  }),
  epoch: decimal,
  holder: Type.String({
    description: 'The replica that hands out numbers; empty when there is none (or with Unique).',
  }),
});

export interface NumberRequest {
  readonly counter: string;
  readonly count: number;
  /** Of the token; '' without one. */
  readonly subject: string;
  readonly key: string | undefined;
}

export interface CounterRoutes {
  readonly counters: readonly CounterConfig[];
  readonly next: (request: NumberRequest) => Promise<Grant>;
  readonly record: () => LedgerRecord | undefined;
}

/** `POST /v1/next` and `GET /v1/peek`. Taking a number is a POST: proxies may repeat or keep a GET. */
export function addCounterRoutes(app: FastifyInstance, { counters, next, record }: CounterRoutes): void {
  app.post<{ Body: Type.Static<typeof nextBody>; Headers: Type.Static<typeof nextHeaders> }>(
    '/v1/next',
    {
      schema: {
        summary: 'Take one or more numbers',
        headers: nextHeaders,
        body: nextBody,
        response: { 200: nextAnswer },
      },
      config: { errors: nextErrors },
    },
    async (request, reply) => {
      // A browser would send it for any page, and use numbers up.
      rejectForeignPage(request);
      const { counter: name, count } = request.body ?? {};
      const counter = counterFor(request, counters, name);
      rejectConflictingQuery(request.query as object, { counter: counter.name, count: String(count ?? 1) });
      const { ranges, epoch } = await next({
        counter: counter.name,
        count: count ?? 1,
        subject: request.caller?.subject ?? '',
        key: request.headers['idempotency-key'],
      });
      const { format, cycle, step } = counter;
      const shown = rangesInCycle(ranges, counter);
      const first = shown[0]?.first ?? 0n;
      reply.header('cache-control', 'no-store');
      const answer: Type.Static<typeof nextAnswer> = {
        counter: counter.name,
        value: String(first),
        epoch: String(epoch),
      };
      if (format !== undefined) answer.text = textOf(first, format);
      if (cycle !== undefined) answer.cycle = String(inCycle(ranges[0]?.first ?? 0n, counter).cycle);
      if (count === undefined) return answer;
      if (MINIMAL.test(request.headers.prefer ?? '')) {
        reply.header('preference-applied', 'return=minimal');
        return {
          ...answer,
          ranges: shown.map((range) => ({ ...range, first: String(range.first) })),
          step: String(step),
        };
      }
      const numbers = valuesOf(shown, step);
      const texts = format && numbers.map((number) => textOf(number, format));
      return { ...answer, values: numbers.map(String), ...(texts !== undefined && { texts }) };
    },
  );

  app.get<{ Querystring: Type.Static<typeof peekQuery> }>(
    '/v1/peek',
    {
      schema: { summary: 'How far a counter is; takes nothing', querystring: peekQuery, response: { 200: peekAnswer } },
      config: { errors: lookUpErrors },
    },
    async (request, reply) => {
      const counter = counterFor(request, counters, request.query.counter);
      const ledger = record();
      if (ledger === undefined) {
        const sentence = 'This replica has not read the ledger yet. Try again.';
        throw new CodedError(counterErrors.noNumbers, sentence, { retryAfterSeconds: 1 });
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

/** The counter of this name, or the first one. Throws SLUICE_UNKNOWN_COUNTER, and SLUICE_FORBIDDEN when it is not for the caller. */
export function counterFor(
  { caller, method }: Pick<FastifyRequest, 'caller' | 'method'>,
  counters: readonly CounterConfig[],
  name: string | undefined,
): CounterConfig {
  const counter = name === undefined ? counters[0] : counters.find((one) => one.name === name);
  if (counter === undefined) {
    const known = counters.map((one) => one.name).join(', ');
    throw new CodedError(counterErrors.unknownCounter, `There is no counter "${name}" here. There are: ${known}.`);
  }
  if (counter.subjects?.has(caller?.subject ?? '') !== false) return counter;
  if (method === 'GET' && counter.readers?.has(caller?.subject ?? '')) return counter;
  throw new CodedError(serviceErrors.forbidden, `Counter ${counter.name} is not for the subject of this token.`);
}

/**
 * The counter and the count are read from the body. A query that specifies different ones is rejected, because the client would get numbers
 * that it did not request. Other query parameters, such as a cache buster, are ignored.
 */
function rejectConflictingQuery(query: object, effective: Readonly<Record<'counter' | 'count', string>>): void {
  for (const [name, value] of Object.entries(effective)) {
    const given: unknown = Reflect.get(query, name);
    if (given === undefined || given === value) continue;
    const message = `The query parameter "${name}" is not supported: put counter and count into the body, as JSON.`;
    throw new CodedError(serviceErrors.invalidRequest, message);
  }
}

/** The largest value that may have been handed out; 0 before the first. */
function highWater(record: LedgerRecord, { name, start, step }: CounterConfig): bigint {
  const { high, rest } = record.marks.get(name) ?? { high: start };
  const free = rest ?? high;
  return free > start ? free - step : 0n;
}
