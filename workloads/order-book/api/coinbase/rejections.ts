import type { CodedError } from '@sluice/kit';
import * as Type from 'typebox';
import { type CommandRejection, rejections } from '../../rejections.ts';
import type { CommandRequest, ErrorReply } from '../commands.ts';

/** The schema of the error body that `sendCoinbaseError` sends. */
export const coinbaseRejection = Type.Object({
  message: Type.String({
    description:
      'A human-readable error message. Messages that Coinbase clients match on use the wording of Coinbase Exchange.',
  }),
  code: Type.String({ description: 'A stable, machine-readable error code that starts with SLUICE_.' }),
});

/** The `message` texts that Coinbase clients match on. All other errors keep Sluice's own message. */
const MESSAGES: Readonly<Partial<Record<CommandRejection, string>>> = {
  unknownSymbol: 'Product not found',
  orderNotFound: 'order not found',
  orderClosed: 'Order already done',
  invalidOrderId: 'Invalid order id',
  rateLimited: 'Private rate limit exceeded',
};
const byCode = new Map(
  Object.entries(MESSAGES).map(([name, text]) => [rejections[name as CommandRejection].code, text]),
);

/**
 * Sends `error` in Coinbase Exchange's format, plus the Sluice error code: `{"message":"order not
 * found","code":"SLUICE_ORDER_NOT_FOUND"}`.
 */
export function sendCoinbaseError(error: CodedError, _request: CommandRequest, reply: ErrorReply): void {
  if (error.retryAfterSeconds !== undefined) reply.header('retry-after', String(error.retryAfterSeconds));
  // Coinbase returns 400 for every rejected order, and clients inspect the message only for some status codes.
  const isRejection = error.code === rejections.accountBlocked.code || error.status === 409 || error.status === 422;
  reply
    .code(isRejection ? 400 : error.status)
    .send({ message: byCode.get(error.code) ?? error.message, code: error.code });
}
