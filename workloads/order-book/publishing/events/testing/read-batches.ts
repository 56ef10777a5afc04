import { readMessages, withJetStream, withRedis } from '../../testing/consumer.ts';
import { withAdmin } from '../../testing/kafka-client.ts';
import type { EventBatch } from '../account-event.ts';
import type { EventTarget } from './event-rig.ts';

/** Reads all messages of an event stream with the broker's own client. */
export async function readBatches({ url, subject }: EventTarget): Promise<EventBatch[]> {
  return (await readMessages(url, subject)) as EventBatch[];
}

export async function deleteStream({ url, subject }: EventTarget): Promise<void> {
  if (url.startsWith('redis')) await withRedis(url, (send) => send(['DEL', subject]));
  else if (url.startsWith('kafka')) await withAdmin(url, (admin) => admin.deleteTopics({ topics: [subject] }));
  else await withJetStream(url, subject, ({ streams }, name) => streams.delete(name));
}
