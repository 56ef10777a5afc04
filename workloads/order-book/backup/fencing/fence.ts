import { posix } from 'node:path';
import { isSuccessor, parseJson, type Successor } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Target } from '../target.ts';
import { WriterNotes } from './writer-notes.ts';

const FENCE_NAME = 'fenced';
const PROBE_NAME = 'fence-probe';
const SUCCESSOR_NAME = 'successor';
/** Nothing ever writes an object with this name. */
const ABSENT_NAME = 'fence-absent';

/** The holder of a fence with which an order book has closed its own history, to continue on a later timeline. */
export const LATER_TIMELINE = 'later-timeline';

/** Whether the holder of a fence is another order book. */
export function isPromotion(holder: string | undefined): boolean {
  return holder !== undefined && holder !== LATER_TIMELINE;
}

export interface FenceState {
  /** The recovery ID of a promoted standby, or `LATER_TIMELINE`. Undefined while the history is open. */
  readonly holder: string | undefined;
  readonly hasStandby: boolean;
  readonly successor: Successor | undefined;
}

/**
 * The object that closes a backup history. It is created at most once, so a history has one successor: a promoted
 * standby, or a later timeline of the same order book. It takes effect whatever encryption keys the reader has.
 */
export class Fence {
  /** Whether the last successful read found the fence of a standby. Undefined before the first. */
  isPresent: boolean | undefined;
  readonly notes: WriterNotes;
  private readonly target: Target;
  private readonly folder: string;

  constructor(target: Target, folder: string) {
    this.target = target;
    this.folder = folder;
    this.notes = new WriterNotes(target, folder);
  }

  async holder(): Promise<string | undefined> {
    const holder = await this.read(FENCE_NAME);
    if (holder !== undefined && (await this.read(ABSENT_NAME)) !== undefined) {
      const message = `${this.target.description} returns content for an object that does not exist. Check that the endpoint is the API of the store, and not its web console or a proxy's error page.`;
      throw new CodedError(errors.backupUnavailable, message);
    }
    this.isPresent = isPromotion(holder);
    return holder;
  }

  /** Rejects with SLUICE_BACKUP_FENCED or SLUICE_BACKUP_SUPERSEDED if the history is closed. */
  async check(): Promise<void> {
    const holder = await this.holder();
    if (holder === undefined) return;
    const fence = `${this.folder}${FENCE_NAME} in ${this.target.description}`;
    if (holder === LATER_TIMELINE)
      throw new CodedError(
        errors.backupSuperseded,
        `A later timeline has closed this history with the fence ${fence}.`,
      );
    const message = `A standby was promoted and wrote the fence ${fence}. Use the promoted order book, and demote this one.`;
    throw new CodedError(errors.backupFenced, message);
  }

  async inspect(): Promise<FenceState> {
    const holder = await this.holder();
    if (this.isPresent !== true)
      return { holder, hasStandby: (await this.read(PROBE_NAME)) !== undefined, successor: undefined };
    return { holder, hasStandby: true, successor: await this.successorOf(holder) };
  }

  /** Tells the former primary which order book to follow. Only the holder of the fence may call it. */
  async nameSuccessor(successor: Successor): Promise<void> {
    // Keep the record of an earlier attempt, because a target with an immutability policy refuses to overwrite it.
    if ((await this.readSuccessor())?.folder === successor.folder) return;
    await this.target.write(this.folder + SUCCESSOR_NAME, Buffer.from(JSON.stringify(successor)));
  }

  /** Writes the fence for a standby unless the history is closed, and resolves to whether that standby holds it. */
  async acquire(recoveryId: string): Promise<boolean> {
    await this.verifyTarget();
    await this.target.create?.(this.folder + FENCE_NAME, Buffer.from(recoveryId));
    return (await this.readBack()) === recoveryId;
  }

  /** Closes the history for a later timeline, unless a standby was promoted first. */
  async supersede(): Promise<void> {
    const name = this.folder + FENCE_NAME;
    const content = Buffer.from(LATER_TIMELINE);
    const overwrite = (): Promise<void> => this.target.write(name, content);
    // Where no conditional write has ever succeeded, no standby can compete.
    await (this.target.create?.(name, content) ?? overwrite()).catch(async (error: unknown) =>
      (await this.inspect()).hasStandby ? Promise.reject(error) : overwrite(),
    );
    await this.readBack();
  }

  /**
   * Rejects unless the credentials allow writing and the target refuses to create an object twice. Some S3-compatible
   * stores ignore the condition, and would let two standbys acquire the fence.
   */
  async verifyTarget(): Promise<void> {
    const isRefused = async (): Promise<boolean> =>
      (await this.target.create?.(this.folder + PROBE_NAME, new Uint8Array(0))) === false;
    if ((await isRefused()) || (await isRefused())) return;
    const message = `${this.target.description} does not support conditional writes (If-None-Match), which a promotion needs. Back up to a store that does.`;
    throw new CodedError(errors.backupUnconditional, message);
  }

  /** The result of a conditional write is not enough, because a retried request can be refused by its own first attempt. */
  private async readBack(): Promise<string> {
    const holder = await this.holder();
    if (holder !== undefined) return holder;
    const message = `Cannot read the fence back from ${this.target.description}. Use a store with read-after-write consistency.`;
    throw new CodedError(errors.backupUnavailable, message);
  }

  /** Ignores the record of a promotion that was undone. A recovery ID is the UID of the standby's history and a digest. */
  private async successorOf(holder = ''): Promise<Successor | undefined> {
    const successor = await this.readSuccessor();
    return holder.replace(/-[^-]*$/, '') === posix.basename(successor?.folder ?? '') ? successor : undefined;
  }

  /** Resolves to the successor that was named last, even if its fence no longer exists. */
  async readSuccessor(): Promise<Successor | undefined> {
    const successor = parseJson(await this.read(SUCCESSOR_NAME));
    return isSuccessor(successor) ? successor : undefined;
  }

  private async read(name: string): Promise<string | undefined> {
    const content = await this.target.read(this.folder + name);
    return content && Buffer.from(content).toString();
  }
}
