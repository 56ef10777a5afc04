import { afterAll, beforeAll, expect, it } from 'vitest';
import { startNats } from '../../../test-harness/servers/nats.ts';
import { logProgram } from '../../../test-harness/servers/replicated-log.ts';
import type { BrokerServer } from '../../../test-harness/servers/server.ts';
import { until } from '../log/replicated/testing/until.ts';
import { BookMembers, place } from '../service/testing/book-members.ts';
import { checkDense, readStream } from './testing/consumer.ts';

let nats: BrokerServer | undefined;
let book: BookMembers | undefined;
beforeAll(async () => {
  [nats] = await startNats();
  await logProgram();
}, 300_000);
afterAll(async () => {
  await book?.stop();
  await nats?.stop();
});

it('the current leader publishes, and every trade is published exactly once across leader changes', async () => {
  const url = nats?.url ?? '';
  const subject = 'trades.members';
  const target = { url, subject, credentialsFile: undefined, caFile: undefined };
  const stream = { replicas: 1, maxBytes: 1 << 28, maxTrades: 1_000_000 };
  const three = await BookMembers.start({
    publish: { target: { ...target, ...stream }, maxOutboxBytes: 1 << 20, keepBytes: 1 << 16 },
  });
  book = three;
  let trades = 0;
  const trade = async (count: number): Promise<void> => {
    for (let index = 0; index < count; index++, trades++) {
      await three.insist(`sell-${trades}`, 'sell');
      await three.insist(`buy-${trades}`, 'buy');
    }
  };
  for (let life = 0; life < 4; life++) {
    await trade(25);
    const leader = await three.leader();
    // Alternate between failover after kill -9 and a graceful leadership transfer.
    if (life % 2 === 0) {
      await leader.server.kill();
      await trade(5);
      await leader.server.start();
    } else await three.replaceBook(leader, () => trade(5));
  }
  const published = await until('every trade to be published', async () => {
    const found = await readStream(url, subject);
    return found.length >= trades ? found : undefined;
  });
  checkDense(published, 1, trades);
  expect(published).toHaveLength(trades);
  const leader = await three.leader();
  expect(await place(leader, 'last')).toMatchObject({ status: 201 });
  // A former leader learns of the new one from the next log entry.
  await until('one member alone to say that it publishes', () => {
    const states = three.members.map(({ book: { publication } }) => publication()?.state);
    return states.filter((state) => state === 'ok').length === 1;
  });
}, 120_000);
