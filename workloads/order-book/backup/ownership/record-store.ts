import { CodedError } from '@sluice/kit';
import { errors, hasCode } from '../../errors.ts';
import { PAGE_OBJECTS, type Target, unconditional } from '../target.ts';
import { decodeRecord, encodeRecord, isClosed, type OwnershipRecord } from './record.ts';

const NAME = /^ownership-(\d{10})$/;
const GENERATIONS_KEPT = 3;
const MAX_ATTEMPTS = 8;
const MAX_FAILURES = 3;

/** The numbers of the first and the last object of a record. The last one is 0 if there is none. */
interface Generations {
  readonly oldest: number;
  readonly newest: number;
}

/**
 * Stores the ownership record of one namespace and name. Each change creates the next numbered object on the condition
 * that it does not exist. That is a compare-and-swap on every supported store, also under an immutability policy.
 */
export class RecordStore {
  private readonly target: Target;
  /** `<namespace>/<name>/` */
  readonly directory: string;
  private known: Generations = { oldest: 1, newest: 0 };

  constructor(target: Target, directory: string) {
    this.target = target;
    this.directory = directory;
  }

  /** Resolves to an empty record if there is none. */
  async read(): Promise<OwnershipRecord> {
    return (await this.load()).record;
  }

  /** Resolves to the stored record once `change`, which must be idempotent, leaves it as it is. */
  async update(change: (record: OwnershipRecord) => OwnershipRecord): Promise<OwnershipRecord> {
    for (let attempt = 0, failures = 0; attempt < MAX_ATTEMPTS; attempt++) {
      // Reading again also detects a write that has succeeded under the number of a pruned generation.
      const stored = await this.load();
      const changed = change(stored.record);
      if (encodeRecord(changed) === encodeRecord(stored.record)) return stored.record;
      await this.append(stored, changed).catch((error) => ++failures < MAX_FAILURES || Promise.reject(error));
    }
    throw this.unstable();
  }

  /** Writes the record again, so that a rule that expires old objects does not remove it. */
  async rewrite(): Promise<void> {
    const stored = await this.load();
    if (stored.newest > 0) await this.append(stored, stored.record);
  }

  /**
   * Rejects unless the credentials allow writing and the target refuses to create an object twice. Some S3-compatible
   * stores ignore the condition. Such a store gets the content that it already has.
   */
  async verifyTarget(): Promise<void> {
    const isRefused = async (): Promise<boolean> => {
      const { record, newest } = await this.load();
      return (await this.target.create?.(this.nameOf(newest || 1), Buffer.from(encodeRecord(record)))) === false;
    };
    if (!(await isRefused()) && !(await isRefused())) throw unconditional(this.target);
  }

  private async append({ oldest, newest }: Generations, record: OwnershipRecord): Promise<void> {
    const { target } = this;
    const name = this.nameOf(newest + 1);
    const content = Buffer.from(encodeRecord(record));
    const isCreated = await target.create?.(name, content).catch((error: unknown) => {
      // Only a store that says that it lacks the condition is written without it. No standby can use such a store.
      if (!hasCode(error, errors.backupUnconditional)) throw error;
    });
    if (isCreated === false) return;
    if (isCreated === undefined) await target.write(name, content);
    const last = Math.min(oldest + GENERATIONS_KEPT - 1, newest + 1 - GENERATIONS_KEPT);
    try {
      for (let generation = oldest; generation <= last; generation++) {
        await target.remove(this.nameOf(generation));
        this.known = { ...this.known, oldest: generation + 1 };
      }
    } catch {
      // The credentials or an immutability policy may not allow deletions. A later change tries again.
    }
  }

  private async load(): Promise<Generations & { readonly record: OwnershipRecord }> {
    for (let attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
      const generations = await this.findGenerations(attempt === 0);
      this.known = generations;
      const record = generations.newest === 0 ? { histories: [] } : await this.readGeneration(generations.newest);
      if (typeof record === 'object') return { ...generations, record };
      if (record === undefined) continue;
      // The damaged change may have closed any open history, so only the closed ones are still known.
      await requireStore(this.target, this.directory);
      const previous = await this.readGeneration(generations.newest - 1);
      const histories = typeof previous === 'object' ? previous.histories.filter(isClosed) : [];
      return { ...generations, record: { histories } };
    }
    throw this.unstable();
  }

  /**
   * Where nothing can be deleted, a listing would grow with every renewal. Generations are deleted oldest first, so one
   * that exists and has no next one is the newest.
   */
  private async findGenerations(mayProbe: boolean): Promise<Generations> {
    let { oldest, newest } = this.known;
    if (mayProbe && newest - oldest >= PAGE_OBJECTS) {
      while ((await this.target.read(this.nameOf(newest + 1))) !== undefined) newest++;
      return { oldest, newest };
    }
    const objects = (await Array.fromAsync(this.target.list(this.directory))).flat();
    const numbers = objects.flatMap(({ name }) => NAME.exec(name)?.[1] ?? []).map(Number);
    return { oldest: numbers[0] ?? 1, newest: numbers.at(-1) ?? 0 };
  }

  private async readGeneration(generation: number): Promise<OwnershipRecord | 'malformed' | undefined> {
    const content = await this.target.read(this.nameOf(generation));
    const record = content && decodeRecord(Buffer.from(content).toString());
    if (record !== 'later-version') return record;
    const message = `The ownership record ${this.nameOf(generation)} in ${this.target.description} is from a later version of Sluice. Upgrade this order book.`;
    throw new CodedError(errors.laterVersion, message);
  }

  private nameOf(generation: number): string {
    return `${this.directory}ownership-${String(generation).padStart(10, '0')}`;
  }

  private unstable(): CodedError {
    const message = `Cannot read the ownership record of ${this.directory} back from ${this.target.description}. Use a store with read-after-write consistency.`;
    return new CodedError(errors.backupUnavailable, message);
  }
}

/** Rejects if the target returns content for any name, before such a page is taken for an object. */
export async function requireStore(target: Target, directory: string): Promise<void> {
  if ((await target.read(`${directory}never-written`)) === undefined) return;
  const message = `${target.description} returns content for an object that does not exist. Check that the endpoint is the API of the store, and not its web console or a proxy's error page.`;
  throw new CodedError(errors.backupUnavailable, message);
}
