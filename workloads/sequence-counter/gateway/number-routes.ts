import { CodedError, rejectForeignPage, serviceErrors } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import * as Type from 'typebox';
import { type NumberBook, type NumberEntry, numberStates } from '../core/assignment.ts';
import type { CounterConfig } from '../core/record.ts';
import { counterErrors, isLaterVersion } from '../errors.ts';
import { counterFor, counterName, decimal, lookUpErrors } from './routes.ts';

const entry = Type.Object({
  number: decimal,
  state: Type.Enum([...numberStates], {
    description: 'Used: it is in use. Void: it never will be. Open: nobody has said so yet.',
  }),
  takenAt: Type.String({ format: 'date-time' }),
  key: Type.Optional(Type.String({ description: 'The Idempotency-Key that it was taken with; only of your own.' })),
  note: Type.Optional(Type.String({ description: 'What was said with the state; only of your own.' })),
});

const listQuery = Type.Object(
  {
    counter: Type.Optional(counterName),
    after: Type.Optional(decimal),
    limit: Type.Optional(Type.Integer({ minimum: 1, maximum: 1_000, description: 'Default 100.' })),
  },
  { additionalProperties: false },
);
const listAnswer = Type.Object({ counter: Type.String(), numbers: Type.Array(entry) });

const settleParams = Type.Object({ number: decimal });
const settleBody = Type.Object(
  {
    counter: Type.Optional(counterName),
    state: Type.Enum(['Used', 'Void']),
    note: Type.Optional(Type.String({ maxLength: 200, description: 'Why, for whoever reads the list.' })),
  },
  { additionalProperties: false },
);

/** `GET /v1/numbers` and `PUT /v1/numbers/{number}`: what became of each number of a counter without gaps. */
export function addNumberRoutes(app: FastifyInstance, counters: readonly CounterConfig[], book: NumberBook): void {
  app.get<{ Querystring: Type.Static<typeof listQuery> }>(
    '/v1/numbers',
    {
      schema: {
        summary: 'What became of the numbers, in their order',
        querystring: listQuery,
        response: { 200: listAnswer },
      },
      config: { errors: [...lookUpErrors, counterErrors.laterVersion] },
    },
    async (request, reply) => {
      const { counter: name, after = '0', limit = 100 } = request.query;
      const counter = counterFor(request, counters, name);
      const entries = await answered(book.list(counter.name, numberFrom(after), limit));
      reply.header('cache-control', 'no-store');
      return { counter: counter.name, numbers: entries.map((one) => shown(one, subjectOf(request))) };
    },
  );

  app.put<{ Params: Type.Static<typeof settleParams>; Body: Type.Static<typeof settleBody> }>(
    '/v1/numbers/:number',
    {
      schema: {
        summary: 'Say what became of a number that you took',
        params: settleParams,
        body: settleBody,
        response: { 200: entry },
      },
      config: {
        errors: [
          ...lookUpErrors,
          serviceErrors.foreignOrigin,
          counterErrors.unknownNumber,
          counterErrors.numberSettled,
          counterErrors.laterVersion,
        ],
      },
      preValidation: async (request) => rejectForeignPage(request),
    },
    async (request) => {
      const { counter: name, state, note = '' } = request.body;
      const counter = counterFor(request, counters, name);
      const subject = subjectOf(request);
      const number = numberFrom(request.params.number);
      const settled = await answered(
        book.settle({ subject, counter: counter.name, number, state, note: textOf(note) }),
      );
      if (settled === undefined) throw new CodedError(counterErrors.unknownNumber);
      if (settled.state !== state) {
        throw new CodedError(counterErrors.numberSettled, `Number ${number} is ${settled.state}, and stays so.`);
      }
      return shown(settled, subject);
    },
  );
}

function subjectOf({ caller }: { readonly caller?: { readonly subject: string } | undefined }): string {
  return caller?.subject ?? '';
}

/** Others may know that a number was taken, which follows from the next one, and not for what. */
function shown({ number, state, takenAt, subject, key, note }: NumberEntry, reader: string): Type.Static<typeof entry> {
  const own = subject === reader ? { key, ...(note !== '' && { note }) } : {};
  return { number: String(number), state, takenAt: takenAt.toISOString(), ...own };
}

/** A store of texts has no character 0. */
function textOf(note: string): string {
  return note.replaceAll('\0', '').toWellFormed();
}

function numberFrom(text: string): bigint {
  const number = BigInt(text);
  if (number < 2n ** 63n) return number;
  throw new CodedError(serviceErrors.invalidRequest, `${text} is larger than any number of a counter.`);
}

async function answered<T>(call: Promise<T>): Promise<T> {
  return call.catch((cause: unknown) => {
    if (isLaterVersion(cause)) throw cause;
    const sentence = 'The store of the ledger does not answer. Try again.';
    throw new CodedError(counterErrors.noNumbers, sentence, { retryAfterSeconds: 1, cause });
  });
}
