import type { ByteReader, ByteWriter } from '../bytes.ts';
import type { FeeRates } from './fees.ts';
import { FIRST_MAX_SUPPLY } from './first-version.ts';
import { type Minimums, readMinimums, writeMinimums } from './minimums.ts';

/** A deposit or withdrawal. */
export interface Transfer {
  /** The idempotency key that the administrator chose. */
  readonly id: string;
  readonly timeMs: number;
  readonly type: 'deposit' | 'withdrawal';
  readonly account: string;
  readonly asset: string;
  /** A positive amount, in the asset's smallest unit. */
  readonly amount: bigint;
}

export interface TransferCommand extends Transfer {
  readonly kind: 'transfer';
  /** When the sender created the transfer, which shows whether the ledger can have forgotten its ID. */
  readonly createdMs?: number | undefined;
  /** Whether a rejection uses up the ID. */
  readonly isFinal?: boolean | undefined;
}

/** Whether the command needs the encoding that version 2 of the ledger added. */
export function isWideTransfer({ amount, createdMs, isFinal }: TransferCommand): boolean {
  return amount > FIRST_MAX_SUPPLY || createdMs !== undefined || isFinal === true;
}

export type LedgerCommand =
  /** Sets the account that receives fees. The first one enables balances, and cancels all open orders, which hold no funds. */
  | { readonly kind: 'balances'; readonly timeMs: number; readonly feeAccount: string }
  | { readonly kind: 'asset'; readonly name: string; readonly decimals: number }
  /** Names the assets of a symbol. In a book with balances, a symbol accepts no orders before this command. */
  | { readonly kind: 'settlement'; readonly symbol: string; readonly base: string; readonly quote: string }
  /** Sets or removes fee rates. The account '' stands for the symbol's default, and the symbol '' for all symbols. */
  | { readonly kind: 'fees'; readonly account: string; readonly symbol: string; readonly rates: FeeRates | undefined }
  /** Like `balances`, and switches to version 2 of the ledger. Every member must be able to read it. */
  | { readonly kind: 'upgradeLedger'; readonly timeMs: number; readonly feeAccount: string }
  /** Sets the smallest order of a symbol. It needs version 2. */
  | { readonly kind: 'minimums'; readonly symbol: string; readonly minimums: Minimums }
  | TransferCommand;

/** Writes the fields that follow the command's kind. */
export function writeLedgerCommand(writer: ByteWriter, command: LedgerCommand): void {
  switch (command.kind) {
    case 'balances':
    case 'upgradeLedger':
      writer.u53(command.timeMs);
      writer.text(command.feeAccount);
      return;
    case 'asset':
      writer.text(command.name);
      writer.u8(command.decimals);
      return;
    case 'settlement':
      for (const text of [command.symbol, command.base, command.quote]) writer.text(text);
      return;
    case 'fees':
      writer.text(command.account);
      writer.text(command.symbol);
      writer.u8(command.rates === undefined ? 0 : 1);
      if (command.rates !== undefined) writeRates(writer, command.rates);
      return;
    case 'minimums':
      writer.text(command.symbol);
      writeMinimums(writer, command.minimums);
      return;
    case 'transfer':
      writeTransfer(writer, command, isWideTransfer(command));
      if (!isWideTransfer(command)) return;
      writer.u53(command.createdMs ?? 0);
      writer.u8(command.isFinal ? 1 : 0);
      return;
  }
}

export function readLedgerCommand(reader: ByteReader, kind: LedgerCommand['kind'] | 'wideTransfer'): LedgerCommand {
  switch (kind) {
    case 'balances':
    case 'upgradeLedger':
      return { kind, timeMs: reader.u53(), feeAccount: reader.text() };
    case 'asset':
      return { kind, name: reader.text(), decimals: reader.u8() };
    case 'settlement':
      return { kind, symbol: reader.text(), base: reader.text(), quote: reader.text() };
    case 'fees':
      return {
        kind,
        account: reader.text(),
        symbol: reader.text(),
        rates: reader.u8() ? readRates(reader) : undefined,
      };
    case 'transfer':
      return { kind, ...readTransfer(reader, false) };
    case 'wideTransfer':
      return {
        kind: 'transfer',
        ...readTransfer(reader, true),
        createdMs: reader.u53() || undefined,
        isFinal: reader.u8() === 1,
      };
    case 'minimums':
      return { kind, symbol: reader.text(), minimums: readMinimums(reader) };
  }
}

export function writeRates(writer: ByteWriter, { maker, taker }: FeeRates): void {
  writer.u32(maker);
  writer.u32(taker);
}

export function readRates(reader: ByteReader): FeeRates {
  return { maker: reader.u32(), taker: reader.u32() };
}

export function writeTransfer(
  writer: ByteWriter,
  { id, timeMs, type, account, asset, amount }: Transfer,
  isWide: boolean,
): void {
  for (const text of [id, account, asset]) writer.text(text);
  writer.u53(timeMs);
  writer.u8(type === 'deposit' ? 0 : 1);
  if (isWide) writer.wide(amount);
  else writer.u64(amount);
}

export function readTransfer(reader: ByteReader, isWide: boolean): Transfer {
  const texts = { id: reader.text(), account: reader.text(), asset: reader.text() };
  return {
    ...texts,
    timeMs: reader.u53(),
    type: reader.u8() === 0 ? 'deposit' : 'withdrawal',
    amount: isWide ? reader.wide() : reader.u64(),
  };
}
