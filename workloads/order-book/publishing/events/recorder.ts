import { ByteWriter } from '../../exchange/bytes.ts';
import { writeExtraTerms } from '../../exchange/command.ts';
import type { Exchange } from '../../exchange/exchange.ts';
import type { Asset } from '../../exchange/ledger/asset.ts';
import type { Transfer } from '../../exchange/ledger/commands.ts';
import type { ExchangeListener, OrderChange } from '../../exchange/listener.ts';
import type { Market } from '../../exchange/market.ts';
import {
  ACCOUNT,
  CLIENT_HIGH,
  CLIENT_LOW,
  CREATED,
  FILLED,
  HAS_EXTRA,
  HAS_TEXT,
  OPEN,
  PRICE,
  QUANTITY,
  STATE,
  TERMS_MASK,
  UPDATED,
} from '../../exchange/storage/order-table.ts';
import { MARKET_BIT, SELF_TRADE_SHIFT, SIDE_BIT } from '../../exchange/terms.ts';
import type { Trade } from '../../exchange/trade.ts';
import { captureBalances } from '../../log/capture-balances.ts';
import { runAtOnce, visitInSteps } from '../../log/steps.ts';
import { AUCTION_TRADE } from '../../matching/auction.ts';
import { Reason } from '../../matching/reports.ts';
import { EVENT_TYPES, LIQUIDITIES, type Position, TRANSFER_TYPES, type TransferEvent } from './account-event.ts';
import { type Chunk, FIRST_TRANSFER_TYPE, RecordFlag, WITH_FEE, WITH_SETTLEMENT } from './chunk.ts';
import { type TransferRecord, writeSettlement, writeTransfer } from './ledger-records.ts';

/** A chunk ends when it reaches this size, even within a command. It then holds about 1,000 events. */
const CHUNK_BYTES = 64 << 10;

const [ACCEPTED, AMENDED, TRIGGERED, FILL, CLOSED] = [...EVENT_TYPES.keys()] as [0, 1, 2, 3, 4];
const [MAKER, TAKER, AUCTION] = [...LIQUIDITIES.keys()] as [0, 1, 2];
const TYPES: Readonly<Record<Exclude<OrderChange, 'rested'>, number>> = {
  accepted: ACCEPTED,
  replaced: AMENDED,
  reduced: AMENDED,
  triggered: TRIGGERED,
  traded: FILL,
  cancelled: CLOSED,
  rejected: CLOSED,
};

/**
 * Encodes the account events of an exchange, from its current state on. The events depend only on the commands, so
 * every member and every replay produces the same ones. It holds at most one chunk in memory.
 */
export class EventRecorder implements ExchangeListener {
  private readonly exchange: Exchange;
  private readonly onChunk: (chunk: Chunk) => void;
  private readonly chunkBytes: number;
  private readonly writer: ByteWriter;
  private readonly accounts = new Map<string, number>();
  private after: Position;
  /** The command that is being recorded, and the number of its events so far. */
  private sequence = 0;
  private index = 0;
  private tradeNumber: number;
  private lastTrade: Trade | undefined;

  /** The records that `onChunk` receives are valid only during the call. It must not throw. */
  constructor(exchange: Exchange, onChunk: (chunk: Chunk) => void, chunkBytes = CHUNK_BYTES) {
    this.chunkBytes = chunkBytes;
    this.writer = new ByteWriter(2 * chunkBytes);
    this.exchange = exchange;
    this.onChunk = onChunk;
    this.after = { sequence: exchange.sequence, index: 0 };
    this.tradeNumber = exchange.tradeNumber;
  }

  /** Ends the chunk after the last applied command. Call it only between commands. */
  flush(): void {
    const { sequence } = this.exchange;
    if (sequence > this.after.sequence) this.cut({ sequence, index: 0 });
  }

  trade(_market: Market, trade: Trade): void {
    this.tradeNumber++;
    this.lastTrade = trade;
  }

  orderAt(market: Market, slot: number, change: OrderChange): void {
    if (change === 'rested') return;
    const { writer } = this;
    const { orders } = this.exchange;
    const type = TYPES[change];
    const traded = orders.table.words[slot + FILLED] === 0 ? undefined : orders.table.tradedOf(slot);
    const flags = this.flagsOf(market, slot) | (traded === undefined ? 0 : RecordFlag.traded);
    this.beginRecord(type, flags, orders.accounts.name(orders.table.words[slot + ACCOUNT] as number));
    writer.u16(market.number);
    this.writeOrder(slot, flags);
    if (traded !== undefined) writer.u64(traded);
    if (type === FILL) this.writeFill(market, slot);
    this.index += type !== CLOSED && orders.table.statusOf(slot) !== OPEN ? 2 : 1;
  }

  /** Version 1 of the ledger has no such events, so that members of different releases publish the same stream. */
  transfer({ id, timeMs, type, account, asset: name, amount }: Transfer): void {
    const { ledger } = this.exchange;
    if (!ledger.isUpgraded) return;
    const asset = ledger.assets.get(name) as Asset;
    const { available, held } = ledger.balanceOf(account, asset);
    this.addTransfer(type, account, { timeMs, id, asset, amount: amount * asset.unit, balance: available + held });
  }

  ledgerUpgraded(timeMs: number): void {
    const { onProgress } = this.exchange;
    const { balances, sortAccounts } = captureBalances(this.exchange);
    const steps = visitInSteps(runAtOnce(sortAccounts(), onProgress), ({ name, rows }) => {
      for (const { row, asset } of rows) {
        const balance = balances.total[row] as bigint;
        this.addTransfer('opening', name, { timeMs, id: '', asset, amount: balance, balance });
      }
    });
    runAtOnce(steps, onProgress);
  }

  private addTransfer(type: TransferEvent['type'], account: string, record: TransferRecord): void {
    this.beginRecord(FIRST_TRANSFER_TYPE + TRANSFER_TYPES.indexOf(type), 0, account);
    writeTransfer(this.writer, record);
    this.index++;
  }

  private beginRecord(type: number, flags: number, account: string): void {
    const { writer } = this;
    const { sequence } = this.exchange;
    if (sequence !== this.sequence) this.index = 0;
    this.sequence = sequence;
    if (writer.size >= this.chunkBytes) this.cut({ sequence: sequence - 1, index: this.index });
    writer.u8(type);
    writer.u8(flags);
    writer.u53(sequence);
    this.writeAccount(account);
  }

  private cut(through: Position): void {
    const needsFormat2 = this.exchange.ledger.isUpgraded;
    this.onChunk({ after: this.after, through, records: this.writer.written(), needsFormat2 });
    this.after = through;
    this.writer.rewind();
    this.accounts.clear();
  }

  private flagsOf(market: Market, slot: number): number {
    const { words } = this.exchange.orders.table;
    const state = words[slot + STATE] as number;
    let flags = (state & HAS_TEXT) === 0 ? 0 : RecordFlag.textId;
    if (((words[slot + CLIENT_LOW] as number) | (words[slot + CLIENT_HIGH] as number)) !== 0)
      flags |= RecordFlag.numericId;
    if ((state & MARKET_BIT) !== 0 && this.exchange.orders.quoteQuantities.has(slot)) flags |= RecordFlag.quoteQuantity;
    if ((state & HAS_EXTRA) === 0 && (state & TERMS_MASK) >> SELF_TRADE_SHIFT === 0) return flags;
    return flags | RecordFlag.extra | (market.book.isWaiting(slot) ? RecordFlag.waiting : 0) | this.pairFlagsOf(slot);
  }

  private pairFlagsOf(slot: number): number {
    const { orders, sequence } = this.exchange;
    const { table } = orders;
    const [id, { stopPrice, linkedTo }] = [orders.idOf(slot), orders.extraOf(slot)];
    const isLimit = linkedTo > 0 && linkedTo === id - 1;
    const other = table.find(isLimit ? id - 1 : id + 1);
    if (other === 0 || !(isLimit || (stopPrice > 0 && orders.extraOf(other).linkedTo === id))) {
      // The stop order of a pair is accepted before the limit order exists.
      const isFirstOfPair = this.exchange.isPlacingPair && id === sequence - 1 && table.statusOf(slot) === OPEN;
      return isFirstOfPair ? RecordFlag.pairStop : 0;
    }
    const reason = table.reasonOf(other);
    const isWithPair =
      table.reasonOf(slot) === Reason.byPartner &&
      (reason === Reason.byRequest || reason === Reason.killed) &&
      table.words[other + FILLED] === 0;
    return (isLimit ? 0 : RecordFlag.pairStop) | (isWithPair ? RecordFlag.cancelledWithPair : 0);
  }

  private writeAccount(name: string): void {
    const known = this.accounts.get(name);
    this.writer.u16(known ?? this.accounts.size);
    if (known !== undefined) return;
    this.accounts.set(name, this.accounts.size);
    this.writer.text(name);
  }

  private writeOrder(slot: number, flags: number): void {
    const { writer } = this;
    const { orders } = this.exchange;
    const { table } = orders;
    const { words, doubles } = table;
    writer.u53(table.idOf(slot));
    writer.u8((words[slot + STATE] as number) & TERMS_MASK);
    writer.u8(table.statusOf(slot));
    writer.u8(table.reasonOf(slot));
    writer.u32(words[slot + PRICE] as number);
    writer.u32(words[slot + QUANTITY] as number);
    writer.u32(words[slot + FILLED] as number);
    writer.u53(doubles[(slot + CREATED) >> 1] as number);
    writer.u53(doubles[(slot + UPDATED) >> 1] as number);
    if ((flags & RecordFlag.textId) !== 0) writer.text(orders.clientIds.text(slot));
    if ((flags & RecordFlag.numericId) !== 0) {
      writer.u32(words[slot + CLIENT_LOW] as number);
      writer.u32(words[slot + CLIENT_HIGH] as number);
    }
    if ((flags & RecordFlag.extra) !== 0) writeExtraTerms(writer, orders.extraOf(slot));
    if ((flags & RecordFlag.quoteQuantity) !== 0) writer.u53(orders.quoteQuantities.get(slot) ?? 0);
  }

  /** The exchange reports a trade directly before the changes to its two orders. */
  private writeFill({ settlement }: Market, slot: number): void {
    const { writer } = this;
    const { orders, ledger, funds } = this.exchange;
    const { table } = orders;
    const orderId = table.idOf(slot);
    const { sequence, makerId, takerId, price, quantity, takerSide } = this.lastTrade as Trade;
    writer.u53(this.tradeNumber);
    writer.u53(sequence);
    writer.u53(orderId === makerId ? takerId : makerId);
    writer.u32(price);
    writer.u32(quantity);
    const liquidity = takerSide === AUCTION_TRADE ? AUCTION : orderId === makerId ? MAKER : TAKER;
    if (settlement === undefined) {
      writer.u8(liquidity);
      return;
    }
    const isBuy = ((table.words[slot + STATE] as number) & SIDE_BIT) === 0;
    const received = isBuy ? settlement.base : settlement.quote;
    const fill = orderId === makerId ? funds.maker : funds.taker;
    if (ledger.isUpgraded) {
      const paid = isBuy ? settlement.quote : settlement.base;
      writer.u8(liquidity + WITH_SETTLEMENT);
      writeSettlement(writer, fill, paid, received, orders.accounts.name(ledger.feeAccount));
    } else {
      writer.u8(liquidity + WITH_FEE);
      writer.u64(fill.fee / received.unit);
      writer.u8(received.decimals);
      writer.text(received.name);
    }
  }
}
