import { wholeUnits } from '@sluice/contract';
import { CodedError, serviceErrors } from '@sluice/kit';
import type { FastifyInstance } from 'fastify';
import * as Type from 'typebox';
import { commaAdvice, parseTime } from '../../admission/order-request.ts';
import { ledgerOf } from '../../admission/rejections.ts';
import { errors, hasCode } from '../../errors.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Asset } from '../../exchange/ledger/asset.ts';
import { isWideTransfer, type TransferCommand } from '../../exchange/ledger/commands.ts';
import { FIRST_MAX_SUPPLY } from '../../exchange/ledger/first-version.ts';
import { type BalanceLedger, MAX_SUPPLY, type Transferred } from '../../exchange/ledger/ledger.ts';
import type { CommandRequest } from '../commands.ts';
import { commandsOf } from '../commands.ts';
import { ADMIN_SCOPE, type AdminRoutesOptions, administer } from './admin-routes.ts';
import { accountParameter, namedAccount, rejectInvalidBody } from './request.ts';
import { repeatedTransferResponse, transferOutcomeResponse, transferredResponse } from './responses.ts';
import { accountErrors, journalErrors } from './route-errors.ts';
import { balanceView, transferView } from './views.ts';

/** A time far in the future would make the ledger refuse all earlier transfers once it has forgotten that one. */
const MAX_CLOCK_SKEW_MS = 60_000;
/** What is invisible in a name: control, format and filler characters, and white space at either end. */
const INVISIBLE = /[\p{Cc}\p{Cf}\p{Cs}\p{Default_Ignorable_Code_Point}]|^\s|\s$/u;

export const transferId = Type.String({
  pattern: '^[\\x21-\\x7e]{1,128}$',
  description: 'An idempotency key of 1 to 128 visible ASCII characters. The order book applies each ID at most once.',
});
export const createdTime = Type.Optional(
  Type.String({
    maxLength: 64,
    description:
      'When the sender created the transfer, in RFC 3339 format. It must be the same in every retry, and is required after the first 3,000,000 transfers.',
  }),
);
const transferSchema = Type.Object(
  {
    id: transferId,
    type: Type.Unsafe<'deposit' | 'withdrawal'>({
      type: 'string',
      enum: ['deposit', 'withdrawal'],
      description: 'Whether the amount is added to the available balance or removed from it.',
    }),
    account: accountParameter,
    asset: Type.String({ maxLength: 256, description: 'The name of the asset, such as EUR.' }),
    amount: Type.String({ maxLength: 256, description: 'A positive decimal string, such as "250.5".' }),
    createdTime,
    final: Type.Optional(
      Type.Boolean({
        description:
          'Whether a rejection for funds or capacity uses up the ID, so that no later retry can succeed. Defaults to true.',
      }),
    ),
  },
  { additionalProperties: false },
);
type TransferBody = Type.Static<typeof transferSchema>;

/** Adds the routes with which administrators deposit and withdraw funds. */
export function addTransferRoutes(app: FastifyInstance, options: AdminRoutesOptions): void {
  commandsOf(app).post<{ Body: TransferBody }>(
    '/v1/transfers',
    {
      schema: {
        summary: 'Deposit funds into an account, or withdraw them',
        body: transferSchema,
        response: { 201: transferredResponse, 200: repeatedTransferResponse },
      },
      config: {
        scope: ADMIN_SCOPE,
        errors: [
          ...accountErrors,
          errors.balancesDisabled,
          errors.unknownAsset,
          errors.invalidAmount,
          errors.insufficientFunds,
          errors.accountBlocked,
          errors.supplyTooLarge,
          errors.duplicateTransferId,
          errors.transferTooOld,
          errors.ledgerUpgrading,
          errors.tooManyFundedAccounts,
          ...journalErrors,
        ],
        clientId: { field: ['id'] },
      },
      attachValidation: true,
    },
    async (request, reply) => {
      rejectInvalidTransfer(request);
      const command = commandOf(request.body, options);
      const rejection = finalRejectionOf(options.exchange.ledger, command);
      if (rejection !== undefined) {
        if (command.type === 'withdrawal') await options.untilArchived?.();
        throw rejection;
      }
      const outcome = await administer(options, request, command).catch(explainBlock);
      const { transfer, repeated, balance } = outcome.transferred as Transferred;
      reply.code(repeated ? 200 : 201);
      return { ...transferView(transfer, balance.asset), balance: balanceView(balance) };
    },
  );
  app.get<{ Params: { id: string }; Querystring: { createdTime?: string } }>(
    '/v1/transfers/:id',
    {
      schema: {
        summary: 'Get the outcome of a transfer',
        params: Type.Object({ id: transferId }),
        querystring: Type.Object({ createdTime }),
        response: { 200: transferOutcomeResponse },
      },
      config: {
        scope: ADMIN_SCOPE,
        errors: [errors.balancesDisabled, errors.transferNotFound, errors.transferTooOld, errors.outcomeUnknown],
        readsOrders: true,
      },
    },
    async ({ params, query }) => {
      const ledger = ledgerOf(options.exchange);
      const outcome = lookUp(ledger, params.id, parseCreatedTime(query.createdTime, options.clock.now()));
      if (ledger.transfers.recent.get(params.id)?.type !== 'deposit') await options.untilArchived?.();
      return outcome;
    },
  );
}

function explainBlock(error: unknown): never {
  if (!hasCode(error, errors.accountBlocked)) throw error;
  const message =
    'A restore has undone withdrawals of this account, so it can make no new one. Send those again with their original IDs, assets and amounts and "final":false, as the report of the restore lists them. Then unblock the account, and use a new ID.';
  throw new CodedError(errors.accountBlocked, message);
}

/** The ledger would reject it too, but with a message whose cause may no longer apply. */
function finalRejectionOf({ transfers }: BalanceLedger, command: TransferCommand): CodedError | undefined {
  const known = transfers.find(command.id);
  if (known === undefined || known.outcome === 'applied' || !known.hasTerms(command)) return undefined;
  const message = `This transfer was finally rejected at ${new Date(known.timeMs).toISOString()}. To try again, use a new ID.`;
  return new CodedError(errors[known.outcome], message);
}

function lookUp({ transfers, assets }: BalanceLedger, id: string, createdMs: number | undefined): object {
  const recent = transfers.recent.get(id);
  if (recent !== undefined) return { status: 'applied', ...transferView(recent, assets.get(recent.asset) as Asset) };
  const known = transfers.find(id);
  if (known === undefined) {
    const { forgottenThroughMs } = transfers;
    if (forgottenThroughMs > 0 && (createdMs ?? 0) <= forgottenThroughMs) throw new CodedError(errors.transferTooOld);
    const message = `No transfer with the ID ${JSON.stringify(id)} has been applied or finally rejected.`;
    throw new CodedError(errors.transferNotFound, message);
  }
  const time = new Date(known.timeMs).toISOString();
  if (known.outcome === 'applied') return { id, status: 'applied', time };
  return { id, status: 'rejected', time, code: errors[known.outcome].code };
}

function rejectInvalidTransfer(request: CommandRequest): void {
  const problem = request.validationError?.validation[0];
  if (problem?.instancePath === '/amount')
    throw new CodedError(errors.invalidAmount, 'amount must be a decimal number in a string, such as "250.5".');
  if (problem?.instancePath === '/id')
    throw new CodedError(serviceErrors.invalidRequest, 'id must be a string of 1 to 128 visible ASCII characters.');
  // The field `type` of an order has another meaning and its own error.
  if (problem?.instancePath === '/type' || problem?.params.missingProperty === 'type')
    throw new CodedError(serviceErrors.invalidRequest, 'type must be "deposit" or "withdrawal".');
  rejectInvalidBody(request);
}

function commandOf(body: TransferBody, options: AdminRoutesOptions): TransferCommand {
  const { clock, exchange, secured } = options;
  const ledger = ledgerOf(exchange);
  const asset = ledger.assets.get(body.asset);
  if (asset === undefined) throw new CodedError(errors.unknownAsset);
  rejectInvisibleName(exchange, body.account);
  const timeMs = clock.now();
  const command: TransferCommand = {
    kind: 'transfer',
    id: body.id,
    timeMs,
    type: body.type,
    account: namedAccount(body.account, secured),
    asset: asset.name,
    amount: parseAmount(body.amount, asset),
    createdMs: parseCreatedTime(body.createdTime, timeMs),
    // Version 1 of the ledger cannot record a rejection.
    isFinal: body.final ?? ledger.isUpgraded,
  };
  if (!ledger.isUpgraded && needsUpgrade(command, asset, ledger)) throw new CodedError(errors.ledgerUpgrading);
  return command;
}

function needsUpgrade(command: TransferCommand, { total, unit }: Asset, { transfers }: BalanceLedger): boolean {
  const isNewDeposit = command.type === 'deposit' && transfers.find(command.id) === undefined;
  return isWideTransfer(command) || (isNewDeposit && total / unit + command.amount > FIRST_MAX_SUPPLY);
}

/** An account that already has such a name keeps working, so that its funds can be withdrawn. */
function rejectInvisibleName({ ledger, orders }: Exchange, account: string): void {
  const character = INVISIBLE.exec(account)?.[0].codePointAt(0);
  if (character === undefined || ledger.funded.has(orders.accounts.find(account))) return;
  const name = `U+${character.toString(16).toUpperCase().padStart(4, '0')}`;
  const message = `The account ${JSON.stringify(account)} contains the invisible character ${name}. Remove control characters, and white space at either end.`;
  throw new CodedError(errors.invalidAccount, message);
}

function parseAmount(text: string, asset: Asset): bigint {
  const units = wholeUnits(text, asset.decimals) ?? 0n;
  if (units > 0n && units <= MAX_SUPPLY) return units;
  const expected =
    units === 0n
      ? `a positive decimal number and a multiple of the smallest unit of ${asset.name}, ${asset.formatUnits(1n)}`
      : `at most ${asset.formatUnits(MAX_SUPPLY)}`;
  throw new CodedError(
    errors.invalidAmount,
    `amount must be ${expected}, not ${JSON.stringify(text)}.${commaAdvice(text)}`,
  );
}

export function parseCreatedTime(text: string | undefined, nowMs: number): number | undefined {
  if (text === undefined) return undefined;
  const createdMs = parseTime(text, 'createdTime', serviceErrors.invalidRequest);
  if (createdMs <= nowMs + MAX_CLOCK_SKEW_MS) return createdMs;
  const message = `createdTime ${text} is more than a minute after the order book's time, ${new Date(nowMs).toISOString()}. Check the sender's clock and time zone.`;
  throw new CodedError(serviceErrors.invalidRequest, message);
}
