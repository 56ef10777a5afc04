import { isSuccessor, parseJson, type Successor } from '@sluice/contract';
import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Target } from '../target.ts';

const FENCE_NAME = 'fenced';
const PROBE_NAME = 'fence-probe';
const SUCCESSOR_NAME = 'successor';

export interface FenceState {
  readonly isPresent: boolean;
  readonly hasStandby: boolean;
  readonly successor: Successor | undefined;
}

/**
 * The object with which a promoted standby closes a backup history. Its existence is the fence, so it takes effect
 * whatever encryption keys the former primary has. Its content is the recovery ID of that standby.
 */
export class Fence {
  /** Whether the last successful read found the fence. Undefined before the first. */
  isPresent: boolean | undefined;
  private readonly target: Target;
  private readonly folder: string;

  constructor(target: Target, folder: string) {
    this.target = target;
    this.folder = folder;
  }

  /** Resolves to whether `owner` holds the fence. Rejects with SLUICE_BACKUP_FENCED if any other standby does. */
  async check(owner?: string): Promise<boolean> {
    const content = await this.target.read(this.folder + FENCE_NAME);
    this.isPresent = content !== undefined;
    if (content === undefined) return false;
    if (Buffer.from(content).toString() === owner) return true;
    const message = `${owner === undefined ? 'A' : 'Another'} standby was promoted and wrote the fence ${this.folder}${FENCE_NAME} in ${this.target.description}. Use the promoted order book, and recreate this one as its standby.`;
    throw new CodedError(errors.backupFenced, message);
  }

  async inspect(): Promise<FenceState> {
    const read = (name: string): Promise<Uint8Array | undefined> => this.target.read(this.folder + name);
    const isPresent = (await read(FENCE_NAME)) !== undefined;
    this.isPresent = isPresent;
    if (!isPresent) return { isPresent, hasStandby: (await read(PROBE_NAME)) !== undefined, successor: undefined };
    const successor = parseJson(Buffer.from((await read(SUCCESSOR_NAME)) ?? []).toString());
    return { isPresent, hasStandby: true, successor: isSuccessor(successor) ? successor : undefined };
  }

  /** Tells the former primary which order book to follow. Only the holder of the fence may call it. */
  nameSuccessor(successor: Successor): Promise<void> {
    return this.target.write(this.folder + SUCCESSOR_NAME, Buffer.from(JSON.stringify(successor)));
  }

  /** Writes the fence for `owner`, which may already hold it. Rejects with SLUICE_BACKUP_FENCED if another was first. */
  async acquire(owner: string): Promise<void> {
    await this.verifyTarget();
    await this.target.create?.(this.folder + FENCE_NAME, Buffer.from(owner));
    // Read the fence back, because a retried request can be refused by its own first attempt.
    if (await this.check(owner)) return;
    const message = `Cannot read the fence back from ${this.target.description}. Use a store with read-after-write consistency.`;
    throw new CodedError(errors.backupUnavailable, message);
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
}
