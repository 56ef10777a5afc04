import type { Frame } from '../../journal/frame.ts';
import type { Replica } from '../replicated-log.ts';

/** A test replica that only stores each batch as a string. */
export class Notebook implements Replica {
  isOpen = false;
  texts: string[] = [];
  isLeading = false;

  apply({ payload }: Frame): void {
    if (Buffer.from(payload).equals(Buffer.from('unreadable'))) throw new Error('the batch is unreadable');
    this.texts.push(Buffer.from(payload).toString());
  }
  applied(): void {
    // Test replicas are not compared while they are being written, so no state hash is computed here.
  }
  snapshot(send: (content: Uint8Array) => Promise<void>): Promise<void> {
    return send(Buffer.from(JSON.stringify(this.texts)));
  }
  restore(content: Buffer): void {
    this.texts = content.length === 0 ? [] : JSON.parse(content.toString());
  }
  lead(): void {
    this.isLeading = true;
  }
  follow(): void {
    this.isLeading = false;
  }
}
