import { CodedError, rejectForeignPage, serviceErrors } from '@sluice/kit';
import type { Clock } from '@sluice/runtime/clock';
import type { Logger } from '@sluice/runtime/telemetry';
import type { FastifyInstance } from 'fastify';
import * as Type from 'typebox';
import { parsePrice } from '../../admission/order-request.ts';
import { marketOf, rejectionError } from '../../admission/rejections.ts';
import { errors } from '../../errors.ts';
import { type Command, isIrreversible, type PhaseName } from '../../exchange/command.ts';
import type { Exchange, Outcome } from '../../exchange/exchange.ts';
import type { Sequencer } from '../../log/sequencer.ts';
import { MAX_PRICE } from '../../matching/ladder.ts';
import type { CommandRequest } from '../commands.ts';
import { commandsOf } from '../commands.ts';
import { accountOf, namedAccount, rejectInvalidBody } from './request.ts';
import { bandResponse, killSwitchResponse, phaseResponse } from './responses.ts';
import { accountErrors, journalErrors, symbolErrors } from './route-errors.ts';
import { bandView, tradeView } from './views.ts';

/** The token scope that allows administrative commands, such as halting a symbol or blocking an account. */
export const ADMIN_SCOPE = 'order-book.admin';

export interface AdminRoutesOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly exchange: Exchange;
  readonly sequencer: Sequencer;
  readonly secured: boolean;
  /** Resolves when no restore can undo the withdrawals and revocations so far. Rejects with SLUICE_OUTCOME_UNKNOWN. */
  readonly untilArchived?: (() => Promise<void> | undefined) | undefined;
}

const closed = { additionalProperties: false } as const;
const symbolParams = Type.Object({
  symbol: Type.String({ maxLength: 256, description: 'The name of the symbol, such as BTC-EUR.' }),
});
const price = (description: string) => Type.Optional(Type.String({ description, maxLength: 256 }));

/**
 * Adds the endpoints for market administrators, which require ADMIN_SCOPE or a connection over the admin socket. An
 * account may also activate its own kill switch, but cannot deactivate it.
 */
export function addAdminRoutes(app: FastifyInstance, options: AdminRoutesOptions): void {
  addPhase(app, options);
  addBand(app, options);
  addKillSwitch(app, options);
}

function addPhase(app: FastifyInstance, options: AdminRoutesOptions): void {
  const { clock, exchange } = options;
  commandsOf(app).put<{ Params: { symbol: string }; Body: { phase: PhaseName } }>(
    '/v1/symbols/:symbol/phase',
    {
      schema: {
        summary:
          "Set a symbol's trading phase: halt it, start a call auction, or run the auction and resume continuous trading",
        params: symbolParams,
        body: Type.Object(
          {
            phase: Type.Union([Type.Literal('continuous'), Type.Literal('halted'), Type.Literal('call')], {
              description:
                'The trading phase. In continuous, orders match as they arrive. In halted, only cancels are accepted. In call, limit orders are collected for an auction.',
            }),
          },
          closed,
        ),
        response: { 200: phaseResponse },
      },
      config: {
        scope: ADMIN_SCOPE,
        errors: [...symbolErrors, errors.invalidSymbol, errors.invalidPhase, ...journalErrors],
      },
      attachValidation: true,
    },
    async (request) => {
      rejectInvalidBody(request);
      const { symbol } = request.params;
      const { phase } = request.body;
      const market = marketOf(exchange, symbol);
      const command = { kind: 'phase', timeMs: clock.now(), symbol, phase } as const;
      const { trades = [], omittedTrades } = await administer(options, request, command);
      return { symbol, phase, trades: trades.map((trade) => tradeView(trade, market)), omittedTrades };
    },
  );
}

function addBand(app: FastifyInstance, options: AdminRoutesOptions): void {
  commandsOf(app).put<{ Params: { symbol: string }; Body: { lowest?: string; highest?: string } }>(
    '/v1/symbols/:symbol/band',
    {
      schema: {
        summary: "Set a symbol's price band, or remove it by sending {}",
        params: symbolParams,
        body: Type.Object(
          {
            lowest: price('The lowest price to accept. If omitted, there is no lower bound.'),
            highest: price('The highest price to accept. If omitted, there is no upper bound.'),
          },
          closed,
        ),
        response: { 200: bandResponse },
      },
      config: {
        scope: ADMIN_SCOPE,
        errors: [
          ...symbolErrors,
          errors.invalidSymbol,
          errors.invalidBand,
          errors.priceOffTick,
          errors.priceOutOfRange,
          ...journalErrors,
        ],
      },
      attachValidation: true,
    },
    async (request) => {
      rejectInvalidBody(request);
      const { symbol } = request.params;
      const market = marketOf(options.exchange, symbol);
      const bound = (field: 'lowest' | 'highest', fallback: number): number => {
        const text = request.body[field];
        return text === undefined ? fallback : parsePrice(text, market, field, errors.invalidBand);
      };
      const lowest = bound('lowest', 1);
      const highest = bound('highest', MAX_PRICE);
      if (lowest > highest)
        throw new CodedError(errors.invalidBand, 'The lowest price of the band must not exceed the highest price.');
      await administer(options, request, { kind: 'band', symbol, lowest, highest });
      return { symbol, ...bandView({ lowest, highest }, market) };
    },
  );
}

function addKillSwitch(app: FastifyInstance, options: AdminRoutesOptions): void {
  const { clock, secured } = options;
  const setKillSwitch = async (request: CommandRequest, account: string, on: boolean): Promise<object> => {
    await administer(options, request, { kind: 'kill', timeMs: clock.now(), account, blocked: on });
    return { account, on };
  };

  commandsOf(app).put<{ Params: { account: string }; Body: { on: boolean } }>(
    '/v1/accounts/:account/kill-switch',
    {
      schema: {
        summary:
          "Turn an account's kill switch on or off. Turning it on cancels the account's open orders and rejects its new ones",
        params: Type.Object({ account: Type.String({ maxLength: 256, description: 'The name of the account.' }) }),
        body: Type.Object(
          {
            on: Type.Boolean({
              description:
                "True to cancel the account's open orders and reject new ones, or false to let it trade again.",
            }),
          },
          closed,
        ),
        response: { 200: killSwitchResponse },
      },
      config: { scope: ADMIN_SCOPE, errors: [...accountErrors, ...journalErrors] },
      attachValidation: true,
    },
    async (request) => {
      rejectInvalidBody(request);
      const { account: name } = request.params;
      const account = namedAccount(name, secured);
      return setKillSwitch(request, account, request.body.on);
    },
  );

  commandsOf(app).post(
    '/v1/kill-switch',
    {
      schema: {
        summary: "Turn on the caller's kill switch, which cancels the account's open orders and rejects its new ones",
        response: { 200: killSwitchResponse },
      },
      config: { errors: [...accountErrors, serviceErrors.foreignOrigin, ...journalErrors] },
      preValidation: async (request) => rejectForeignPage(request),
    },
    async (request) => setKillSwitch(request, accountOf(request, secured), true),
  );
}

type AdminCommand = Extract<Command, { kind: 'phase' | 'band' | 'kill' | 'transfer' | 'key' | 'revokeKey' }>;

/** Submits and logs an administrator's command. Rejects with a coded error if the command has no effect. */
export async function administer(
  { sequencer, log, untilArchived }: AdminRoutesOptions,
  request: CommandRequest,
  command: AdminCommand,
): Promise<Extract<Outcome, { kind: 'configured' }>> {
  const outcome = await sequencer.submit(command);
  // These commands can stop trading or move funds, so log them with the caller at warn level, which is enabled by default.
  if (outcome.kind === 'configured')
    log.warn({ command, by: request.caller?.subject ?? request.ip ?? 'admin socket' }, 'administrative command');
  // A rejection waits too, because it may be final, or may report the effect of an earlier attempt.
  if (isIrreversible(command)) await untilArchived?.();
  if (outcome.kind === 'rejected') throw rejectionError(outcome);
  if (outcome.kind !== 'configured')
    throw new Error(`the administrative command "${command.kind}" unexpectedly returned an order`);
  return outcome;
}
