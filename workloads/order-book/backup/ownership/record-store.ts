import { CodedError } from '@sluice/kit';
import { errors } from '../../errors.ts';
import type { Target } from '../target.ts';
import { decodeRecord, EMPTY_RECORD, encodeRecord, type OwnershipRecord } from './record.ts';

const NAME = /^ownership-(\d{10})$/;
const GENERATIONS_KEPT = 3;
const MAX_ATTEMPTS = 8;
/** After this many failures of a conditional write in a row, the target is assumed not to implement it. */
const MAX_REJECTIONS = 2;

interface Stored {
  readonly record: OwnershipRecord;
  /** The generations in the target, oldest first. The last one holds `record`. */
  readonly generations: readonly number[];
}

/**
 * Stores the ownership record of one namespace and name. Each change creates the next numbered object on the condition
 * that it does not exist. That is a compare-and-swap on every supported store, also under an immutability policy.
 */
export class RecordStore {
  private readonly target: Target;
  /** `<namespace>/<name>/` */
  readonly directory: string;

  constructor(target: Target, directory: string) {
    this.target = target;
    this.directory = directory;
  }

  /** Resolves to an empty record if there is none. Rejects with SLUICE_BACKUP_DAMAGED if it cannot be parsed. */
  async read(): Promise<OwnershipRecord> {
    return (await this.load()).record;
  }

  /** Resolves when `change`, which must be idempotent, leaves the stored record as it is. */
  async update(change: (record: OwnershipRecord) => OwnershipRecord): Promise<void> {
    let rejections = 0;
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      // Reading again also detects a write that has succeeded under the number of a pruned generation.
      const stored = await this.load();
      const changed = change(stored.record);
      if (encodeRecord(changed) === encodeRecord(stored.record)) return;
      try {
        await this.append(stored, changed, rejections < MAX_REJECTIONS);
        rejections = 0;
      } catch (error) {
        // A standby works only where conditional writes do, so the failure has another cause.
        if (hasStandbys(changed) || ++rejections > MAX_REJECTIONS) throw error;
      }
    }
    throw this.unstable();
  }

  /** Writes the record again, so that a rule that expires old objects does not remove it. */
  async renew(): Promise<void> {
    const stored = await this.load();
    if (stored.generations.length === 0) return;
    await this.append(stored, stored.record, true).catch(async (error: unknown) =>
      hasStandbys(stored.record) ? Promise.reject(error) : this.appendIfCurrent(stored),
    );
  }

  private async appendIfCurrent(stored: Stored): Promise<void> {
    const { generations } = await this.load();
    if (generations.at(-1) === stored.generations.at(-1)) await this.append(stored, stored.record, false);
  }

  private async append({ generations }: Stored, record: OwnershipRecord, isConditional: boolean): Promise<void> {
    const { target } = this;
    const name = this.nameOf((generations.at(-1) ?? 0) + 1);
    const content = Buffer.from(encodeRecord(record));
    if (!isConditional || target.create === undefined) await target.write(name, content);
    else if (!(await target.create(name, content))) return;
    // The credentials of a standby may not allow deletions. The writer then prunes with its next change.
    for (const generation of generations.slice(0, 1 - GENERATIONS_KEPT).slice(-GENERATIONS_KEPT))
      await target.remove(this.nameOf(generation)).catch(() => undefined);
  }

  private async load(): Promise<Stored> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const objects = (await Array.fromAsync(this.target.list(this.directory))).flat();
      const generations = objects.flatMap(({ name }) => NAME.exec(name)?.[1] ?? []).map(Number);
      const newest = generations.at(-1);
      if (newest === undefined) return { record: EMPTY_RECORD, generations };
      const content = await this.target.read(this.nameOf(newest));
      if (content !== undefined) return { record: this.decode(content, newest), generations };
    }
    throw this.unstable();
  }

  private decode(content: Uint8Array, generation: number): OwnershipRecord {
    const record = decodeRecord(Buffer.from(content).toString());
    const location = `The ownership record ${this.nameOf(generation)} in ${this.target.description}`;
    if (record === 'later-version')
      throw new CodedError(
        errors.laterVersion,
        `${location} is from a later version of Sluice. Upgrade this order book.`,
      );
    if (record === 'malformed')
      throw new CodedError(
        errors.backupDamaged,
        `${location} is damaged. Delete that object to use the one before it.`,
      );
    return record;
  }

  private nameOf(generation: number): string {
    return `${this.directory}ownership-${String(generation).padStart(10, '0')}`;
  }

  private unstable(): CodedError {
    const message = `Cannot read the ownership record of ${this.directory} back from ${this.target.description}. Use a store with read-after-write consistency.`;
    return new CodedError(errors.backupUnavailable, message);
  }
}

function hasStandbys({ histories }: OwnershipRecord): boolean {
  return histories.some(({ standbys, successor }) => standbys.length > 0 || successor !== undefined);
}
