import { X509Certificate } from 'node:crypto';
import { existsSync, mkdirSync, readFileSync, renameSync, writeFileSync } from 'node:fs';
import { statfs } from 'node:fs/promises';
import { join } from 'node:path';
import { keyFiles } from '@sluice/contract';
import { createProcessKey, type PeerKeys, type ProcessKey, pinOf } from '@sluice/kit';

/**
 * This member's TLS key and the public key pins of all members, stored in files that the Raft sidecar also reads. The
 * files are on the member's volume, so its peers recognize it immediately after a restart.
 */
export class MemberKeys implements PeerKeys {
  readonly key: string;
  readonly certificate: string;
  readonly pin: string;
  private readonly folder: string;
  private pins: ReadonlySet<string> = new Set();
  private readers: ReadonlySet<string> = new Set();
  private written = '';

  constructor(folder: string, pod: string) {
    mkdirSync(folder, { recursive: true, mode: 0o700 });
    this.folder = folder;
    const { key, certificate, pin } = this.read() ?? this.create(pod);
    this.key = key;
    this.certificate = certificate;
    this.pin = pin;
    // The API server may be unavailable, so start with the peers that the previous process trusted.
    this.use(this.storedPins());
  }

  isPeer(pin: string): boolean {
    return this.pins.has(pin);
  }

  isReader(pin: string): boolean {
    return this.readers.has(pin);
  }

  /** Resolves to the percentage used of the volume that holds the keys and all other data of the member. */
  async diskUsed(): Promise<number> {
    const { blocks, bavail } = await statfs(this.folder);
    return Math.round(100 - (100 * bavail) / blocks);
  }

  /**
   * Sets the trusted peers to `pins` and this member itself. Clients with a pin in `readers` may follow the replicated
   * log.
   */
  use(pins: readonly string[], readers: readonly string[] = []): void {
    this.pins = new Set([this.pin, ...pins]);
    this.readers = new Set(readers);
    const text = `${[...this.pins].toSorted().join('\n')}\n`;
    if (text === this.written) return;
    this.write(keyFiles.pins, text);
    this.written = text;
  }

  /** Like `use`, but removes no peer. It is for a list that lacks the members whose Leases could not be read. */
  add(pins: readonly string[], readers: readonly string[]): void {
    this.use([...this.pins, ...pins], [...this.readers, ...readers]);
  }

  private storedPins(): string[] {
    const path = join(this.folder, keyFiles.pins);
    return existsSync(path) ? readFileSync(path, 'utf8').split('\n').filter(Boolean) : [];
  }

  private read(): ProcessKey | undefined {
    try {
      const text = (name: string): string => readFileSync(join(this.folder, name), 'utf8');
      const certificate = text(keyFiles.certificate);
      return { key: text(keyFiles.key), certificate, pin: pinOf(new X509Certificate(certificate).publicKey) };
    } catch {
      // The key does not exist yet, or an earlier process exited between writing the two files.
      return undefined;
    }
  }

  private create(pod: string): ProcessKey {
    const created = createProcessKey(pod);
    this.write(keyFiles.key, created.key);
    this.write(keyFiles.certificate, created.certificate);
    return created;
  }

  /** Replaces the file atomically, so that a concurrent reader sees either the old or the new content. */
  private write(name: string, text: string): void {
    const path = join(this.folder, name);
    writeFileSync(`${path}.new`, text, { mode: 0o600 });
    renameSync(`${path}.new`, path);
  }
}
