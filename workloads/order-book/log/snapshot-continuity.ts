import type { ByteReader, ByteWriter } from '../exchange/bytes.ts';
import type { Exchange } from '../exchange/exchange.ts';
import type { CopyArray } from '../matching/copy-array.ts';
import { encodeNow, readList, writeList } from './snapshot-lists.ts';
import type { Steps } from './steps.ts';

// The section of a snapshot that format 9 added: what keeps an ID, an order or a payout from being repeated.

/** Whether the state has anything that only this section can store. */
export function hasContinuitySection({ isUpgraded, tradeIdFloor, armed, ledger }: Exchange): boolean {
  return isUpgraded || tradeIdFloor > 0 || armed.size > 0 || ledger.undoneWithdrawals.size > 0;
}

/** Captures the section now, and returns the steps that write it. */
export function captureContinuitySection(exchange: Exchange, copy: CopyArray): (writer: ByteWriter) => Steps {
  const { undoneWithdrawals } = exchange.ledger;
  const head = encodeNow((writer) => {
    const writeTexts = (texts: Iterable<string>): void =>
      writeList(writer, [...texts].sort(), (text) => writer.text(text));
    writer.u32(exchange.limits.retryMs ?? 0);
    writer.u53(exchange.tradeIdFloor);
    writer.u53(exchange.tradeNumber);
    writeTexts(exchange.armed);
    writeList(writer, [...undoneWithdrawals.keys()].sort(), (account) => {
      writer.text(account);
      writeTexts(undoneWithdrawals.get(account) ?? []);
    });
  });
  const writeEvictedIds = exchange.orders.evictedIds.capture(copy);
  return function* (writer) {
    writer.bytes(head);
    yield* writeEvictedIds(writer);
  };
}

export function readContinuitySection(reader: ByteReader, exchange: Exchange): void {
  const retryMs = reader.u32();
  if (retryMs > 0) exchange.limits = { ...exchange.limits, retryMs };
  exchange.tradeIdFloor = reader.u53();
  exchange.tradeNumber = reader.u53();
  readList(reader, () => exchange.armed.add(reader.text()));
  readList(reader, () => {
    const ids = new Set<string>();
    exchange.ledger.undoneWithdrawals.set(reader.text(), ids);
    readList(reader, () => ids.add(reader.text()));
  });
  exchange.orders.evictedIds.read(reader);
}
