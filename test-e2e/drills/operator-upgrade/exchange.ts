import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { eventually } from '@sluice/runtime';
import { run } from '../../../hack/local/cluster/command.ts';
import { CONTEXT, clusterEnv, hostAddress } from '../../../hack/local/cluster/env.ts';
import { parseSnippets, root } from '../../../hack/test/docs/blocks.ts';
import { startPostgres } from '../../../hack/test/servers/postgres.ts';
import { type ClientPod, startClientPod } from '../../fixtures/client-pod.ts';
import type { TradeLine } from '../../fixtures/clients/signed-trades.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { NAMESPACE } from './workloads.ts';

const TUTORIAL = 'docs/order-book/trading-bot.md';
const SECTIONS = ['Create a token issuer', 'Create the Secrets', 'Deploy the exchange', 'Fund the accounts'];
/** Shorter than the drain deadline, for which the order book's pooled connections must not hold a pod. */
const ROLLOUT_PATIENCE = { limitMs: 240_000, everyMs: 2_000 };

/** Deploys the tutorial's order book with balances, API keys and a trade history, and starts a bot that uses all three. */
export async function startExchange(drill: Drill, historyImage: string): Promise<ClientPod<TradeLine>> {
  const { client, kubectl, images, cleanUp } = drill;
  const postgres = await startPostgres(await hostAddress());
  cleanUp.defer(() => postgres.stop());
  const snippets = parseSnippets(await readFile(join(root, TUTORIAL), 'utf8'));
  const script = [
    `kubectl() { command kubectl "$@" --context ${CONTEXT} -n ${NAMESPACE}; }`,
    ...snippets.filter(({ section }) => SECTIONS.includes(section)).map(({ text }) => text),
    'for account in maker bot; do kubectl sluice book create-key exchange $account --token-file "$admin"; done',
    'rm -r "$work"',
  ]
    .join('\n')
    // The cluster may be unable to pull the public NATS image.
    .replace('sed "', `sed "s|image: nats:.*|image: ${images.nats}|;`);
  const { env } = await clusterEnv();
  const output = await run('bash', ['-eo', 'pipefail', '-c', script], {
    cwd: root,
    env: {
      ...env,
      PATH: `${root}:${env.PATH}`,
      IMAGE: historyImage,
      POSTGRES_URL: `${postgres.url}/postgres?user=sluice`,
    },
  });
  const keys = output.matchAll(/^Key\S* +(\S+)$.*?^Secret\S* +(\S+)$/gms);
  const [SELLER = '', BUYER = ''] = Array.from(keys, ([, id, secret]) => `${id}:${secret}`);
  return startClientPod(client, kubectl, {
    namespace: NAMESPACE,
    name: 'bot',
    image: images['node-app'],
    program: 'test-e2e/fixtures/clients/signed-trades.ts',
    env: { BOOK: 'http://exchange:8080', SELLER, BUYER },
    labels: { 'client.sluice.dev/exchange': 'true' },
    // The other three clients request nearly all of the node's CPU.
    cpu: '10m',
  });
}

/** Follows "Trade history tables" in docs/operations/upgrades.md. */
export async function upgradeHistory({ kubectl, images }: Drill): Promise<void> {
  const image = images['trade-history'];
  for (const name of ['history', 'history-ingest']) {
    const patch = JSON.stringify({ spec: { version: '2.0.0', image } });
    await kubectl('-n', NAMESPACE, 'patch', 'appd', name, '--type=merge', `--patch=${patch}`);
    await eventually(`the old pods of ${name} are gone`, ROLLOUT_PATIENCE, async () => {
      const pods = ['pods', `--selector=app.kubernetes.io/instance=${name}`];
      const running = await kubectl(
        '-n',
        NAMESPACE,
        'get',
        ...pods,
        '-o=jsonpath={.items[*].spec.containers[0].image}',
      );
      return running.split(' ').every((one) => one === image);
    });
  }
}
