import { request } from 'node:https';
import { text } from 'node:stream/consumers';
import { expect, onTestFinished, test } from 'vitest';
import { exampleExchangeValues, exchangeChartDirectory } from '../hack/build/chart/exchange.ts';
import { helmPath } from '../hack/build/chart/helm.ts';
import { run } from '../hack/local/cluster/command.ts';
import { CONTEXT, clusterEnv, hostAddress } from '../hack/local/cluster/env.ts';
import { startPostgres } from '../test-harness/servers/postgres.ts';
import { S3_BUCKET, s3Keys, startS3 } from '../test-harness/servers/s3.ts';
import { LONG_TAG } from '../test-harness/tier.ts';
import { createBrokerSecret, login, startBroker } from './fixtures/broker.ts';
import { portForward, useCluster, waitForKubectl, withNamespace } from './fixtures/cluster.ts';
import { oauthClient, startTokenIssuer } from './fixtures/token-issuer.ts';
import { readCommands } from './fixtures/tutorial.ts';

const [createSecret = ''] =
  readCommands('docs/operations/exchange-chart.md').get('Installation')?.split('\nhelm ') ?? [];

test('one helm install gives an order book whose trade is in the history and reconciles', {
  tags: LONG_TAG,
}, async () => {
  const cluster = await useCluster();
  const { env } = await clusterEnv();
  using issuer = await startTokenIssuer('spot');
  const [postgres, bucket] = await Promise.all([startPostgres(await hostAddress()), startS3(await hostAddress())]);
  onTestFinished(postgres.stop);
  onTestFinished(bucket.stop);

  await withNamespace(cluster, async (namespace) => {
    const kubectl = (...args: string[]) => cluster.kubectl('-n', namespace, ...args);
    await Promise.all([startBroker(cluster, namespace), createBrokerSecret(cluster, namespace)]);
    const credentials = {
      POSTGRES_URL: `${postgres.url}/postgres?user=sluice&sslmode=disable`,
      CLIENT_SECRET: oauthClient.secret,
      BROKER_USER: login.user,
      BROKER_PASSWORD: login.pass,
      AWS_ACCESS_KEY_ID: s3Keys.accessKeyId,
      AWS_SECRET_ACCESS_KEY: s3Keys.secretAccessKey,
    };
    await run('bash', ['-c', `${createSecret} --context ${CONTEXT} -n ${namespace}`], {
      env: { ...env, ...credentials },
    });
    const values = exampleExchangeValues({
      'history.image': cluster.images['trade-history'],
      'book.auth.jwt': issuer.jwt,
      'book.backup.target.s3': { bucket: S3_BUCKET, region: 'us-east-1', endpoint: bucket.url, secretName: 'spot' },
      'book.publish': { addresses: ['nats://nats:4222'], allowPlaintext: true, stream: { replicas: 1, size: '64Mi' } },
      'reconciliation.tokenURL': issuer.tokenURL,
      'reconciliation.parameters.client_id': oauthClient.id,
      // The test cluster has neither zones nor six CPUs.
      'book.spread': null,
      'book.cpu': '100m',
    });
    const target = ['--kube-context', CONTEXT, '--namespace', namespace];
    await run(
      await helmPath(),
      ['install', 'spot', exchangeChartDirectory, ...values, ...target, '--wait', '--timeout=10m'],
      { env },
    );

    const ca = await kubectl('get', 'configmap/spot-trust', '-o=jsonpath={.data.ca\\.crt}');
    const forward = await portForward(namespace, 'svc/spot', 8080);
    onTestFinished(forward.stop);
    function send(path: string, token?: string, body?: object): Promise<{ status: number | undefined; text: string }> {
      const headers = {
        ...(token && { authorization: `Bearer ${token}` }),
        ...(body && { 'content-type': 'application/json' }),
      };
      const options = { method: body ? 'POST' : 'GET', headers, ca, servername: `spot.${namespace}.svc` };
      return new Promise((settle, reject) => {
        request(forward.url.replace('http', 'https') + path, options, async (response) =>
          settle({ status: response.statusCode, text: await text(response) }),
        )
          .on('error', reject)
          .end(JSON.stringify(body));
      });
    }
    const admin = await issuer.tokenOf('wallet', 'order-book.admin');
    for (const [account, asset, side] of [
      ['bob', 'BTC', 'sell'],
      ['alice', 'EUR', 'buy'],
    ] as const) {
      const deposit = {
        id: account,
        type: 'deposit',
        account,
        asset,
        amount: '100',
        createdTime: new Date().toISOString(),
      };
      const order = { symbol: 'BTC-EUR', side, price: '100.00', quantity: '0.5' };
      expect(await send('/v1/transfers', admin, deposit)).toMatchObject({ status: 201 });
      expect(await send('/v1/orders', await issuer.tokenOf(account), order)).toMatchObject({ status: 201 });
    }
    const fillsOf = async (account: string) =>
      JSON.parse((await send('/v1/history/fills', await issuer.tokenOf(account))).text);
    await expect
      .poll(() => fillsOf('alice'), { interval: 1_000, timeout: 180_000 })
      .toMatchObject({ fills: [{ side: 'buy', price: '100.00', quantity: '0.5000' }] });
    expect(await fillsOf('carol')).toMatchObject({ fills: [] });
    expect(await send('/v1/history/fills')).toMatchObject({ status: 401 });

    await kubectl('create', 'job', 'now', '--from=cronjob/spot-reconcile');
    const outcome = await waitForKubectl('the reconciliation to end', async () => {
      return /Complete|Failed/.exec(await kubectl('get', 'job/now', '-o=jsonpath={.status.conditions[*].type}'))?.[0];
    });
    expect(await kubectl('logs', 'job/now')).toMatch(/Compared [1-9]\d* balances .* Differences: 0\. Unverified: 0/);
    expect(outcome).toBe('Complete');
    await kubectl('wait', '--for=condition=BackupVerified', 'ob/spot', '--timeout=300s');
  });
});
