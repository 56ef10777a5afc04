import { withJetStream, withRedis } from '../../testing/consumer.ts';
import type { EventBatch } from '../account-event.ts';
import type { EventTarget } from './event-rig.ts';

/** Reads all messages of an event stream with the broker's own client. */
export async function readBatches({ url, subject }: EventTarget): Promise<EventBatch[]> {
  if (url.startsWith('redis')) {
    const entries = await withRedis(url, (send) => send(['XRANGE', subject, '-', '+']));
    return (entries as [string, string[]][]).map(([, [, text = '']]) => JSON.parse(text));
  }
  return withJetStream(url, subject, async ({ streams }, name) => {
    const { first_seq, last_seq } = (await streams.info(name)).state;
    const batches: EventBatch[] = [];
    for (let seq = Math.max(1, first_seq); seq <= last_seq; seq++)
      batches.push(JSON.parse((await streams.getMessage(name, { seq }))?.string() ?? ''));
    return batches;
  });
}

export async function deleteStream({ url, subject }: EventTarget): Promise<void> {
  if (url.startsWith('redis')) await withRedis(url, (send) => send(['DEL', subject]));
  else await withJetStream(url, subject, ({ streams }, name) => streams.delete(name));
}
