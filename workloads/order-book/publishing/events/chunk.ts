import { decimalText } from '@sluice/contract';
import { orderView, type ViewedOrder } from '../../api/rest/views.ts';
import { ByteReader } from '../../exchange/bytes.ts';
import { readExtraTerms, type SymbolConfig } from '../../exchange/command.ts';
import { DecimalStep, tradedValue } from '../../exchange/decimal.ts';
import { hasQuoteLeft } from '../../exchange/order.ts';
import { STATUSES } from '../../exchange/record.ts';
import { clientIdText } from '../../exchange/storage/client-ids.ts';
import { termsOf } from '../../exchange/terms.ts';
import {
  type AccountEvent,
  type AnyEvent,
  EVENT_TYPES,
  type EventFill,
  type EventOrder,
  isOrderEvent,
  LIQUIDITIES,
  type Position,
  TRANSFER_TYPES,
} from './account-event.ts';
import { readSettlement, readTransfer } from './ledger-records.ts';

/**
 * The account events between two positions, as little-endian records:
 *
 *     u8   index into EVENT_TYPES     u8   flags             u64  command sequence number
 *     u16  index of the account in this chunk, followed by its name on the first use
 *     u16  index of the symbol        u64  order ID          u8   terms byte
 *     u8   status                     u8   reason            u32  price, quantity and filled quantity
 *     u64  creation and update time
 *
 * The client order ID, the extra terms, the quote quantity and the traded value follow if their flags are set. A fill ends with the trade's
 * number and sequence, the other order's ID, the price, the quantity and the liquidity. A record of another type whose
 * order is closed also stands for the `closed` event that follows it.
 *
 * The type of a transfer is FIRST_TRANSFER_TYPE plus its index in TRANSFER_TYPES. After the account, it has its time,
 * ID, asset, amount and balance.
 */
export interface Chunk {
  readonly after: Position;
  readonly through: Position;
  readonly records: Uint8Array;
  /** Set by the recorder if the chunk may have transfers or settlements, which format 1 of the outbox cannot hold. */
  readonly needsFormat2?: boolean;
}

export const RecordFlag = {
  textId: 1,
  numericId: 2,
  extra: 4,
  traded: 8,
  waiting: 16,
  pairStop: 32,
  cancelledWithPair: 64,
  quoteQuantity: 128,
} as const;
/** Added to the liquidity of a fill if a fee follows: u64 amount, u8 decimals and the name of the asset. */
export const WITH_FEE = 128;
/** Added instead if the fee and the `FillSettlement` follow, with amounts of any size. */
export const WITH_SETTLEMENT = 64;
export const FIRST_TRANSFER_TYPE = 16;

export type ChunkDecoder = (chunk: Chunk) => AccountEvent[];
export type EventDecoder = (chunk: Chunk) => AnyEvent[];

type Units = Omit<ViewedOrder['market'], 'isWaiting'>;

/** Like `createEventDecoder`, without the transfers. */
export function createChunkDecoder(symbols: readonly SymbolConfig[], timeline: string): ChunkDecoder {
  const decode = createEventDecoder(symbols, timeline);
  return (chunk) => decode(chunk).filter(isOrderEvent);
}

/** `symbols` must be in the order in which they were added to the book. */
export function createEventDecoder(symbols: readonly SymbolConfig[], timeline: string): EventDecoder {
  const markets = symbols.map((config) => {
    const units = { config, tick: new DecimalStep(config.tickSize), lot: new DecimalStep(config.lotSize) };
    return { waiting: { ...units, isWaiting: () => true }, working: { ...units, isWaiting: () => false } };
  });
  return ({ after, records }) => {
    const reader = new ByteReader(records);
    const events: AnyEvent[] = [];
    const accounts: string[] = [];
    let [sequence, index] = [`${after.sequence + 1}`, after.index];
    while (!reader.done) {
      const code = reader.u8();
      const flags = reader.u8();
      const command = `${reader.u53()}`;
      if (command !== sequence) [sequence, index] = [command, 0];
      const account = accounts[reader.u16()] ?? accounts[accounts.push(reader.text()) - 1] ?? '';
      if (code >= FIRST_TRANSFER_TYPE) {
        const type = TRANSFER_TYPES[code - FIRST_TRANSFER_TYPE] ?? 'opening';
        events.push({ type, sequence, index: index++, timeline, account, ...readTransfer(reader) });
        continue;
      }
      const type = EVENT_TYPES[code] ?? 'closed';
      const market = markets[reader.u16()]?.[(flags & RecordFlag.waiting) === 0 ? 'working' : 'waiting'];
      if (market === undefined) throw new Error(`an event of command ${sequence} refers to an unknown symbol`);
      const order = readOrder(reader, flags, market);
      const time = order.updatedTime;
      events.push(
        type === 'filled'
          ? { type, sequence, index: index++, timeline, time, account, order, fill: readFill(reader, market) }
          : { type, sequence, index: index++, timeline, time, account, order },
      );
      if (type !== 'closed' && order.status !== 'open')
        events.push({ type: 'closed', sequence, index: index++, timeline, time, account, order });
    }
    return events;
  };
}

function readOrder(reader: ByteReader, flags: number, market: ViewedOrder['market']): EventOrder {
  const [id, terms, status = 'open', reason] = [reader.u53(), termsOf(reader.u8()), STATUSES[reader.u8()], reader.u8()];
  if (terms === undefined) throw new Error(`the event of order ${id} has invalid terms`);
  const { side, type, timeInForce, postOnly, selfTrade } = terms;
  const [price, quantity, filled] = [reader.u32(), reader.u32(), reader.u32()];
  const [createdMs, updatedMs] = [reader.u53(), reader.u53()];
  let clientOrderId = (flags & RecordFlag.textId) === 0 ? '' : reader.text();
  if ((flags & RecordFlag.numericId) !== 0) clientOrderId = clientIdText(reader.u32(), reader.u32());
  const extra = (flags & RecordFlag.extra) === 0 ? undefined : { ...readExtraTerms(reader), selfTrade };
  // biome-ignore format: one line per field would hide the rest of the function
  const order = { id, clientOrderId, market, side, type, timeInForce, postOnly, price, quantity, filled, status, reason, createdMs, updatedMs };
  const quoted = (flags & RecordFlag.quoteQuantity) === 0 ? order : { ...order, quoteQuantity: reader.u53() };
  const view = orderView(extra === undefined ? quoted : { ...quoted, extra });
  const traded = (flags & RecordFlag.traded) === 0 ? undefined : reader.u64();
  if (traded !== undefined || filled === 0) view.filledValue = tradedValue(market, traded ?? 0n);
  if (quoted !== order && hasQuoteLeft({ ...quoted, traded })) view.hasQuoteLeft = true;
  if ((flags & RecordFlag.pairStop) !== 0) view.pairId = `${id}`;
  if (id > 1 && extra?.linkedTo === id - 1) view.pairId = `${id - 1}`;
  if ((flags & RecordFlag.cancelledWithPair) !== 0) view.cancelledWithPair = true;
  return view as unknown as EventOrder;
}

function readFill(reader: ByteReader, { tick, lot }: Units): EventFill {
  const trade = {
    tradeNumber: `${reader.u53()}`,
    tradeSequence: `${reader.u53()}`,
    otherOrderId: `${reader.u53()}`,
    price: tick.format(reader.u32()),
    quantity: lot.format(reader.u32()),
  };
  const code = reader.u8();
  const fill = Object.assign(trade, { liquidity: LIQUIDITIES[code % WITH_SETTLEMENT] ?? 'auction' });
  if (code < WITH_SETTLEMENT) return fill;
  if (code < WITH_FEE) return Object.assign(fill, readSettlement(reader));
  return Object.assign(fill, { fee: decimalText(reader.u53(), reader.u8()), feeAsset: reader.text() });
}
