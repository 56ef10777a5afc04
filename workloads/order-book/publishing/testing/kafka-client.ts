import assert from 'node:assert/strict';
import type { Admin } from '@platformatic/kafka';
import { eventually, systemClock } from '@sluice/runtime/clock';
import { consoleConsumer } from '../../../../hack/test/servers/kafka.ts';
import { KafkaCluster } from '../kafka/cluster.ts';
import { KafkaPartition } from '../kafka/partition.ts';

export async function withPartition<T>(
  url: string,
  topic: string,
  use: (partition: KafkaPartition, cluster: KafkaCluster) => Promise<T>,
): Promise<T> {
  const cluster = await KafkaCluster.create({ url: new URL(url), hosts: [new URL(url).host] }, systemClock);
  try {
    return await use(await KafkaPartition.open(cluster, topic), cluster);
  } finally {
    cluster.close();
  }
}

export async function withAdmin<T>(url: string, use: (admin: Admin) => Promise<T>): Promise<T> {
  // The short tier imports this file, and should not pay for loading the client.
  const { Admin } = await import('@platformatic/kafka');
  const admin = new Admin({ clientId: 'test', bootstrapBrokers: [new URL(url).host] });
  return use(admin).finally(() => admin.close());
}

/** Appends a record outside a transaction. */
export function produce(url: string, topic: string, text: string): Promise<unknown> {
  return withPartition(url, topic, ({ leader }, { api }) =>
    api.produce(leader, -1, 5_000, [{ topic, value: Buffer.from(text) }]),
  );
}

/** A commit is acknowledged shortly before consumers see it. */
async function untilStable(partition: KafkaPartition): Promise<void> {
  const { end } = await partition.offsets();
  await eventually(
    'the open transaction ends',
    { limitMs: 60_000, everyMs: 10 },
    async () => (await partition.offsets()).stable >= end,
  );
}

/** Reads and parses all committed records. */
export function readTopic(url: string, topic: string): Promise<unknown[]> {
  return withPartition(url, topic, async (partition) => {
    await untilStable(partition);
    const messages: unknown[] = [];
    for (let from = (await partition.offsets()).start; ; ) {
      const { records, next, hasMore } = await partition.read(from);
      for (const { text } of records) messages.push(JSON.parse(text));
      if (!hasMore) return messages;
      from = next;
    }
  });
}

/** Like `readTopic`, with Kafka's own console consumer. It marks the end with a record, which stops further publishing. */
export async function* readWithConsoleConsumer<T>(url: string, topic: string): AsyncGenerator<T> {
  await produce(url, topic, 'end');
  for await (const line of consoleConsumer(url, topic)) {
    if (line === 'end') return;
    yield JSON.parse(line) as T;
  }
  assert.fail(`the console consumer did not reach the end of topic ${topic}`);
}
