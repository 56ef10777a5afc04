import { CodedError, type ErrorDefinition } from '@sluice/kit';
import * as Type from 'typebox';
import { errors } from '../errors.ts';
import { type ExtraTerms, type Leg, type Lifetime, NO_EXTRA, type Terms } from '../exchange/command.ts';
import { type DecimalStep, type StepsError, tradedValue, wholeSteps } from '../exchange/decimal.ts';
import type { Market } from '../exchange/market.ts';
import { BUY, MAX_QUANTITY, SELL } from '../matching/book.ts';
import { MAX_PRICE } from '../matching/ladder.ts';

/** A tick or lot size has at most nine digits before the point. */
const MAX_STEP = 1e9;
const closed = { additionalProperties: false } as const;
const amount = (description: string) => Type.String({ description, maxLength: 256 });
export const CLIENT_ORDER_ID = /^[\x21-\x7e]{1,64}$/;
const quantity = amount('The order quantity as a decimal string. It must be a multiple of the lot size.');

export const placeSchema = Type.Object(
  {
    symbol: Type.String({ description: 'The symbol to trade, such as BTC-EUR.', maxLength: 256 }),
    side: Type.Union([Type.Literal('buy'), Type.Literal('sell')], { description: 'Whether the order buys or sells.' }),
    type: Type.Optional(
      Type.Union([Type.Literal('limit'), Type.Literal('market')], {
        description: 'The order type. Defaults to limit.',
      }),
    ),
    timeInForce: Type.Optional(
      Type.Union(
        [Type.Literal('GTC'), Type.Literal('IOC'), Type.Literal('FOK'), Type.Literal('GTD'), Type.Literal('DAY')],
        {
          description:
            'How long the order stays open. GTC stays open until it is canceled (the default for limit orders). IOC fills what it can immediately and cancels the remainder (the default for market orders). FOK fills completely or not at all. GTD expires at expiresTime, and DAY at midnight UTC.',
        },
      ),
    ),
    postOnly: Type.Optional(
      Type.Boolean({ description: 'If true, the order is rejected if it would trade immediately. Defaults to false.' }),
    ),
    price: Type.Optional(
      amount(
        'The limit price as a decimal string. It must be a multiple of the tick size. Omit it for a market order.',
      ),
    ),
    quantity: Type.Optional(quantity),
    quoteQuantity: Type.Optional(
      amount(
        'Instead of quantity, the amount of the quote asset that a market order spends or receives at most, before fees.',
      ),
    ),
    stopPrice: Type.Optional(
      amount(
        'The trigger price of a stop order. The order enters the order book when a trade occurs at or beyond this price.',
      ),
    ),
    displayQuantity: Type.Optional(
      amount('The visible quantity of an iceberg order. The remainder is hidden from market data.'),
    ),
    selfTrade: Type.Optional(
      Type.Union(
        [
          Type.Literal('allow'),
          Type.Literal('cancelNewest'),
          Type.Literal('cancelOldest'),
          Type.Literal('cancelBoth'),
          Type.Literal('decrement'),
        ],
        {
          description:
            'The self-trade prevention mode, which applies when the order would trade with another order of the same account. Defaults to allow.',
        },
      ),
    ),
    expiresTime: Type.Optional(
      Type.String({ description: 'The expiry time of a GTD order, in RFC 3339 format.', maxLength: 64 }),
    ),
    linkedTo: Type.Optional(
      Type.String({
        description:
          'The ID of an open order of the same account, symbol and side. When either order trades, is triggered or is closed, the other is canceled.',
        maxLength: 64,
      }),
    ),
    clientOrderId: Type.Optional(
      Type.String({
        description:
          'A client-assigned idempotency key of 1 to 64 visible ASCII characters. A retry with the same ID and terms returns the existing order instead of placing a new one.',
        maxLength: 256,
      }),
    ),
  },
  {
    ...closed,
    examples: [{ symbol: 'BTC-EUR', side: 'buy', price: '100.00', quantity: '0.5', clientOrderId: 'my-1' }],
  },
);
export type PlaceBody = Type.Static<typeof placeSchema>;
/** An order from any protocol. A GTD order may have a duration in `lifetime` instead of an `expiresTime`. */
export type OrderRequest = PlaceBody & { readonly lifetime?: Span };
export type Span = Exclude<Lifetime, 'until' | 'endOfDay'>;

const { symbol, side, selfTrade, price, ...rest } = placeSchema.properties;
const { postOnly, timeInForce, expiresTime, displayQuantity, clientOrderId } = rest;

export const ocoSchema = Type.Object(
  {
    symbol,
    side,
    quantity,
    selfTrade,
    stop: Type.Object(
      { price, clientOrderId, stopPrice: amount('The trade price that triggers the stop order.') },
      {
        ...closed,
        description: 'The stop order of the pair. If price is omitted, it becomes a market order when it is triggered.',
      },
    ),
    limit: Type.Object(
      {
        postOnly,
        timeInForce,
        expiresTime,
        displayQuantity,
        clientOrderId,
        price: amount('The limit price as a decimal string. It must be a multiple of the tick size.'),
      },
      { ...closed, description: 'The limit order of the pair. If it expires, the stop order is canceled.' },
    ),
  },
  closed,
);
export type OcoBody = Type.Static<typeof ocoSchema>;

export const replaceSchema = Type.Object(
  {
    price: Type.Optional(amount('The new limit price. If omitted, the price is unchanged.')),
    quantity: Type.Optional(
      amount('The new total quantity, including the filled part. If omitted, the quantity is unchanged.'),
    ),
  },
  closed,
);
export type ReplaceBody = Type.Static<typeof replaceSchema>;

/** The error and message for each field, used when its value has the wrong JSON type or is not in its enum. */
const FIELD_ERRORS: Readonly<Record<string, readonly [ErrorDefinition, string]>> = {
  symbol: [errors.invalidSymbol, 'symbol must be a string that names a symbol of this order book, such as "BTC-EUR"'],
  side: [errors.invalidSide, 'side must be "buy" or "sell"'],
  type: [errors.invalidType, 'type must be "limit" or "market"'],
  timeInForce: [errors.invalidTimeInForce, 'timeInForce must be "GTC", "IOC", "FOK", "GTD" or "DAY"'],
  postOnly: [errors.invalidPostOnly, 'postOnly must be true or false'],
  price: [errors.invalidPrice, 'price must be a decimal number in a string, such as "101.25"'],
  quantity: [errors.invalidQuantity, 'quantity must be a decimal number in a string, such as "0.5"'],
  quoteQuantity: [errors.invalidQuantity, 'quoteQuantity must be a decimal number in a string, such as "250"'],
  stopPrice: [errors.invalidStop, 'stopPrice must be a decimal number in a string, such as "101.25"'],
  displayQuantity: [
    errors.invalidDisplayQuantity,
    'displayQuantity must be a decimal number in a string, such as "0.5"',
  ],
  selfTrade: [
    errors.invalidSelfTrade,
    'selfTrade must be "allow", "cancelNewest", "cancelOldest", "cancelBoth" or "decrement"',
  ],
  expiresTime: [errors.invalidExpiry, 'expiresTime must be a time such as "2027-01-31T17:00:00Z"'],
  linkedTo: [errors.invalidOrderId, 'linkedTo must be an order ID in a string, such as "42"'],
  phase: [errors.invalidPhase, 'phase must be "continuous", "halted" or "call"'],
  lowest: [errors.invalidBand, 'lowest must be a decimal number in a string, such as "101.25"'],
  highest: [errors.invalidBand, 'highest must be a decimal number in a string, such as "101.25"'],
  stop: [errors.invalidOco, 'stop must be an object with a stopPrice'],
  limit: [errors.invalidOco, 'limit must be an object with a price'],
  clientOrderId: [errors.invalidClientOrderId, 'clientOrderId must be a string of 1 to 64 visible ASCII characters'],
};

/** Returns the coded error for a body that failed schema validation, or undefined if no known field is the cause. */
export function invalidFieldError(instancePath: string, missing: string | undefined): CodedError | undefined {
  const found = FIELD_ERRORS[missing ?? instancePath.slice(instancePath.lastIndexOf('/') + 1)];
  return found === undefined ? undefined : new CodedError(found[0], `${found[1]}.`);
}

/**
 * Converts an order request to numeric terms. Throws a coded error for an invalid value. Admission checks whether the
 * terms are consistent with each other.
 */
export function parseTerms(body: OrderRequest, market: Market, nowMs: number): Terms {
  const type = body.type ?? 'limit';
  const requested = body.timeInForce ?? (type === 'market' ? 'IOC' : 'GTC');
  const extra = parseExtra(body, market, nowMs);
  const quoteQuantity = parseQuoteQuantity(body, market);
  return {
    side: body.side === 'buy' ? BUY : SELL,
    type,
    timeInForce: requested === 'IOC' || requested === 'FOK' ? requested : 'GTC',
    postOnly: body.postOnly ?? false,
    price: body.price === undefined ? 0 : parsePrice(body.price, market),
    quantity: body.quantity === undefined ? 0 : parseQuantity(body.quantity, market),
    ...(quoteQuantity !== undefined && { quoteQuantity }),
    ...(extra !== undefined && { extra }),
  };
}

/** Returns `quoteQuantity` in ticks × lots, rounded down, or undefined if the order has a `quantity` instead. */
function parseQuoteQuantity(body: OrderRequest, { tick, lot }: Market): number | undefined {
  const { quantity, quoteQuantity, type, timeInForce = 'IOC', stopPrice, linkedTo } = body;
  if (quoteQuantity === undefined) {
    if (quantity === undefined) throw invalidFieldError('', 'quantity');
    return undefined;
  }
  if (type !== 'market' || timeInForce !== 'IOC' || (quantity ?? stopPrice ?? linkedTo) !== undefined) {
    const message =
      'quoteQuantity requires a market order with timeInForce "IOC", and without quantity, stopPrice or linkedTo.';
    throw new CodedError(errors.invalidQuantity, message);
  }
  const value = wholeSteps(quoteQuantity, [tick, lot]);
  if (value === undefined) throw invalidFieldError('', 'quoteQuantity');
  if (value > 0 && Number.isSafeInteger(value)) return value;
  const message = `quoteQuantity must be at least ${tradedValue({ tick, lot }, 1n)} and less than 2^53 times that amount.`;
  throw new CodedError(value === 0 ? errors.invalidQuantity : errors.quantityOutOfRange, message);
}

/** Parses and validates both orders of an OCO. Throws a coded error with a message for the client. */
export function parseOco(
  { stop, limit, ...common }: OcoBody,
  market: Market,
  nowMs: number,
): { stop: Leg; limit: Leg } {
  const ids = [parseClientOrderId(stop.clientOrderId), parseClientOrderId(limit.clientOrderId)] as const;
  if ((ids[0] === '') !== (ids[1] === '') || (ids[0] !== '' && ids[0] === ids[1])) {
    // If only one order of the OCO pair had a client order ID, a retry could not identify the other order.
    const message = 'In an OCO pair, either give the two orders different clientOrderId values or omit both.';
    throw new CodedError(errors.invalidClientOrderId, message);
  }
  const stopTerms = parseTerms(
    { ...common, ...stop, type: stop.price === undefined ? 'market' : 'limit' },
    market,
    nowMs,
  );
  const limitTerms = parseTerms({ ...common, ...limit, type: 'limit' }, market, nowMs);
  if (limitTerms.timeInForce !== 'GTC') {
    throw new CodedError(
      errors.invalidTimeInForce,
      'The timeInForce of the limit order in an OCO pair must be "GTC", "GTD" or "DAY".',
    );
  }
  return {
    stop: { ...stopTerms, extra: stopTerms.extra ?? NO_EXTRA, clientOrderId: ids[0] },
    limit: { ...limitTerms, extra: limitTerms.extra ?? NO_EXTRA, clientOrderId: ids[1] },
  };
}

/**
 * Parses an order's optional terms, such as the stop price. Returns undefined if it has none, so that its command keeps
 * the basic encoding.
 */
function parseExtra(body: OrderRequest, market: Market, nowMs: number): ExtraTerms | undefined {
  const extra = {
    stopPrice: body.stopPrice === undefined ? 0 : parsePrice(body.stopPrice, market, 'stopPrice', errors.invalidStop),
    displayQuantity: body.displayQuantity === undefined ? 0 : parseDisplay(body.displayQuantity, market),
    selfTrade: body.selfTrade ?? 'allow',
    ...parseLifetime(body, nowMs),
    linkedTo: body.linkedTo === undefined ? 0 : parseOrderId(body.linkedTo),
  };
  const { stopPrice, displayQuantity, selfTrade, expiresMs, linkedTo } = extra;
  const isPlain = stopPrice + displayQuantity + expiresMs + linkedTo === 0 && selfTrade === 'allow';
  return isPlain ? undefined : extra;
}

const DAY_MS = 86_400_000;
const SPAN_MS: Readonly<Record<Span, number>> = { oneMinute: 60_000, oneHour: 3_600_000, oneDay: DAY_MS };

function parseLifetime(body: OrderRequest, nowMs: number): Pick<ExtraTerms, 'expiresMs' | 'lifetime'> {
  const { timeInForce, expiresTime, lifetime } = body;
  if (lifetime !== undefined) return { expiresMs: nowMs + SPAN_MS[lifetime], lifetime };
  if ((timeInForce === 'GTD') !== (expiresTime !== undefined)) {
    throw new CodedError(
      errors.invalidExpiry,
      'expiresTime is required with timeInForce "GTD", and is not allowed otherwise.',
    );
  }
  if (timeInForce === 'DAY') return { expiresMs: (Math.floor(nowMs / DAY_MS) + 1) * DAY_MS, lifetime: 'endOfDay' };
  return {
    expiresMs: expiresTime === undefined ? 0 : parseTime(expiresTime, 'expiresTime', errors.invalidExpiry),
    lifetime: 'until',
  };
}

const TIME = /^(\d{4})-(\d{2})-(\d{2})T\d{2}:\d{2}:\d{2}(\.\d{1,9})?(Z|[+-]\d{2}:\d{2})$/;

/** Parses a timestamp to Unix ms. As in ISO 8601, 24:00:00 is the end of the day. */
export function parseTime(text: string, field: string, invalid: ErrorDefinition): number {
  const [, year, month, day] = TIME.exec(text) ?? [];
  const ms = Date.parse(text);
  // Date.parse rolls a nonexistent day, such as February 30, over into the next month.
  const isExistingDay = new Date(Date.UTC(Number(year), Number(month) - 1, Number(day))).getUTCDate() === Number(day);
  if (isExistingDay && ms > 0) return ms;
  throw new CodedError(
    invalid,
    `${field} must be a valid RFC 3339 timestamp after 1970-01-01T00:00:00Z, such as "2027-01-31T17:00:00Z".`,
  );
}

const ORDER_ID = /^[1-9]\d{0,15}$/;

/** Throws unless `text` is an order id. */
export function parseOrderId(text: string): number {
  const id = Number(text);
  if (ORDER_ID.test(text) && Number.isSafeInteger(id)) return id;
  throw new CodedError(
    errors.invalidOrderId,
    'An order ID must be a positive whole number. Use the ID that was returned when the order was placed.',
  );
}

export function parsePrice(
  text: string,
  market: Market,
  field = 'price',
  invalid: ErrorDefinition = errors.invalidPrice,
): number {
  return steps(field, text, market.tick, MAX_PRICE, 'tick size', {
    invalid,
    offStep: errors.priceOffTick,
    outOfRange: errors.priceOutOfRange,
  });
}

export function parseQuantity(text: string, market: Market): number {
  return steps('quantity', text, market.lot, MAX_QUANTITY, 'lot size', {
    invalid: errors.invalidQuantity,
    offStep: errors.quantityOffLot,
    outOfRange: errors.quantityOutOfRange,
  });
}

function parseDisplay(text: string, market: Market): number {
  return steps('displayQuantity', text, market.lot, MAX_QUANTITY, 'lot size', {
    invalid: errors.invalidDisplayQuantity,
    offStep: errors.quantityOffLot,
    outOfRange: errors.quantityOutOfRange,
  });
}

/** Returns `id` if it is a valid client order ID, or '' if it is undefined. Throws otherwise. */
export function parseClientOrderId(id: string | undefined): string {
  if (id === undefined) return '';
  if (CLIENT_ORDER_ID.test(id)) return id;
  throw new CodedError(
    errors.invalidClientOrderId,
    `clientOrderId must have 1 to 64 visible ASCII characters, ${id.length > 64 || id === '' ? `not ${id.length}` : 'but it contains other characters'}.`,
  );
}

export function commaAdvice(text: string): string {
  return text.includes(',') ? ' Use a decimal point instead of a comma, and no thousands separators.' : '';
}

function steps(
  field: string,
  text: string,
  step: DecimalStep,
  max: number,
  stepName: string,
  codes: { invalid: ErrorDefinition; offStep: ErrorDefinition; outOfRange: ErrorDefinition },
): number {
  const parsed = step.parse(text, max);
  if (typeof parsed === 'number') return parsed;
  const shown = JSON.stringify(text.length > 48 ? `${text.slice(0, 48)}…` : text);
  const messages: Record<StepsError, readonly [ErrorDefinition, string]> = {
    malformed: [
      codes.invalid,
      `${field} must be a positive decimal number without sign, exponent or spaces, such as "101.25", not ${shown}.${commaAdvice(text)}`,
    ],
    zero: [codes.invalid, `${field} must be greater than zero, not ${shown}.`],
    offStep: [codes.offStep, `${field} must be a multiple of the ${stepName} ${step.text}, not ${shown}.`],
    outOfRange: [codes.outOfRange, `${field} must be at most ${step.format(max)}, not ${shown}.`],
  };
  const [definition, message] = messages[parsed];
  throw new CodedError(definition, parsed === 'outOfRange' ? message + sizeAdvice(text, step, max, stepName) : message);
}

/** Suggests the tick or lot size with which a symbol would accept the value `text`, if a valid one would. */
function sizeAdvice(text: string, step: DecimalStep, max: number, stepName: string): string {
  const factor = 10 ** Math.ceil(Math.log10((wholeSteps(text, [step]) ?? Number.POSITIVE_INFINITY) / max));
  if (factor * Number(step.text) >= MAX_STEP) return '';
  const size = step.format(factor).replace(/\.0*$|(?<=\.\d*)0+$/, '');
  return ` A symbol with a ${stepName} of ${size} accepts values of this size.`;
}
