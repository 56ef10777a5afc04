import { CodedError, serviceErrors } from '@sluice/kit';
import {
  ADMIN_SCOPE,
  accountOf,
  accountParameter,
  createdTime,
  errors,
  parseCreatedTime,
  transferId,
} from '@sluice/order-book/api';
import type { FastifyInstance, FastifyReply, FastifyRequest } from 'fastify';
import * as Type from 'typebox';
import {
  type Entry,
  hasEverHadFunds,
  hasTransfers,
  type PeriodBalance,
  readBalances,
  readStatement,
} from '../../ledger/entries.ts';
import { findTransfer, transfersKnownAfterMs } from '../../ledger/transfers.ts';
import type { Query } from '../../store/query.ts';
import { originalAccount, storedAccount } from '../../store/schema.ts';
import { needsCaller, type RouteContext } from '../context.ts';
import { rejectStalled, type Snapshot } from '../freshness.ts';
import { checkBoundary } from '../listing.ts';
import { formatCursor, parseCursor } from './cursor.ts';
import { cursorParameter, type PageQuery, pageFields, pageParameters, rangeOf } from './paging.ts';
import { route } from './route.ts';
import { balanceSchema, entrySchema, entryView, statementCsv } from './statement-views.ts';

/** A CSV file has no pages, because a spreadsheet would not show that one is missing. */
const MAX_CSV_ENTRIES = 50_000;

const selection = {
  account: Type.Optional({
    ...accountParameter,
    description: "Another account than the caller's, for an administrator.",
  }),
  asset: Type.Optional(
    Type.String({ pattern: '^[A-Z0-9]{1,32}$', description: 'Return only this asset, such as EUR.' }),
  ),
  startTime: pageParameters.startTime,
  endTime: pageParameters.endTime,
  balances: Type.Optional(
    Type.Boolean({
      description:
        'Whether to add the opening and closing balance of each asset. By default, only the first JSON page of a request with startTime or endTime has them.',
    }),
  ),
};

interface StatementRoute {
  readonly Querystring: PageQuery & { readonly account?: string; readonly asset?: string; readonly balances?: boolean };
}

const transferFields = {
  id: transferId,
  status: Type.String({ description: 'applied, or undone if a restore or a data loss has removed it.' }),
  dismissed: Type.Boolean({ description: 'Whether an administrator has decided that it stays undone.' }),
  account: accountParameter,
  type: Type.String({ description: 'deposit or withdrawal.' }),
  amount: Type.String({ description: 'The amount, as a positive decimal string.' }),
  ...Type.Pick(entrySchema, ['asset', 'time', 'sequence']).properties,
};

/** Adds the statements and the lookup of transfers. */
export function addLedgerRoutes(app: FastifyInstance, context: RouteContext): void {
  const { snapshot } = context;
  app.get<StatementRoute>(
    '/v1/history/statement',
    route(
      "List the changes to the account's balances",
      { ...pageParameters, ...selection, cursor: cursorParameter(3) },
      {
        account: accountParameter,
        balances: Type.Optional(Type.Array(balanceSchema)),
        entries: Type.Array(entrySchema),
        ...pageFields,
      },
    ),
    async (request, reply) => {
      const account = requestedAccount(context, request);
      await using history = await snapshot(request, reply, 'account');
      const { startTime, endTime } = request.query;
      const isPeriod = (startTime ?? endTime) !== undefined && request.query.cursor === undefined;
      const { entries, ...page } = await readEntries(history, reply, account, { balances: isPeriod, ...request.query });
      const last = entries.at(-1);
      const cursor = last && formatCursor(history.status, [last.command, last.row_id, last.part]);
      return {
        account,
        entries: entries.map(entryView),
        cursor: cursor ?? request.query.cursor,
        ...page,
        ...history.freshness,
      };
    },
  );

  const csv = route("Get the changes to the account's balances as CSV, oldest first", selection, {});
  app.get<StatementRoute>(
    '/v1/history/statement.csv',
    { ...csv, schema: { ...csv.schema, response: {} } },
    async (request, reply) => {
      const account = requestedAccount(context, request);
      await using history = await snapshot(request, reply, 'account');
      const all = { ...request.query, order: 'asc', limit: MAX_CSV_ENTRIES } as const;
      const { startMs, endMs = Number.POSITIVE_INFINITY } = rangeOf(all);
      rejectStalled(history, context.clock.now(), endMs);
      const { entries, hasMore, balances } = await readEntries(history, reply, account, all);
      if (hasMore) {
        const message = `The statement has more than ${MAX_CSV_ENTRIES} entries. Narrow it with startTime, endTime or asset, or page through /v1/history/statement.`;
        throw new CodedError(serviceErrors.invalidRequest, message);
      }
      reply.type('text/csv; charset=utf-8');
      const startTime = startMs === undefined ? '' : new Date(startMs).toISOString();
      const endTime = new Date(Math.min(endMs, history.status.asOfMs)).toISOString();
      return statementCsv(entries.map(entryView), balances && { account, balances, startTime, endTime });
    },
  );

  const lookup = route(
    'Get a transfer of the account, or for an administrator of any account',
    { createdTime },
    transferFields,
  );
  app.get<{ Params: { id: string }; Querystring: { createdTime?: string } }>(
    '/v1/history/transfers/:id',
    { ...lookup, schema: { ...lookup.schema, params: Type.Object({ id: transferId }) } },
    async (request, reply) => {
      const { id } = request.params;
      const createdMs = parseCreatedTime(request.query.createdTime, context.clock.now());
      await using history = await snapshot(request, reply, 'account');
      const row = await findTransfer(history.query, id);
      if (row === undefined || !mayRead(context, request, originalAccount(row.account))) {
        const error = unknownTransferError(id, createdMs, await transfersKnownAfterMs(history.query));
        if (error.code === errors.transferNotFound.code) rejectStalled(history, context.clock.now());
        throw error;
      }
      const { status, dismissed, type, asset, amount } = row;
      const terms = { id, status, dismissed, type, account: originalAccount(row.account), asset, amount };
      return { ...terms, time: new Date(row.time_ms).toISOString(), sequence: `${row.command}`, ...history.freshness };
    },
  );
}

/** A wallet sends a transfer again if it is not found, so a history that may lack it must not claim that. */
function unknownTransferError(id: string, createdMs: number | undefined, knownAfterMs: number): CodedError {
  const missing = `The trade history has no transfer ${JSON.stringify(id)}`;
  if (knownAfterMs === 0 || (createdMs ?? 0) > knownAfterMs)
    return new CodedError(errors.transferNotFound, `${missing}.`);
  const range = Number.isFinite(knownAfterMs) ? `those up to ${new Date(knownAfterMs).toISOString()}` : 'all so far';
  const message = `${missing}, but it may lack ${range}. For a later transfer, pass createdTime. For an earlier one, ask the order book or check the wallet's records.`;
  return new CodedError(errors.transferTooOld, message);
}

interface Statement {
  readonly entries: Entry[];
  readonly balances: PeriodBalance[] | undefined;
  readonly hasMore: boolean;
  readonly archivedBefore: string | undefined;
}

async function readEntries(
  { query, status }: Snapshot,
  reply: FastifyReply,
  account: string,
  parameters: StatementRoute['Querystring'],
): Promise<Statement> {
  const { asset, cursor, order, limit } = parameters;
  const { startMs, endMs } = rangeOf(parameters);
  const archivedBefore = checkBoundary(reply, status.archived.fills, startMs, endMs);
  const period = { account: storedAccount(account), asset, startMs, endMs, lastCommand: status.sequence ?? 0 };
  const page = { after: parseCursor(status, cursor), isAscending: order === 'asc', limit: limit + 1 };
  const found = await readStatement(query, { ...period, ...page });
  if (found.length === 0 && cursor === undefined) await rejectUnknownNames(query, parameters);
  const balances = parameters.balances === true ? await readBalances(query, period) : undefined;
  return { entries: found.slice(0, limit), balances, hasMore: found.length > limit, archivedBefore };
}

/** The empty statement of a mistyped name would look like that of a quiet period. The caller's own name is no typo. */
async function rejectUnknownNames(query: Query, { account, asset }: StatementRoute['Querystring']): Promise<void> {
  if ((account ?? asset) === undefined || !(await hasTransfers(query))) return;
  if (account !== undefined && !(await hasEverHadFunds(query, 'account', storedAccount(account))))
    throw new CodedError(
      errors.unknownAccount,
      `The trade history knows no funds of the account ${JSON.stringify(account)}.`,
    );
  if (asset !== undefined && !(await hasEverHadFunds(query, 'asset', asset)))
    throw new CodedError(errors.unknownAsset, `The trade history knows no funds in the asset ${asset}.`);
}

function requestedAccount(context: RouteContext, request: FastifyRequest<StatementRoute>): string {
  const { account = accountOf(request, needsCaller(context, request)) } = request.query;
  if (mayRead(context, request, account)) return account;
  throw new CodedError(serviceErrors.forbidden, `To read another account, the token needs the scope "${ADMIN_SCOPE}".`);
}

/** Without authentication, a client can name any account in a header as well. */
function mayRead(context: RouteContext, request: FastifyRequest, account: string): boolean {
  const { caller } = request;
  return !needsCaller(context, request) || caller?.subject === account || caller?.scopes.has(ADMIN_SCOPE) === true;
}
