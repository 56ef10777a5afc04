import { expect, it } from 'vitest';
import { type Playable, playColumns } from '../../../test-harness/order-book-verification/oracle/columns.ts';
import { ReportText } from '../../../test-harness/order-book-verification/oracle/report-text.ts';
import { ownWorkload } from '../../../test-harness/order-book-verification/oracle/testing/own-workload.ts';
import { Book } from '../../../workloads/order-book/matching/book.ts';
import { Reports } from '../../../workloads/order-book/matching/reports.ts';
import { PlainBook } from './plain-book.ts';

it('the stripped engine produces the same reports as the full engine', () => {
  const columns = ownWorkload(3, 100_000);
  const digest = (create: (reports: Reports) => Playable): string => {
    const text = new ReportText(undefined);
    const reports = new Reports(1 << 12, (full) => {
      text.add(full);
      full.count = 0;
    });
    playColumns(create(reports), columns, 0, columns.count);
    text.add(reports);
    return text.digest();
  };
  expect(digest((reports) => new PlainBook(reports))).toBe(digest((reports) => new Book(reports)));
});
