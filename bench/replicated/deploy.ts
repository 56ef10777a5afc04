import { mkdtempDisposableSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { OrderBookSpec } from '@sluice/api';
import type { KubeObject } from '@sluice/runtime';
import { exportJWK, generateKeyPair, SignJWT } from 'jose';
import { during, type Screen } from '../../cli/screen/screen.ts';
import { certificateFolder } from '../../libraries/kit/testing/certificates.ts';
import { applyBook } from '../../test-e2e/fixtures/book.ts';
import { applyCounter } from '../../test-e2e/fixtures/counter.ts';
import { kubectlOn } from '../../test-e2e/fixtures/manifests.ts';
import type { PodLoad } from './client.ts';
import { inNamespace, kubectl, limits, namespace, startTestbed, type Testbed } from './testbed.ts';

const ACCOUNTS = 64;

const systems = ['spot', 'secured', 'numbers', 'etcd'] as const;
export type SystemName = (typeof systems)[number];

export interface Deployed extends Pick<Testbed, 'run'> {
  /** The pods of each system, including the backup pod of `secured`. */
  readonly podUids: Readonly<Record<SystemName, readonly string[]>>;
  /** What a client of `secured` needs. */
  readonly credentials: Pick<PodLoad, 'ca' | 'tokens'>;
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

/** Deploys two order books, a counter and etcd, each with three members, and a client on the kind cluster. */
export async function deploySystems(screen: Screen, cleanUp: AsyncDisposableStack): Promise<Deployed> {
  const { client, backup, run } = await startTestbed(screen, cleanUp, systems);
  const folder = cleanUp.use(mkdtempDisposableSync(join(tmpdir(), 'sluice-headlines-'))).path;
  const pairs = certificateFolder(folder);
  const ca = pairs.make('spot');
  const { jwt, tokens } = await createTokens();
  await during(screen, 'order books and counter', async () => {
    const files = [`--cert=${pairs.path('spot', 'tls.crt')}`, `--key=${pairs.path('spot', 'tls.key')}`];
    await inNamespace('create', 'secret', 'tls', 'spot-tls', ...files);
    const security = { auth: { jwt }, tls: { secretName: 'spot-tls' }, backup };
    await applyBook(client, { namespace, name: 'spot' }, { replicas: 3, limits });
    await applyBook(client, { namespace, name: 'secured' }, { replicas: 3, limits, ...security });
    await applyCounter(
      client,
      { namespace, name: 'numbers' },
      { replicas: 3, ordering: 'Strict', deletionPolicy: 'Delete' },
    );
    await inNamespace('wait', '--for=condition=Ready', 'orderbooks,sequencecounters', '--all', '--timeout=5m');
    await inNamespace('wait', '--for=condition=BackedUp', 'ob/secured', '--timeout=5m');
  });
  await during(screen, 'etcd', deployEtcd);
  return { run, credentials: { ca, tokens }, podUids: await readPodUids() };
}

/** Uses the image of the cluster's own etcd, which every node has. */
async function deployEtcd(): Promise<void> {
  const output = '--output=jsonpath={.items[0].spec.containers[0].image}';
  const image = await kubectl('get', 'pods', '--namespace=kube-system', '--selector=component=etcd', output);
  const manifest = readFileSync(join(import.meta.dirname, 'etcd.yaml'), 'utf8').replace('ETCD_IMAGE', image);
  await kubectlOn(manifest, 'apply', '-n', namespace);
  await inNamespace('rollout', 'status', 'statefulset/etcd', '--timeout=5m');
}

async function readPodUids(): Promise<Deployed['podUids']> {
  const { items } = JSON.parse(await inNamespace('get', 'pods', '--output=json')) as { items: KubeObject[] };
  const uidsOf = (system: SystemName): string[] =>
    items
      .filter(({ metadata }) => metadata.name.startsWith(`${system}-`))
      .flatMap(({ metadata }) => metadata.uid ?? []);
  return { spot: uidsOf('spot'), secured: uidsOf('secured'), numbers: uidsOf('numbers'), etcd: uidsOf('etcd') };
}
