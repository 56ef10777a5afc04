/**
 * `make node-drill`: checks that no healthy node is reported under load. Then throttles the leader's disk, waits for the
 * report and for leadership to move, and evacuates the node. Prints one JSON line.
 */
import { parseArgs } from 'node:util';
import { OrderBook } from '@sluice/api';
import { eventually, pause, systemClock } from '@sluice/runtime';
import { during } from '../../../cli/screen/screen.ts';
import { throttleDisk } from '../../local/deploy/containers.ts';
import { kubectlSluice } from '../../local/deploy/plugin.ts';
import { countOf } from '../../test/flags.ts';
import { BookEnvironment, setExitCode } from './book-environment.ts';

const WRITE_IOPS = 5;
const REPORT_LIMIT_SECONDS = 60;
const patience = { limitMs: 300_000, everyMs: 500 };

const { values } = parseArgs({ options: { minutes: { type: 'string', default: '15' } } });
const minutes = countOf('minutes', values.minutes, 120);
const book = await BookEnvironment.prepare('sluice-node-drill');
const { client, kubectl, namespace, screen } = book;

async function suspects(): Promise<string[]> {
  const { items } = await client.list(OrderBook, { namespace });
  return items.flatMap(({ status }) => status?.suspectNodes ?? []).map(({ node }) => node);
}

const falselyReported = new Set<string>();
await during(screen, 'healthy nodes', async (step) => {
  // Evidence stays in the status for 10 minutes, so a check every minute misses none.
  for (let minute = 1; minute <= minutes; minute++) {
    step.update(`minute ${minute} of ${minutes}, ${falselyReported.size} reported`);
    await pause(systemClock, 60_000);
    for (const node of await suspects()) falselyReported.add(node);
  }
});

const leader = await book.settled();
const { node = '' } = (await book.members()).find(({ name }) => name === leader) ?? {};
const times = await during(screen, `slow disk on ${node}`, async () => {
  const startMs = systemClock.monotonic();
  const seconds = (): number => Math.ceil((systemClock.monotonic() - startMs) / 1_000);
  await throttleDisk(client, { namespace, name: leader }, 'order-book-log', WRITE_IOPS);
  await eventually(`${node} is reported`, patience, async () => (await suspects()).includes(node));
  const reportedSeconds = seconds();
  await eventually('another member leads', patience, async () => (await book.settled()) !== leader);
  return { reportedSeconds, leaderMovedSeconds: seconds() };
});
screen.line(await kubectlSluice(namespace, 'fleet', 'nodes'));

await during(screen, 'evacuation', async () => {
  await kubectl('cordon', node);
  await kubectlSluice(namespace, 'fleet', 'evacuate', node).finally(() => kubectl('uncordon', node));
  await book.settled();
});
const evacuated = (await book.members()).every((member) => member.node !== node);
for (const other of await suspects()) if (other !== node) falselyReported.add(other);

const totals = await book.end();
console.log(JSON.stringify({ minutes, healthyReported: falselyReported.size, ...times, evacuated, ...totals }));
setExitCode(totals);
if (falselyReported.size > 0 || times.reportedSeconds > REPORT_LIMIT_SECONDS || !evacuated) process.exitCode = 1;
