import { parseArgs } from 'node:util';
import { startNats } from '../../hack/test/servers/nats.ts';
import { startRedis } from '../../hack/test/servers/redis.ts';
import type { BrokerServer } from '../../hack/test/servers/server.ts';
import { runBundled } from './bundled.ts';
import type { PublishFigures, PublishTask } from './publish-measure.ts';
import { conditionsLine } from './report.ts';

// Measures how fast the publisher sends a backlog of trades to each broker, which is its catch-up rate after an outage.

const { values } = parseArgs({ options: { trades: { type: 'string', default: '300000' } } });
const trades = Number(values.trades);

const conditions = await conditionsLine();
const [nats] = await startNats();
const rows = [
  ...(nats === undefined ? [] : [await measure('NATS JetStream, one server, sync always', nats)]),
  await measure('Redis, AOF every second', await startRedis()),
];
const text = [
  conditions,
  '',
  `The publisher sends a backlog of ${trades} trades to each broker, as it would after an outage. The outbox and the publisher, bundled as in`,
  'the image, share one machine with the broker. Each figure is a single run. NATS syncs before it acknowledges, and Redis syncs every second.',
  '',
  '| Broker | Trades per second | Publisher CPU µs per trade |',
  '|---|--:|--:|',
  ...rows,
].join('\n');
console.log(text);

/** Measures one broker, stops it and returns its table row. */
async function measure(name: string, server: BrokerServer): Promise<string> {
  const task: PublishTask = { url: server.url, trades };
  try {
    const printed = await runBundled('publish-measure.ts', JSON.stringify(task));
    const { tradesPerSecond, cpuMicrosPerTrade } = JSON.parse(printed) as PublishFigures;
    return `| ${name} | ${Math.round(tradesPerSecond)} | ${cpuMicrosPerTrade.toFixed(1)} |`;
  } finally {
    await server.stop();
  }
}
