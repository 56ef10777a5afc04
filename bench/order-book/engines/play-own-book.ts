import {
  type Playable,
  playColumns,
  readColumns,
} from '../../../test-harness/order-book-verification/oracle/columns.ts';
import { REPORT_WORDS, Reports, ReportType } from '../../../workloads/order-book/matching/reports.ts';
import { inlineMore } from '../../../workloads/order-book/matching/tuning.ts';
import { runPasses } from '../passes.ts';

/**
 * Replays the workload file named on the command line through a Sluice engine and prints the passes. As in the C++
 * engine, reports go into a buffer of 8,192 records that is read and reused. `--default-inlining` keeps V8's default
 * inlining settings.
 */
export function playOwnBook(create: (reports: Reports) => Playable): void {
  const [path = '', option] = process.argv.slice(2);
  if (option !== '--default-inlining') inlineMore();
  const passes = runPasses(readColumns(path), () => {
    let fills = 0;
    const count = (reports: Reports): void => {
      for (let at = 0; at < reports.count * REPORT_WORDS; at += REPORT_WORDS) {
        if (((reports.words[at] as number) & 255) === ReportType.trade) fills++;
      }
      reports.count = 0;
    };
    const reports = new Reports(8_192, count);
    const book = create(reports);
    return (columns, from, to) => {
      fills = 0;
      playColumns(book, columns, from, to);
      count(reports);
      return fills;
    };
  });
  console.log(JSON.stringify(passes));
}
