import { RELEASE } from '@sluice/api';
import { eventually } from '@sluice/runtime';
import { type ClientPod, startClientPod } from '../../fixtures/client-pod.ts';
import type { TradeLine } from '../../fixtures/clients/signed-trades.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { readCommands, startTutorialShell } from '../../fixtures/tutorial.ts';
import { NAMESPACE } from './workloads.ts';

const TUTORIAL = 'docs/order-book/trading-bot.md';
const SECTIONS = ['Create a token issuer', 'Create the Secrets', 'Deploy the exchange', 'Fund the accounts'];
/** Shorter than the drain deadline, for which the order book's pooled connections must not hold a pod. */
const ROLLOUT_PATIENCE = { limitMs: 240_000, everyMs: 2_000 };

/**
 * Deploys an order book with balances, API keys and a trade history, as the tutorial of the release in `tree` does, and
 * starts a bot that uses all three.
 */
export async function startExchange(drill: Drill, tree: string, historyImage: string): Promise<ClientPod<TradeLine>> {
  const { client, kubectl, images } = drill;
  const shell = await startTutorialShell(
    { ...drill, images: { ...images, 'trade-history': historyImage } },
    NAMESPACE,
    tree,
  );
  const commands = readCommands(TUTORIAL, tree);
  const script = [
    ...SECTIONS.map((heading) => commands.get(heading)),
    'for account in maker bot; do kubectl sluice book create-key exchange $account --token-file "$admin"; done',
    'rm -r "$work"',
  ];
  const output = await shell(script.join('\n'));
  const keys = output.matchAll(/^Key\S* +(\S+)$.*?^Secret\S* +(\S+)$/gms);
  const [SELLER = '', BUYER = ''] = Array.from(keys, ([, id, secret]) => `${id}:${secret}`);
  return startClientPod(client, kubectl, {
    namespace: NAMESPACE,
    name: 'bot',
    image: images['node-app'],
    program: 'test-e2e/fixtures/clients/signed-trades.ts',
    env: { BOOK: 'http://exchange:8080', SELLER, BUYER },
    labels: { 'client.sluice.dev/exchange': 'true' },
    cpu: '10m',
  });
}

/** Rolls out this release's trade history: the servers first, and then the process that writes the tables. */
export async function upgradeHistory({ kubectl, images }: Drill): Promise<void> {
  const image = images['trade-history'];
  for (const name of ['history', 'history-ingest']) {
    const patch = JSON.stringify({ spec: { version: RELEASE, image } });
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
