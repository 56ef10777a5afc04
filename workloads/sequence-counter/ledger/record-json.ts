import { paddedValue } from '@sluice/contract';
import { type LedgerRecord, parseMark } from '../core/record.ts';
import { parseValue } from '../core/value.ts';

/**
 * A ledger record as a JSON document. 64-bit values are strings, because JSON numbers cannot represent them exactly.
 */
interface Document extends Omit<LedgerRecord, 'epoch' | 'marks'> {
  readonly epoch: string;
  readonly marks: Readonly<Record<string, { readonly high: string; readonly rest?: string }>>;
}

export function recordText({ epoch, marks, ...others }: LedgerRecord): string {
  const document: Document = {
    ...others,
    epoch: paddedValue(epoch),
    marks: Object.fromEntries(
      [...marks].map(([name, { high, rest }]) => [
        name,
        { high: paddedValue(high), ...(rest !== undefined && { rest: paddedValue(rest) }) },
      ]),
    ),
  };
  return JSON.stringify(document);
}

/** Parses a record. Throws on invalid input, because guessing could issue duplicate numbers. */
export function recordFrom(text: string): LedgerRecord {
  const { epoch, marks, ...rest } = JSON.parse(text) as Document;
  const known = Object.entries(marks).map(([name, mark]) => [name, parseMark(mark.high, mark.rest)] as const);
  if (known.length === 0) throw new RangeError('The stored ledger record has no high-water marks.');
  return { ...rest, epoch: parseValue(epoch), marks: new Map(known) };
}
