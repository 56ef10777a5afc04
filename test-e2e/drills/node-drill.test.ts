import { OrderBook } from '@sluice/api';
import { pause, systemClock } from '@sluice/runtime';
import { expect } from 'vitest';
import { during } from '../../cli/screen/screen.ts';
import { throttleDisk } from '../../hack/local/deploy/containers.ts';
import { kubectlSluice } from '../../hack/local/deploy/plugin.ts';
import { waitFor } from '../fixtures/cluster.ts';
import { drill } from '../fixtures/drill.ts';
import { noAnomalies, startLoadedBook } from '../fixtures/loaded-book.ts';
import { countVariable } from '../fixtures/variables.ts';

const minutes = countVariable('MINUTES', 15, 120);
const WRITE_IOPS = 5;
const REPORT_LIMIT_SECONDS = 60;

drill('only the node with a slow disk is reported, and it can be evacuated', ['order-book'], async (context) => {
  const { client, kubectl, namespace, screen } = context;
  const book = await startLoadedBook(context);
  const suspects = async () => {
    const { items } = await client.list(OrderBook, { namespace });
    return items.flatMap(({ status }) => status?.suspectNodes ?? []).map(({ node }) => node);
  };

  // Evidence stays in the status for 10 minutes, so a check every minute misses none.
  const whileHealthy = await context.rounds('healthy nodes', minutes, async (_, step) => {
    step.update('watching for a minute');
    await pause(systemClock, 60_000);
    return suspects();
  });

  const leader = await book.settled();
  const { node = '' } = (await book.members()).find(({ name }) => name === leader) ?? {};
  const times = await during(screen, `slow disk on ${node}`, async () => {
    const startMs = performance.now();
    const seconds = () => Math.ceil((performance.now() - startMs) / 1_000);
    await throttleDisk(client, { namespace, name: leader }, 'order-book-log', WRITE_IOPS);
    await waitFor(`${node} is reported`, async () => (await suspects()).includes(node));
    const reportedSeconds = seconds();
    await waitFor('another member leads', async () => (await book.settled()) !== leader);
    return { reportedSeconds, leaderMovedSeconds: seconds() };
  });
  screen.line(await kubectlSluice(namespace, 'fleet', 'nodes'));

  await during(screen, 'evacuation', async () => {
    await kubectl('cordon', node);
    await kubectlSluice(namespace, 'fleet', 'evacuate', node).finally(() => kubectl('uncordon', node));
    await book.settled();
  });

  const evacuated = (await book.members()).every((member) => member.node !== node);
  const healthy = new Set([...whileHealthy.flat(), ...(await suspects()).filter((other) => other !== node)]);
  const figures = {
    minutes: whileHealthy.length,
    healthyReported: healthy.size,
    ...times,
    evacuated,
    ...(await book.verify()),
  };
  context.report(figures);
  expect(figures).toMatchObject({ healthyReported: 0, evacuated: true, ...noAnomalies });
  expect(times.reportedSeconds).toBeLessThanOrEqual(REPORT_LIMIT_SECONDS);
});
