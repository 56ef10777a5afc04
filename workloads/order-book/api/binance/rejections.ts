import { CodedError, serviceErrors } from '@sluice/kit';
import * as Type from 'typebox';
import { errors } from '../../errors.ts';
import { type CommandRejection, rejections } from '../../rejections.ts';
import type { CommandRequest, ErrorReply } from '../commands.ts';

/** A rejection with the numeric error code that Binance clients switch on. */
export class BinanceError extends Error {
  override readonly name = 'BinanceError';
  readonly code: number;
  readonly status: number;
  /** The results of the individual operations of a compound request, such as a cancel-replace. */
  readonly data: object | undefined;

  constructor(code: number, message: string, { status = 400, data }: { status?: number; data?: object } = {}) {
    super(message);
    this.code = code;
    this.status = status;
    this.data = data;
  }
}

/** Schema of the response body that `sendBinanceError` sends. */
export const binanceRejection = Type.Object({
  code: Type.Integer({ description: 'The Binance error code, which is a negative number.' }),
  msg: Type.String({ description: 'A human-readable error message.' }),
  data: Type.Optional(
    Type.Object({}, { description: 'For a cancel-replace request, the results of the cancel and of the new order.' }),
  ),
});

/**
 * A Binance error code, optionally with Binance's exact message for clients that compare it. A code alone is sent with
 * Sluice's own message, which explains what to fix.
 */
type BinanceMapping = number | readonly [code: number, text: string];

const PRICE = [-1013, 'Filter failure: PRICE_FILTER'] as const;
const LOT = [-1013, 'Filter failure: LOT_SIZE'] as const;
const REJECTED_KEY = [-2015, 'Invalid API-key, IP, or permissions for action.'] as const;
/** Hummingbot forgets an order after any other message, although the order may be in the book. */
const UNKNOWN_OUTCOME = [-1007, 'Unknown error, please check your request or try again later.'] as const;
const CLOSED = [-2010, 'Market is closed.'] as const;

const BINANCE_MAPPINGS: Readonly<Record<CommandRejection, BinanceMapping>> = {
  unknownSymbol: [-1121, 'Invalid symbol.'],
  invalidSymbol: [-1121, 'Invalid symbol.'],
  invalidSide: [-1117, 'Invalid side.'],
  invalidType: [-1116, 'Invalid orderType.'],
  invalidTimeInForce: [-1115, 'Invalid timeInForce.'],
  invalidPrice: PRICE,
  priceOffTick: PRICE,
  priceOutOfRange: PRICE,
  outOfBand: PRICE,
  invalidStop: PRICE,
  invalidQuantity: LOT,
  quantityOffLot: LOT,
  quantityOutOfRange: LOT,
  invalidPostOnly: -1130,
  invalidDisplayQuantity: -1130,
  invalidSelfTrade: -1130,
  invalidExpiry: -1130,
  invalidOrderId: -1130,
  invalidOco: -1130,
  alreadyExpired: -1130,
  invalidClientOrderId: -1100,
  invalidAccount: -2014,
  duplicateClientOrderId: [-2010, 'Duplicate order sent.'],
  alreadyPlaced: [-2010, 'Duplicate order sent.'],
  wouldMatch: [-2010, 'Order would immediately match and take.'],
  wouldTrigger: [-2010, 'Order would trigger immediately.'],
  halted: CLOSED,
  notInAuction: CLOSED,
  accountBlocked: [-2010, 'This account may not place or cancel orders.'],
  insufficientFunds: [-2010, 'Account has insufficient balance for requested action.'],
  noLiquidity: [-2010, 'Order book liquidity is less than symbol minimum quantity.'],
  notFillable: -2010,
  noLastPrice: -2010,
  badPartner: -2010,
  stopWaiting: -2010,
  quantityBelowFilled: -2010,
  orderTooSmall: [-1013, 'Filter failure: LOT_SIZE'],
  notionalTooSmall: [-1013, 'Filter failure: NOTIONAL'],
  orderTooLarge: -2010,
  notionalTooLarge: -2010,
  openNotionalTooLarge: -2010,
  priceTooFar: -2010,
  tooManyOpenOrders: [-1013, 'Filter failure: MAX_NUM_ORDERS'],
  tooManyPortions: [-1013, 'Filter failure: ICEBERG_PARTS'],
  tooManyOpenPortions: [-1013, 'Filter failure: MAX_NUM_ICEBERG_ORDERS'],
  tooManyFokStops: [-1013, 'Filter failure: MAX_NUM_ALGO_ORDERS'],
  orderNotFound: [-2013, 'Order does not exist.'],
  orderClosed: [-2011, 'Unknown order sent.'],
  bookFull: -1000,
  publishBacklog: -1000,
  outboxFailed: -1000,
  rateLimited: -1015,
  overloaded: -1008,
  stopping: -1016,
  journalFailed: UNKNOWN_OUTCOME,
  outcomeUnknown: UNKNOWN_OUTCOME,
  notLeader: -1001,
  fenced: -1016,
  diskFull: -1001,
};

const byCode = new Map<string, BinanceMapping>([
  [serviceErrors.foreignOrigin.code, -1002],
  [serviceErrors.unauthenticated.code, -2015],
  [serviceErrors.keysUnavailable.code, -1001],
  [errors.malformedApiKey.code, [-2014, 'API-key format invalid.']],
  [errors.invalidApiKey.code, REJECTED_KEY],
  [errors.readOnlyApiKey.code, REJECTED_KEY],
  [errors.incompleteSignature.code, -1102],
  [errors.invalidSignature.code, [-1022, 'Signature for this request is not valid.']],
  [errors.invalidRecvWindow.code, -1131],
  [errors.staleTimestamp.code, [-1021, 'Timestamp for this request is outside of the recvWindow.']],
  [errors.futureTimestamp.code, [-1021, "Timestamp for this request was 1000ms ahead of the server's time."]],
  [errors.balancesDisabled.code, -1020],
  [errors.historyUnreachable.code, -1001],
  [serviceErrors.notFound.code, -1020],
]);
for (const [name, mapping] of Object.entries(BINANCE_MAPPINGS))
  byCode.set(rejections[name as CommandRejection].code, mapping);

/** The statuses with which Binance sends these codes. */
const FIXED_STATUSES: ReadonlyMap<number, number> = new Map([
  [-1021, 400],
  [-1022, 400],
  [-2015, 401],
]);

/**
 * Returns the fallback Binance code for an unmapped error: a server error, a malformed request, or any other rejection.
 */
function codeOf(status: number): number {
  if (status >= 500) return -1000;
  return status === 400 ? -1130 : -2010;
}

/** A rejection as Binance sends it: `{"code":-1121,"msg":"Invalid symbol."}`. */
export interface BinanceRejection {
  readonly status: number;
  readonly body: { readonly code: number; readonly msg: string; readonly data?: object };
}

export function binanceRejectionOf(error: BinanceError | CodedError): BinanceRejection {
  if (error instanceof BinanceError) {
    const { status, code, message, data } = error;
    return { status, body: { code, msg: message, ...(data !== undefined && { data }) } };
  }
  const mapping = byCode.get(error.code) ?? codeOf(error.status);
  const [code, text] = typeof mapping === 'number' ? [mapping] : mapping;
  let msg = text ?? error.message;
  // These start with Binance's text, which clients search for, followed by Sluice's explanation.
  if (text?.startsWith('Filter')) msg = `${text}. ${error.message}`;
  if (mapping === UNKNOWN_OUTCOME || mapping === BINANCE_MAPPINGS.noLiquidity) msg = `${text} ${error.message}`;
  // Binance responds with 400 to any rejected order. Only server errors, rate limits, authentication and origin
  // failures, unknown routes and code -1000 keep their own status.
  const hasOwnStatus = error.status >= 500 || error.status === 401 || error.status === 429;
  const status = hasOwnStatus || code === -1000 || code === -1002 || code === -1020 ? error.status : 400;
  return { status: FIXED_STATUSES.get(code) ?? status, body: { code, msg } };
}

export function sendBinanceError(error: BinanceError | CodedError, _request: CommandRequest, reply: ErrorReply): void {
  const { status, body } = binanceRejectionOf(error);
  if (error instanceof CodedError && error.retryAfterSeconds !== undefined) {
    reply.header('retry-after', String(error.retryAfterSeconds));
  }
  reply.code(status).send(body);
}
