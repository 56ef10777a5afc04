import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { OrderBookSpec } from '@sluice/api';
import { connectKubeconfig, eventually, type KubeClient, type KubeObject, ServiceAccount } from '@sluice/runtime';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { during, type Screen } from '../../cli/screen/screen.ts';
import { CONTEXT } from '../../hack/local/cluster/env.ts';
import { kubectlFor } from '../../hack/local/deploy/kubectl.ts';
import { applyBook } from '../../test-e2e/fixtures/book.ts';
import { startBucket } from '../../test-e2e/fixtures/bucket.ts';
import { startClientPod } from '../../test-e2e/fixtures/client-pod.ts';
import { portForward } from '../../test-e2e/fixtures/cluster.ts';
import { applyCounter } from '../../test-e2e/fixtures/counter.ts';
import { prepareCluster } from '../../test-e2e/fixtures/prepare-cluster.ts';
import { certificateFolder } from '../../workloads/kit/testing/certificates.ts';
import type { Figures } from '../load/recorder.ts';
import type { PodLoad } from './client.ts';

const namespace = 'sluice-headlines';
const ACCOUNTS = 64;
const CLIENT_PORT = 8080;
/** New orders fill the book, so the benchmark needs more room than the defaults give. */
const limits = {
  maxOpenOrders: 2_000_000,
  maxPending: 10_000,
  maxOrdersPerAccount: 100_000,
  ordersPerSecondPerAccount: 100_000,
};

const systems = ['spot', 'secured', 'numbers', 'etcd'] as const;
export type SystemName = (typeof systems)[number];

export interface Deployed {
  /** The pods of each system, including the backup pod of `secured`. */
  readonly podUids: Readonly<Record<SystemName, readonly string[]>>;
  /** What a client of `secured` needs. */
  readonly credentials: Pick<PodLoad, 'ca' | 'tokens'>;
  /** Runs a load from the client's pod. */
  run(load: PodLoad): Promise<Figures>;
}

type Jwt = NonNullable<NonNullable<OrderBookSpec['auth']>['jwt']>;

async function createTokens(): Promise<{ jwt: Jwt; tokens: string[] }> {
  const [issuer, audience] = ['https://bench.example', 'spot'];
  const { publicKey, privateKey } = await generateKeyPair('ES256');
  const tokens = Array.from({ length: ACCOUNTS }, (_, index) =>
    new SignJWT({ iss: issuer, aud: audience, sub: `trader-${index}` })
      .setProtectedHeader({ alg: 'ES256', kid: 'a' })
      .setExpirationTime('2h')
      .sign(privateKey),
  );
  const jwks = { keys: [{ ...(await exportJWK(publicKey)), kid: 'a' }] } as NonNullable<Jwt['jwks']>;
  return { jwt: { issuer, audience, jwks }, tokens: await Promise.all(tokens) };
}

const kubectl = kubectlFor();
const inNamespace = (...args: string[]): Promise<string> => kubectl('-n', namespace, ...args);

/** Deploys two order books, a counter and etcd, each with three members, and a client on the kind cluster. */
export async function deploySystems(screen: Screen, cleanUp: AsyncDisposableStack): Promise<Deployed> {
  const { 'order-book': image } = await prepareCluster(screen);
  const { client, close } = await connectKubeconfig({ context: CONTEXT });
  cleanUp.defer(close);
  const bucket = cleanUp.adopt(await startBucket(), (started) => started.stop());
  const folder = cleanUp.use(mkdtempDisposableSync(join(tmpdir(), 'sluice-headlines-'))).path;
  await createNamespace(client, cleanUp);

  const pairs = certificateFolder(folder);
  const ca = pairs.make('spot');
  const { jwt, tokens } = await createTokens();
  await during(screen, 'order books and counter', async () => {
    const files = [`--cert=${pairs.path('spot', 'tls.crt')}`, `--key=${pairs.path('spot', 'tls.key')}`];
    await inNamespace('create', 'secret', 'tls', 'spot-tls', ...files);
    await bucket.createSecret(kubectl, namespace);
    const backup = { ...bucket.place, schedule: '0 0 * * *', retentionDays: 1, verify: true };
    const security = { auth: { jwt }, tls: { secretName: 'spot-tls' }, backup };
    await applyBook(client, { namespace, name: 'spot' }, { replicas: 3, limits });
    await applyBook(client, { namespace, name: 'secured' }, { replicas: 3, limits, ...security });
    await applyCounter(client, { namespace, name: 'numbers' }, { replicas: 3, ordering: 'Strict' });
    await inNamespace('wait', '--for=condition=Ready', 'orderbooks,sequencecounters', '--all', '--timeout=5m');
    await inNamespace('wait', '--for=condition=BackedUp', 'ob/secured', '--timeout=5m');
  });
  await during(screen, 'etcd', () => deployEtcd(folder));
  const run = await during(screen, 'client', () => startClient(client, image, cleanUp));
  return { run, credentials: { ca, tokens }, podUids: await readPodUids() };
}

async function createNamespace(client: KubeClient, cleanUp: AsyncDisposableStack): Promise<void> {
  const deleteNamespace = async (): Promise<void> =>
    void (await kubectl('delete', 'namespace', namespace, '--ignore-not-found', '--timeout=5m'));
  await deleteNamespace();
  await kubectl('create', 'namespace', namespace);
  cleanUp.defer(deleteNamespace);
  await eventually('the default ServiceAccount', { limitMs: 60_000 }, () =>
    client.get(ServiceAccount, { namespace, name: 'default' }),
  );
}

/** Uses the image of the cluster's own etcd, which every node has. */
async function deployEtcd(folder: string): Promise<void> {
  const output = '--output=jsonpath={.items[0].spec.containers[0].image}';
  const image = await kubectl('get', 'pods', '--namespace=kube-system', '--selector=component=etcd', output);
  const manifest = join(folder, 'etcd.yaml');
  writeFileSync(manifest, readFileSync(join(import.meta.dirname, 'etcd.yaml'), 'utf8').replace('ETCD_IMAGE', image));
  await inNamespace('apply', '-f', manifest);
  await inNamespace('rollout', 'status', 'statefulset/etcd', '--timeout=5m');
}

/** Every image of a Node.js program can run the client. */
async function startClient(client: KubeClient, image: string, cleanUp: AsyncDisposableStack): Promise<Deployed['run']> {
  await startClientPod(client, kubectl, {
    namespace,
    image,
    name: 'client',
    program: 'bench/replicated/client.ts',
    env: { PORT: String(CLIENT_PORT) },
    labels: Object.fromEntries(systems.map((name) => [`client.sluice.dev/${name}`, 'true'])),
  });
  const { url } = cleanUp.adopt(await portForward(namespace, 'pod/client', CLIENT_PORT), ({ stop }) => void stop());
  return async (load) => {
    const response = await fetch(url, { method: 'POST', body: JSON.stringify(load) });
    if (!response.ok) throw new Error(`The load on ${load.host} failed: ${await response.text()}`);
    return (await response.json()) as Figures;
  };
}

async function readPodUids(): Promise<Deployed['podUids']> {
  const { items } = JSON.parse(await inNamespace('get', 'pods', '--output=json')) as { items: KubeObject[] };
  const uidsOf = (system: SystemName): string[] =>
    items
      .filter(({ metadata }) => metadata.name.startsWith(`${system}-`))
      .flatMap(({ metadata }) => metadata.uid ?? []);
  return { spot: uidsOf('spot'), secured: uidsOf('secured'), numbers: uidsOf('numbers'), etcd: uidsOf('etcd') };
}
