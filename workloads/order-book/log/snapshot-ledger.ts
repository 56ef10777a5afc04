import type { ByteReader, ByteWriter } from '../exchange/bytes.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { Asset, Settlement } from '../exchange/ledger/asset.ts';
import { readRates, readTransfer, writeRates, writeTransfer } from '../exchange/ledger/commands.ts';
import { readMinimums, writeMinimums } from '../exchange/ledger/minimums.ts';
import { ENTRY_BYTES } from '../exchange/ledger/transfer-ids.ts';
import { type Market, TRADES_KEPT } from '../exchange/market.ts';
import { receivedAsset, type Trade } from '../exchange/trade.ts';
import type { CopyArray } from '../matching/copy-array.ts';
import { captureBalances } from './capture-balances.ts';
import { encodeNow, readList, writeList, writeLongList } from './snapshot-lists.ts';
import type { Steps } from './steps.ts';

// The ledger in a snapshot. Format 7 stores each amount as 64 bits of the asset's smallest unit. Format 8 stores it at
// the precision of settlement, and adds the minimums, the unpaid fees and the transfer IDs.

/** A generous estimate of the encoded size, so that the buffer need not be copied. Unused pages cost no memory. */
export function ledgerBytes({ ledger, markets }: Exchange): number {
  if (!ledger.isOn) return 0;
  const { balances, funded, transfers } = ledger;
  const items = balances.keys.length + funded.size + transfers.recent.size + markets.size * TRADES_KEPT;
  return items * 128 + (transfers.ids?.size ?? 0) * (ENTRY_BYTES + 1);
}

/** Captures the ledger now, and returns the steps that write it. */
export function captureLedger(exchange: Exchange, copy: CopyArray): (writer: ByteWriter) => Steps {
  const { ledger, markets, orders } = exchange;
  const { isUpgraded } = ledger;
  const assets = encodeNow((writer) => {
    writer.text(orders.accounts.name(ledger.feeAccount));
    writeList(writer, ledger.assets.values(), ({ name, decimals }) => {
      writer.text(name);
      writer.u8(decimals);
    });
  });
  const settled = Array.from(markets.values(), (market) => ({
    settlement: market.settlement,
    minimums: market.minimums,
    trades: market.tradesImage(copy),
  }));
  const fees = encodeNow((writer) =>
    writeList(writer, ledger.fees.entries(), ([account, market, rates]) => {
      writer.text(account);
      writer.u16(market);
      writeRates(writer, rates);
    }),
  );
  const { balances, sortAccounts } = captureBalances(exchange);
  const transfers = [...ledger.transfers.recent.values()];
  const writeIds = ledger.transfers.ids?.capture();
  return function* (writer) {
    const writeAmount = (amount: bigint, asset: Asset): void =>
      isUpgraded ? writer.wide(amount) : writer.u64(amount / asset.unit);
    writer.bytes(assets);
    for (const { settlement, minimums, trades } of settled) {
      writer.text(settlement?.base.name ?? '');
      writer.text(settlement?.quote.name ?? '');
      if (isUpgraded) writeMinimums(writer, minimums);
      const paid = trades().filter(({ makerFee }) => makerFee !== undefined);
      yield* writeLongList(writer, paid, (trade) => {
        writer.u53(trade.sequence);
        writeAmount(trade.makerFee ?? 0n, receivedAsset(settlement as Settlement, trade, 'maker'));
        writeAmount(trade.takerFee ?? 0n, receivedAsset(settlement as Settlement, trade, 'taker'));
      });
    }
    writer.bytes(fees);
    yield* writeLongList(writer, yield* sortAccounts(), ({ name, rows }) => {
      writer.text(name);
      writeList(writer, rows, ({ row, asset }) => {
        writer.u16(asset.number);
        writeAmount(balances.total[row] as bigint, asset);
        if (isUpgraded) writer.wide(balances.unpaidFees[row] as bigint);
      });
    });
    yield* writeLongList(writer, transfers, (transfer) => writeTransfer(writer, transfer, isUpgraded));
    if (writeIds !== undefined) yield* writeIds(writer);
  };
}

export function readLedger(reader: ByteReader, { ledger, markets }: Exchange, isUpgraded: boolean): void {
  const { balances, transfers } = ledger;
  const readAmount = (asset: Asset): bigint => (isUpgraded ? reader.wide() : reader.u64() * asset.unit);
  if (isUpgraded) transfers.upgrade();
  ledger.feeAccount = ledger.fund(reader.text());
  readList(reader, () => ledger.addAsset(reader.text(), reader.u8()));
  for (const market of markets.values()) {
    const base = reader.text();
    const quote = reader.text();
    if (base !== '') ledger.settleIn(market, base, quote);
    if (isUpgraded) market.minimums = readMinimums(reader);
    readPaidFees(reader, market, readAmount);
  }
  readList(reader, () => ledger.fees.set(reader.text(), reader.u16(), readRates(reader)));
  const assets = [...ledger.assets.values()];
  readList(reader, () => {
    const account = ledger.fund(reader.text());
    readList(reader, () => {
      const asset = assets[reader.u16()] as Asset;
      asset.total += ledger.credit(account, asset, readAmount(asset));
      if (isUpgraded) balances.unpaidFees[balances.find(account, asset.number)] = reader.wide();
    });
  });
  readList(reader, () => {
    const transfer = readTransfer(reader, isUpgraded);
    transfers.recent.set(transfer.id, transfer);
  });
  transfers.ids?.read(reader);
}

function readPaidFees(reader: ByteReader, market: Market, readAmount: (asset: Asset) => bigint): void {
  const settlement = market.settlement as Settlement;
  const newestFirst = market.latestTrades(TRADES_KEPT);
  readList(reader, () => {
    const trade = newestFirst[market.tradeSequence - reader.u53()] as Trade;
    const makerFee = readAmount(receivedAsset(settlement, trade, 'maker'));
    const takerFee = readAmount(receivedAsset(settlement, trade, 'taker'));
    market.setFees(trade.sequence, makerFee, takerFee);
  });
}
