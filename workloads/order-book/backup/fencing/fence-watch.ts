import { backupReport, type FenceCheck, isHistoryFolder, MAX_LINEAGE } from '@sluice/contract';
import type { Clock } from '@sluice/runtime/clock';
import type { Archive } from '../archive.ts';

/** What the members need checked. */
export interface FenceQuestions {
  /** The directories of the histories that the members' volumes belong to, oldest first. */
  readonly lineage?: readonly string[];
  readonly checkRequests?: readonly string[];
}

/** The interval of the checks that no member waits for. The archiver reads the current history's fence more often. */
const CHECK_MS = 15_000;

/**
 * Checks the fences of the current history and of the earlier ones that the members' data belongs to. An OrderBook gets
 * a new history with each new UID, while its standby keeps following the earlier one.
 */
export class FenceWatch {
  private readonly archive: Archive;
  private readonly clock: Clock;
  private result: { readonly check: FenceCheck; readonly fenced: string | undefined } | undefined;
  private last = { question: '', atMs: 0 };

  constructor(archive: Archive, clock: Clock) {
    this.archive = archive;
    this.clock = clock;
  }

  /** The annotations of the backup Lease. Until this process has checked a fence, the previous report stays. */
  annotations(): Record<string, string> {
    const { fence, description } = this.archive;
    const { check, fenced } = this.result ?? {};
    const isPresent = fenced !== undefined || fence.isPresent;
    if (isPresent === undefined || (!isPresent && check === undefined)) return {};
    return backupReport.write({ isFenced: isPresent, fenceLocation: fenced ?? description, fenceCheck: check });
  }

  /** The caller must have read the questions before the call. */
  async check({ lineage = [], checkRequests: requests = [] }: FenceQuestions): Promise<void> {
    const { archive, clock } = this;
    const earlier = [...new Set(lineage)].filter((folder) => isHistoryFolder(folder) && folder !== archive.path);
    const archives = [...earlier.slice(1 - MAX_LINEAGE).map((folder) => archive.other(folder)), archive];
    const question = JSON.stringify([earlier, requests]);
    if (question === this.last.question && clock.monotonic() - this.last.atMs < CHECK_MS) return;
    const states = await Promise.all(archives.map(({ fence }) => fence.inspect()));
    const fenced = archives.filter((_, index) => states[index]?.isPresent);
    const successor = states.at(-1)?.successor;
    const check: FenceCheck = {
      folders: archives.map(({ path }) => path),
      unfenced: archives.filter((one) => !fenced.includes(one)).map(({ description }) => description),
      hasStandby: states.some(({ hasStandby }) => hasStandby),
      requests,
      ...(successor !== undefined && { successor }),
    };
    this.result = { check, fenced: fenced.find((one) => one !== archive)?.description };
    this.last = { question, atMs: clock.monotonic() };
  }
}
