import { CodedError, rejectForeignPage, serviceErrors } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import * as Type from 'typebox';
import { counterErrors } from '../errors.ts';
import type { NumberBook } from '../gapless/register.ts';
import type { SeriesState } from '../gapless/series.ts';
import { type Counters, checkAdministrator, checkListedSeries, checkSeries, counterFor } from './access.ts';
import { numberFrom, orUnavailable, pageSize, transactionErrors } from './number-routes.ts';
import { counterName, decimal, rejectConflictingQuery, seriesCursor, seriesName } from './routes.ts';

const nextNumber = { ...decimal, description: 'The next number that the series issues, as a decimal string.' };
const isRetired = Type.Boolean({ description: 'Whether the series rejects requests for new numbers.' });
const entry = Type.Object({ series: Type.Optional(Type.String()), next: nextNumber, retired: isRetired });

const listQuery = Type.Object(
  {
    counter: Type.Optional(counterName),
    series: Type.Optional(seriesName),
    after: Type.Optional({ ...seriesCursor, description: 'The last series of the previous page.' }),
    limit: Type.Optional(pageSize),
  },
  { additionalProperties: false },
);
const listResponse = Type.Object({ counter: Type.String(), series: Type.Array(entry) });

const updateBody = Type.Object(
  {
    counter: Type.Optional(counterName),
    series: Type.Optional(seriesName),
    next: Type.Optional(nextNumber),
    retired: Type.Optional(isRetired),
    confirmed: Type.Optional(
      Type.Boolean({
        description:
          'After an advance of the ledger: confirms that the series has lost no numbers. Without series, it confirms all series of the family.',
      }),
    ),
  },
  { additionalProperties: false },
);

/** Adds `GET /v1/series` and `PUT /v1/series`. A gapless counter that is not a family is one series without a name. */
export function addSeriesRoutes(app: FastifyInstance, { counters, defaultCounter }: Counters, book: NumberBook): void {
  app.get<{ Querystring: Type.Static<typeof listQuery> }>(
    '/v1/series',
    {
      schema: {
        summary: 'List the series of a counter with their next numbers',
        querystring: listQuery,
        response: { 200: listResponse },
      },
      config: { errors: transactionErrors },
    },
    async (request, reply) => {
      const { counter: name, series, after, limit = 100 } = request.query;
      const counter = counterFor(request, counters, name, defaultCounter);
      checkListedSeries(request, counter, series);
      reply.header('cache-control', 'no-store');
      if (counter.series !== undefined && series === undefined) {
        const entries = await orUnavailable(book.listSeries(counter.name, after ?? '', limit));
        return { counter: counter.name, series: entries.map((one) => formatSeries(one.series, one)) };
      }
      if (after !== undefined) {
        throw new CodedError(
          serviceErrors.invalidRequest,
          'The parameter after applies only to a list of all series of a family.',
        );
      }
      const state = await book.updateSeries({ kind: 'update', counter: counter.name, series });
      return { counter: counter.name, series: [formatSeries(series, state)] };
    },
  );

  app.put<{ Body: Type.Static<typeof updateBody> }>(
    '/v1/series',
    {
      schema: {
        summary: 'Raise the next number of a series, or confirm, retire or resume it',
        body: updateBody,
        response: { 200: entry },
      },
      config: { errors: [...transactionErrors, serviceErrors.foreignOrigin, counterErrors.nextRejected] },
      preValidation: async (request) => rejectForeignPage(request),
    },
    async (request) => {
      const { body } = request;
      const counter = counterFor(request, counters, body.counter, defaultCounter);
      const { series, next, retired, confirmed } = body;
      rejectConflictingQuery(request.query, { counter: counter.name, series, next, retired: retired?.toString() });
      checkAdministrator(request, counter);
      const confirmsFamily = confirmed === true && (series ?? next ?? retired) === undefined;
      if (!confirmsFamily) checkSeries(request, counter, series);
      const state = await book.updateSeries({
        kind: 'update',
        counter: counter.name,
        series,
        next: next === undefined ? undefined : numberFrom(next),
        isRetired: retired,
        isConfirmed: confirmed,
      });
      return formatSeries(series, state);
    },
  );
}

function formatSeries(series: string | undefined, state: SeriesState): Type.Static<typeof entry> {
  return {
    ...(series !== undefined && { series }),
    next: String(state.next),
    retired: state.isRetired,
  };
}
