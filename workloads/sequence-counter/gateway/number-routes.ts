import { CodedError, rejectForeignPage, serviceErrors } from '@sluice/kit';
import type { FastifyInstance, FastifyRequest } from 'fastify';
import * as Type from 'typebox';
import type { CounterConfig } from '../core/record.ts';
import { counterErrors, isLaterVersion } from '../errors.ts';
import { type NumberBook, type NumberEntry, numberStates } from '../gapless/register.ts';
import { storable } from '../gapless/series.ts';
import { type Counters, checkListedSeries, checkSeries, counterFor, isAdministrator, subjectOf } from './access.ts';
import {
  counterName,
  decimal,
  KEY_PATTERN,
  lookUpErrors,
  rejectConflictingQuery,
  seriesCursor,
  seriesName,
} from './routes.ts';

const entry = Type.Object({
  series: Type.Optional(Type.String()),
  number: decimal,
  text: Type.Optional(Type.String({ description: 'The number in the display format in which it was issued.' })),
  state: Type.Enum([...numberStates], {
    description:
      'Used: the number is in use. Void: the number will never be used. Open: the caller has not reported either state yet.',
  }),
  takenAt: Type.String({ format: 'date-time' }),
  key: Type.Optional(
    Type.String({
      description:
        'The Idempotency-Key of the request that obtained the number. Returned only to the caller that sent it and to administrators.',
    }),
  ),
  note: Type.Optional(
    Type.String({
      description:
        'The note that was stored with the state. Returned only to the caller that obtained the number and to administrators.',
    }),
  ),
});

export const pageSize = Type.Integer({
  minimum: 1,
  maximum: 1_000,
  description: 'Maximum number of entries to return. Defaults to 100.',
});

/** The errors of every route that runs a transaction. */
export const transactionErrors = [
  ...lookUpErrors,
  counterErrors.overloaded,
  counterErrors.ledgerRegressed,
  counterErrors.laterVersion,
];

const listQuery = Type.Object(
  {
    counter: Type.Optional(counterName),
    series: Type.Optional(seriesName),
    state: Type.Optional(Type.Enum([...numberStates], { description: 'Lists only the numbers in this state.' })),
    after: Type.Optional(decimal),
    afterSeries: Type.Optional({
      ...seriesCursor,
      description:
        'In a list of all series of a family: the series of the last entry of the previous page, whose number is after.',
    }),
    limit: Type.Optional(pageSize),
  },
  { additionalProperties: false },
);
const listResponse = Type.Object({ counter: Type.String(), numbers: Type.Array(entry) });

const settleParams = Type.Object({ number: decimal });
const settleBody = Type.Object(
  {
    counter: Type.Optional(counterName),
    series: Type.Optional(seriesName),
    state: Type.Enum(['Used', 'Void']),
    key: Type.Optional(
      Type.String({
        pattern: KEY_PATTERN,
        description:
          'The Idempotency-Key of the request that obtained the number. If the record of the number was lost, a retry with this key returns the number again.',
      }),
    ),
    subject: Type.Optional(
      Type.String({
        minLength: 1,
        maxLength: 256,
        description:
          'For an administrator who records a lost number: the subject that sent key. Defaults to the caller.',
      }),
    ),
    note: Type.Optional(
      Type.String({
        maxLength: 200,
        description: 'A note to store with the state, such as the reason for voiding the number.',
      }),
    ),
  },
  { additionalProperties: false },
);

/**
 * Adds `GET /v1/numbers` and `PUT /v1/numbers/{number}`, which list and set the states of a gapless counter's numbers.
 */
export function addNumberRoutes(app: FastifyInstance, { counters, defaultCounter }: Counters, book: NumberBook): void {
  app.get<{ Querystring: Type.Static<typeof listQuery> }>(
    '/v1/numbers',
    {
      schema: {
        summary: 'List issued numbers and their states in ascending order',
        querystring: listQuery,
        response: { 200: listResponse },
      },
      config: { errors: [...lookUpErrors, counterErrors.laterVersion] },
    },
    async (request, reply) => {
      const { counter: name, series, state, after, afterSeries, limit = 100 } = request.query;
      const counter = counterFor(request, counters, name, defaultCounter);
      checkListedSeries(request, counter, series);
      const isWholeFamily = counter.series !== undefined && series === undefined;
      if (isWholeFamily ? (after === undefined) !== (afterSeries === undefined) : afterSeries !== undefined) {
        const message =
          'A list of all series of a family is continued with both after and afterSeries, and any other list with after alone.';
        throw new CodedError(serviceErrors.invalidRequest, message);
      }
      // Start below 0, which is the first number of a counter with `start: 0`.
      const position = { series: afterSeries, number: after === undefined ? -1n : numberFrom(after) };
      const entries = await orUnavailable(
        book.listNumbers({ counter: counter.name, series, state, after: position, limit }),
      );
      reply.header('cache-control', 'no-store');
      return { counter: counter.name, numbers: entries.map((one) => formatEntry(one, request, counter)) };
    },
  );

  app.put<{ Params: Type.Static<typeof settleParams>; Body: Type.Static<typeof settleBody> }>(
    '/v1/numbers/:number',
    {
      schema: {
        summary: 'Mark a number that was issued to you as used or void',
        params: settleParams,
        body: settleBody,
        response: { 200: entry },
      },
      config: {
        errors: [
          ...transactionErrors,
          serviceErrors.foreignOrigin,
          counterErrors.unknownNumber,
          counterErrors.numberSettled,
          counterErrors.keyReused,
        ],
      },
      preValidation: async (request) => rejectForeignPage(request),
    },
    async (request) => {
      const { counter: name, series, state, key, subject = subjectOf(request), note = '' } = request.body;
      const counter = counterFor(request, counters, name, defaultCounter);
      rejectConflictingQuery(request.query, { counter: counter.name, series });
      checkSeries(request, counter, series);
      if (subject !== subjectOf(request) && !isAdministrator(request, counter)) {
        const message = `Only the administrators of counter ${counter.name} may record a number for another subject.`;
        throw new CodedError(serviceErrors.forbidden, message);
      }
      const settled = await book.settle({
        kind: 'settle',
        counter: counter.name,
        series,
        subject,
        isAdministrator: isAdministrator(request, counter),
        number: numberFrom(request.params.number),
        state,
        note: storable(note),
        key,
      });
      return formatEntry(settled, request, counter);
    },
  );
}

/**
 * Formats an entry for the caller. Only administrators and the subject that took a number see its key and note. That
 * the number was taken is no secret, because the next number implies it.
 */
function formatEntry(stored: NumberEntry, request: FastifyRequest, counter: CounterConfig): Type.Static<typeof entry> {
  const { series, number, response, state, takenAt, subject, key, note } = stored;
  const formatted: Type.Static<typeof entry> = { number: String(number), state, takenAt: takenAt.toISOString() };
  if (series !== undefined) formatted.series = series;
  if (response?.text !== undefined) formatted.text = response.text;
  if (subject !== subjectOf(request) && !isAdministrator(request, counter)) return formatted;
  // A number that was recorded without its key has a substitute, which contains a space.
  if (!key.includes(' ')) formatted.key = key;
  if (note !== '') formatted.note = note;
  return formatted;
}

export function numberFrom(text: string): bigint {
  const number = BigInt(text);
  if (number < 2n ** 63n) return number;
  throw new CodedError(serviceErrors.invalidRequest, `${text} is not a valid counter number. The maximum is 2^63 - 1.`);
}

export async function orUnavailable<T>(call: Promise<T>): Promise<T> {
  return call.catch((cause: unknown) => {
    if (isLaterVersion(cause)) throw cause;
    const message = 'The database that stores the issued numbers is unavailable. Retry the request.';
    throw new CodedError(counterErrors.noNumbers, message, { retryAfterSeconds: 1, cause });
  });
}
