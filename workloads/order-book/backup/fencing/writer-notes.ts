import type { Target } from '../target.ts';

const DIRECTORY = 'writer/';
const STOP = /^stopped-(\d+)-[\w-]+$/;
const PROMOTION = 'promoted-';
const CLAIM = 'claimed';
const LOSS = 'lost';
const TIMEOUT = /^timeout-(\d{1,5})$/;

/** The state of a primary, as far as its successor needs to know it. */
export interface Writer {
  /** Set while all members are paused: the ID of the pause, and the last command. */
  readonly stop?: { readonly id: string; readonly sequence: number } | undefined;
  /** Whether a member is about to accept commands, which ends every recorded stop. */
  readonly isResuming?: boolean;
  /** Set if the members stop by themselves this long after their last check of the fence. */
  readonly timeoutSeconds?: number | undefined;
}

/**
 * Empty objects whose names tell the successor of a history whether its primary may still accept commands. The primary
 * writes them before it reads the fence, and the successor reads them after it has written the fence, so at least one
 * of the two sees the other. No object is overwritten, which a target with an immutability policy would refuse.
 */
export class WriterNotes {
  private readonly target: Target;
  private readonly directory: string;

  constructor(target: Target, folder: string) {
    this.target = target;
    this.directory = folder + DIRECTORY;
  }

  /** Makes the notes describe `writer`. */
  async record({ stop, isResuming = false, timeoutSeconds }: Writer): Promise<void> {
    const names = await this.list();
    const stopName = stop && `stopped-${stop.sequence}-${stop.id}`;
    const timeoutName = timeoutSeconds === undefined ? undefined : `timeout-${timeoutSeconds}`;
    const resumptions = names.filter((name) => isResuming && STOP.test(name)).map(resumptionOf);
    for (const name of [...resumptions, stopName, timeoutName]) {
      if (name !== undefined && !names.includes(name))
        await this.target.write(this.directory + name, new Uint8Array(0));
    }
    // A timeout that cannot be deleted only delays a promotion.
    for (const name of names.filter((one) => TIMEOUT.test(one) && one !== timeoutName))
      await this.target.remove(this.directory + name).catch(() => undefined);
  }

  /** Resolves to whether the primary has stopped with command `sequence`, and to its timeout, which is 0 if it has none. */
  async read(sequence: number): Promise<{ readonly hasStopped: boolean; readonly timeoutSeconds: number }> {
    const names = await this.list();
    const isFinal = (name: string): boolean =>
      Number(STOP.exec(name)?.[1]) === sequence && !names.includes(resumptionOf(name));
    const timeouts = names.map((name) => Number(TIMEOUT.exec(name)?.[1] ?? 0));
    return { hasStopped: names.some(isFinal), timeoutSeconds: Math.max(0, ...timeouts) };
  }

  /** Records that the standby `recoveryId` takes over. Unlike the fence, this note stays if the promotion is undone. */
  async recordPromotion(recoveryId: string): Promise<void> {
    await this.add(PROMOTION + recoveryId);
  }

  /** Counts the standbys that have taken over from this history. All but the holder of the fence were undone. */
  async promotions(): Promise<number> {
    return (await this.list()).filter((name) => name.startsWith(PROMOTION)).length;
  }

  /** Records that the writer keeps an ownership record. This note stays if that record is lost. */
  async recordClaim(): Promise<void> {
    await this.add(CLAIM);
    // An immutability policy can refuse this. The next renewal of the record tries again.
    if ((await this.claim()) === 'lost') await this.target.remove(this.directory + LOSS).catch(() => undefined);
  }

  /**
   * Records that the writer was or may have been replaced, although the history has no fence to show it. It never
   * rejects, because the members must stop even if the target accepts no writes. Every check repeats it.
   */
  async recordLoss(): Promise<void> {
    await this.add(LOSS).catch(() => undefined);
  }

  /** Only an order book that was admitted to this history, or its successor, writes a note. */
  async exist(): Promise<boolean> {
    return (await this.list()).length > 0;
  }

  /** Resolves to undefined if no writer that keeps an ownership record has left a note. */
  async claim(): Promise<'claimed' | 'lost' | undefined> {
    const names = await this.list();
    if (names.includes(LOSS)) return 'lost';
    return names.includes(CLAIM) ? 'claimed' : undefined;
  }

  private async add(name: string): Promise<void> {
    if (!(await this.list()).includes(name)) await this.target.write(this.directory + name, new Uint8Array(0));
  }

  private async list(): Promise<string[]> {
    const pages = await Array.fromAsync(this.target.list(this.directory));
    return pages.flat().map(({ name }) => name);
  }
}

function resumptionOf(stop: string): string {
  return stop.replace('stopped', 'resumed');
}
