import { expect, test } from 'vitest';
import { CONTEXT } from '../hack/local/cluster/environment.ts';
import { freePorts } from '../test-harness/control-plane/free-ports.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { useCluster, withNamespace } from './fixtures/cluster.ts';
import { readCommands, startTutorialShell } from './fixtures/tutorial.ts';

/** Stands in for freqtrade, which has its own test: places a signed bid, and waits for its fill in the history. */
const BOT = `
signed() {
  query="symbol=BTCEUR&$3&timestamp=$(date +%s)000&recvWindow=60000"
  signature=$(printf %s "$query" | openssl dgst -sha256 -hmac "$FREQTRADE__EXCHANGE__SECRET" -r | cut -c 1-64)
  curl -s -X "$1" "localhost:8080/api/v3/$2?$query&signature=$signature" -H "x-mbx-apikey: $FREQTRADE__EXCHANGE__KEY"
}
signed POST order 'side=BUY&type=LIMIT&timeInForce=GTC&price=50000&quantity=0.02'
for attempt in $(seq 180); do signed GET myTrades limit=10 | grep commission && break; sleep 1; done
curl -s 'localhost:8080/api/v3/klines?symbol=BTCEUR&interval=1m'`;

test('the commands of the tutorial let a client with an API key trade', { tags: LONG_TAG }, async () => {
  const cluster = await useCluster();
  const [port] = await freePorts(1);
  await withNamespace(cluster, async (namespace) => {
    const where = `--context ${CONTEXT} -n ${namespace}`;
    const commands = readCommands('docs/order-book/trading-bot.md').set('Run freqtrade', BOT);
    const script = ["trap 'kill $(jobs -p) || true' EXIT", ...commands.values()]
      .join('\n')
      // A function in the background would not pass the signal on to kubectl.
      .replace(/kubectl port-forward (\S+) 8080/, `env kubectl ${where} port-forward $1 ${port}`)
      .replaceAll('localhost:8080', `localhost:${port}`);
    const shell = await startTutorialShell(cluster, namespace);
    const output = await shell(script);
    expect(output).toMatch(/"price":"50010".*"status":"open".*"price":"49990".*"status":"open"/);
    expect(output).toMatch(/"commission":"0.00002000","commissionAsset":"BTC"/);
    expect(output).toMatch(/\[\[\d+,"50000/);
    expect(output).toMatch(/BTC +0.01998000 .*\nEUR +9000.0+ /);
    expect(output).toMatch(/TOTAL\nBTC +200.0+\nEUR +5010000.0+\nKey \w+ is revoked/);
  });
});
