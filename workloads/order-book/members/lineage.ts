import type { FenceCheck } from '@sluice/contract';
import type { StoredText } from './volume-file.ts';

/** What the Leases show about the order book's fences. */
export interface LineageView {
  /** The UID of the OrderBook. It is undefined while a restored Lease has no owner yet. */
  readonly ownerUid: string | undefined;
  readonly hasBackups: boolean;
  readonly check: FenceCheck | undefined;
  /** Whether another member waits for a check, and whether a running one needs none. */
  readonly isPeerWaiting: boolean;
  readonly isPeerCleared: boolean;
}

const STANDBY_LINE = 'standby';

/**
 * Records on the member's volume which backup histories its data belongs to. A standby may have been promoted while the
 * order book was down, so the member accepts no command until the backup pod has checked their fences. That applies if
 * the data has a standby, or if it now runs under another UID, as after a cluster restore.
 */
export class Lineage {
  private readonly file: StoredText;
  private readonly nonce: string;
  private state: 'undecided' | 'waiting' | 'cleared';
  private hasObserved = false;

  /** `nonce` distinguishes the check that this process requests from earlier ones. */
  constructor(file: StoredText, nonce: string) {
    this.file = file;
    this.nonce = nonce;
    const lines = this.file.text?.split('\n');
    this.state = lines === undefined ? 'cleared' : lines.includes(STANDBY_LINE) ? 'waiting' : 'undecided';
  }

  /** The directories of the histories, oldest first. */
  get folders(): string[] {
    return this.file.text?.split('\n').filter((line) => line !== STANDBY_LINE) ?? [];
  }

  get isCleared(): boolean {
    return this.state === 'cleared';
  }

  /** The request for the backup pod, or '' if there is none. */
  get request(): string {
    return this.isCleared ? '' : this.nonce;
  }

  /** A new pod needs the API server, so a process that starts without it continues the same OrderBook. */
  observeOutage(): void {
    if (this.state === 'undecided') this.state = 'cleared';
  }

  /** The caller must have enforced the fence that the same read of the Leases reported. */
  async observe({ ownerUid, hasBackups, check, isPeerWaiting, isPeerCleared }: LineageView): Promise<void> {
    const { folders } = this;
    if (!this.hasObserved && this.state !== 'waiting') {
      const history = folders.at(-1)?.split('/')[2];
      // An empty volume gets its data from the other members, and so shares their doubt.
      const isInDoubt = history === undefined ? isPeerWaiting : ownerUid === undefined || !history.startsWith(ownerUid);
      this.state = isInDoubt ? 'waiting' : 'cleared';
    }
    this.hasObserved = true;
    const isChecked = check?.requests.includes(this.nonce) === true;
    if (isChecked || isPeerCleared || !hasBackups) this.state = 'cleared';
    // A restored Lease can hold a check from before this volume's latest history.
    const isCurrent = isChecked || check?.folders.includes(folders.at(-1) ?? check.folders[0] ?? '') === true;
    if (check === undefined || !isCurrent || !this.isCleared) return;
    await this.file.set([...check.folders, ...(check.hasStandby ? [STANDBY_LINE] : [])].join('\n'));
  }
}
