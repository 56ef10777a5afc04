import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { root } from '../test-harness/docs/blocks.ts';
import { portForward, useCluster, withNamespace } from './fixtures/cluster.ts';
import { readCommands, startTutorialShell } from './fixtures/tutorial.ts';

const TUTORIAL = 'docs/trade-history/tutorial.md';
const page = readFileSync(join(root, TUTORIAL), 'utf8');
const commands = readCommands(TUTORIAL);
const commandsOf = (heading: string): string => commands.get(heading) ?? '';

test('the commands of the tutorial make a trade and find it in the history', async () => {
  const cluster = await useCluster();
  await withNamespace(cluster, async (namespace) => {
    const shell = await startTutorialShell(cluster, namespace);
    await shell(commandsOf('Create the Secrets'));
    await shell(commandsOf('Deploy the exchange'));
    await shell(commandsOf('Wait until it is ready'));

    const forwards = new Map<string, string>();
    for (const [, service = '', port] of commandsOf('Forward the ports').matchAll(/(svc\S+) (\d+):8080/g)) {
      const { url, stop } = await portForward(namespace, service, 8080);
      onTestFinished(stop);
      forwards.set(`localhost:${port}`, url);
    }
    const request = (heading: string) =>
      shell(commandsOf(heading).replaceAll(/localhost:\d+/g, (one) => forwards.get(one) ?? ''));
    expect(await request('Trade')).toContain('"status":"filled"');
    const [, position] = /```json\n(.*)/.exec(page) ?? [];
    await expect.poll(() => request('Read the history'), { interval: 1_000, timeout: 180_000 }).toContain(position);
    expect(await request('Read the history')).toMatch(/"close":"100.00".*"clientOrderId":"ORD-\d{6}"/);
    const metrics = await portForward(
      namespace,
      (await shell('kubectl get pod -l app.kubernetes.io/instance=history-ingest -o name')).trim(),
      9090,
    );
    onTestFinished(metrics.stop);
    await expect
      .poll(async () => (await fetch(`${metrics.url}/metrics`)).text(), { interval: 1_000, timeout: 180_000 })
      .toMatch(/success_timestamp_seconds\{task="events"\} [1-9]/);
    const exported = await (await fetch(`${metrics.url}/metrics`)).text();
    for (const name of ['lag_seconds', 'gaps', 'restores']) expect(exported).toContain(`\nsluice_history_${name} `);
  });
});
