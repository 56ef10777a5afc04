import type { ByteReader, ByteWriter } from '../../exchange/bytes.ts';
import { type Asset, amountText } from '../../exchange/ledger/asset.ts';
import type { SettledFill } from '../../exchange/ledger/order-funds.ts';
import type { EventFill, TransferEvent } from './account-event.ts';

// The parts of a chunk's records that version 2 of the ledger added.

export interface TransferRecord {
  readonly timeMs: number;
  /** Empty for an opening balance. */
  readonly id: string;
  readonly asset: Asset;
  readonly amount: bigint;
  readonly balance: bigint;
}

export function writeTransfer(writer: ByteWriter, { timeMs, id, asset, amount, balance }: TransferRecord): void {
  writer.u53(timeMs);
  writer.text(id);
  writeAsset(writer, asset);
  writer.wide(amount);
  writer.wide(balance);
}

export function readTransfer(reader: ByteReader): Pick<TransferEvent, 'time' | 'id' | 'asset' | 'amount' | 'balance'> {
  const time = new Date(reader.u53()).toISOString();
  const id = reader.text();
  const { name, readAmount } = readAsset(reader);
  return { time, ...(id !== '' && { id }), asset: name, amount: readAmount(), balance: readAmount() };
}

export function writeSettlement(
  writer: ByteWriter,
  fill: SettledFill,
  paid: Asset,
  received: Asset,
  feeAccount: string,
): void {
  writeAsset(writer, paid);
  writeAsset(writer, received);
  writer.wide(fill.fee);
  writer.wide(fill.paidBalance);
  writer.wide(fill.receivedBalance);
  writer.text(fill.fee === 0n ? '' : feeAccount);
  if (fill.fee !== 0n) writer.wide(fill.feeAccountBalance);
}

export function readSettlement(reader: ByteReader): Pick<EventFill, 'fee' | 'feeAsset' | 'settlement'> {
  const paid = readAsset(reader);
  const received = readAsset(reader);
  const fee = received.readAmount();
  const own = { paidAsset: paid.name, paidBalance: paid.readAmount(), receivedBalance: received.readAmount() };
  const feeAccount = reader.text();
  const settlement = feeAccount === '' ? own : { ...own, feeAccount, feeAccountBalance: received.readAmount() };
  return { fee, feeAsset: received.name, settlement };
}

function writeAsset(writer: ByteWriter, { name, decimals }: Asset): void {
  writer.text(name);
  writer.u8(decimals);
}

function readAsset(reader: ByteReader): { name: string; readAmount: () => string } {
  const name = reader.text();
  const decimals = reader.u8();
  return { name, readAmount: () => amountText(reader.wide(), decimals) };
}
