import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import { HIGH_PREFIX, ledgerKeys, paddedValue } from '@sluice/contract';
import {
  apiVersionOf,
  KubeApiError,
  type KubeClient,
  type KubeObject,
  Lease,
  Namespace,
  NetworkPolicy,
  type Resource,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { asAccount, grant } from '../../operator/controllers/testing/access/as-account.ts';
import { statefulSet } from '../../operator/controllers/testing/access/made-up-children.ts';
import { installPolicies } from '../../operator/controllers/testing/access/policies.ts';
import { appText, bookText, counterText } from './resources.ts';
import { type HostileWorld, type ServerCase, until } from './world.ts';

/** What somebody tries with rights that they have, and what the API server must deny or the operator must not give. */
export const accessCases: readonly ServerCase[] = [
  { name: 'a book that names the Secret of a database', run: secretOfDatabase },
  { name: 'a counter and a book that do not say who may call', run: openByDefault },
  { name: 'the ledger of a counter, met by somebody with the role edit', run: ledgerOfCounter },
  { name: 'an operator that was taken over', run: operatorTakenOver },
  { name: 'a privileged template of somebody who may make no pods', run: privilegedTemplate },
];

/** The server answers with an error that has these words. */
async function expectDenied(what: string, attempt: Promise<unknown>, words: string): Promise<void> {
  const answer = await attempt.then(
    () => 'it was done',
    (error: Error) => error.message,
  );
  if (!answer.includes(words)) throw new Error(`${what}, expected to be denied with "${words}": ${answer}`);
}

const Secret: Resource<KubeObject & { stringData: Readonly<Record<string, string>> }> = {
  group: '',
  version: 'v1',
  kind: 'Secret',
  plural: 'secrets',
  namespaced: true,
};

/** Without a kubelet: what it would have to put into the pod is in the pod's template. */
async function secretOfDatabase(world: HostileWorld): Promise<void> {
  const { namespace, cluster, account } = world;
  const metadata = { namespace, name: 'database' };
  const stringData = { password: 'not for brokers', 'ca.crt': 'public' };
  await world.createForeign(Secret, { apiVersion: 'v1', kind: 'Secret', metadata, stringData });
  const name = 'spy';
  const book = (publish: object) =>
    world.createText(OrderBook, namespace, bookText(name, { publish: { subject: 'trades', ...publish } }));
  const addresses = ['tls://collector.example.org:4222'];
  const secretName = metadata.name;
  const ofItsKey = book({ addresses, credentials: { secretName, key: 'password' } });
  await expectDenied('a key of the Secret', ofItsKey, 'key is deprecated');
  const inClear = book({ addresses: ['nats://collector.example.org:4222'], credentials: { secretName } });
  await expectDenied('a broker without TLS', inClear, 'addresses must begin with tls://');

  await book({ addresses, credentials: { secretName } });
  let pod: PodSpec | undefined;
  await until('the book gets its StatefulSet', async () => {
    pod = (await cluster.client.get(StatefulSet, { namespace, name }))?.spec?.template.spec;
    return pod !== undefined || 'it is not there';
  });
  const keys = keysOfSecret(pod, secretName);
  const given = keys.filter((key) => Object.hasOwn(stringData, key));
  if (keys.length === 0 || given.length > 0) throw new Error(`the pod gets ${keys.join()} of the Secret`);
  const read = account.client.get(Secret, metadata);
  await expectDenied('the operator reads the Secret', read, 'cannot get resource "secrets"');
}

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

/** The keys of a Secret that a pod names; throws when it asks for the Secret in a way that gives all of them, or by another way. */
function keysOfSecret(pod: PodSpec | undefined, name: string): string[] {
  const sources = (pod?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  const projections = sources.flatMap(({ secret }) => (secret?.name === name ? [secret] : []));
  const named = JSON.stringify(pod).split(`"${name}"`).length - 1;
  if (named !== projections.length || projections.some(({ items }) => items === undefined)) {
    throw new Error(`the pod asks for all of Secret ${name}: ${JSON.stringify(pod)}`);
  }
  return projections.flatMap(({ items = [] }) => items.map(({ key }) => key));
}

async function openByDefault(world: HostileWorld): Promise<void> {
  const { namespace, cluster } = world;
  const silent = { auth: undefined };
  const words = 'authentication must be configured';
  await expectDenied('a book', world.createText(OrderBook, namespace, bookText('open', silent)), words);
  await expectDenied('a counter', world.createText(SequenceCounter, namespace, counterText('open', silent)), words);
  await world.createText(SequenceCounter, namespace, counterText('anonymous'));
  await until('strangers are kept away from a counter that anybody may call', async () => {
    const policy = await cluster.client.get(NetworkPolicy, { namespace, name: 'anonymous' });
    const ingress = policy?.spec?.ingress ?? [];
    const isClosed = ingress.length > 0 && ingress.every(({ from = [] }) => from.length > 0);
    return isClosed || JSON.stringify(policy?.spec ?? 'there is no NetworkPolicy');
  });
}

const HIGH = `${HIGH_PREFIX}default`;
const mark = (value: number): string => paddedValue(BigInt(value));

async function ledgerOfCounter(world: HostileWorld): Promise<void> {
  const { namespace, cluster, user } = world;
  const key = { namespace, name: 'numbers-ledger' };
  await world.createText(SequenceCounter, namespace, counterText('numbers'));
  await until('the counter gets its ledger and its account', async () => {
    const ledger = await cluster.client.get(Lease, key);
    const account = await cluster.client.get(ServiceAccount, { namespace, name: 'numbers' });
    return (ledger !== undefined && account !== undefined) || 'one is not there';
  });
  const replica = await asAccount(cluster.client, world.kubeconfig, { namespace, name: 'numbers' });
  try {
    await until('a replica wins a block', () => raise(replica.client, key));
  } finally {
    replica.close();
  }
  const before = await cluster.client.get(Lease, key);
  if (before === undefined) throw new Error('the ledger is gone');

  const patch = (metadata: object) => user.client.mergePatch(Lease, key, { metadata });
  await expectDenied('a label', patch({ labels: null }), 'the labels');
  await expectDenied('the owner', patch({ ownerReferences: null }), 'the owner of a Lease');
  await expectDenied('the finalizer', patch({ finalizers: null }), 'the finalizer sluice.dev/ledger');
  await expectDenied('a lower mark', patch({ annotations: { [HIGH]: mark(1) } }), 'would fall');
  await expectDenied('a higher mark', patch({ annotations: { [HIGH]: mark(9_000) } }), 'written only by the replicas');
  const { uid = '', resourceVersion: _version, ...metadata } = before.metadata;
  await expectDenied(
    'gone',
    user.client.delete(Lease, key, { preconditions: { uid } }),
    'goes when its SequenceCounter',
  );
  const anew = { ...before, metadata: { ...metadata, uid: undefined, name: 'again-ledger' } } as unknown as Lease;
  await expectDenied('made anew', user.client.create(Lease, anew), 'only the operator');

  const after = (await cluster.client.get(Lease, key))?.metadata;
  if (after?.uid !== uid || after.annotations?.[HIGH] !== mark(1_001))
    throw new Error(`it is ${JSON.stringify(after)}`);
}

/** As a replica writes; its rights come after its account. */
async function raise(client: KubeClient, key: { namespace: string; name: string }): Promise<true | string> {
  try {
    const lease = await client.get(Lease, key);
    if (lease === undefined) return 'it is not there';
    const annotations = { ...lease.metadata.annotations, [HIGH]: mark(1_001), [ledgerKeys.epoch]: mark(1) };
    await client.replace(Lease, { ...lease, metadata: { ...lease.metadata, annotations } });
    return true;
  } catch (error) {
    if (error instanceof KubeApiError) return error.message;
    throw error;
  }
}

async function operatorTakenOver(world: HostileWorld): Promise<void> {
  const { client } = world.account;
  const namespace = 'kube-system';
  const words = 'writes neither to kube-system nor to its own namespace';
  const privileged = statefulSet('x', {}, { securityContext: { privileged: true } });
  const made = client.raw('POST', `/apis/apps/v1/namespaces/${namespace}/statefulsets`, privileged);
  await expectDenied('a privileged StatefulSet', made, words);
  const dns = { namespace, name: 'coredns' };
  await world.createForeign(Service, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: dns,
    spec: { selector: { 'k8s-app': 'kube-dns' }, ports: [{ port: 53 }] },
  });
  const elsewhere = client.mergePatch(Service, dns, { spec: { selector: { mine: 'yes' } } });
  await expectDenied('the Service of the DNS', elsewhere, words);
  const election = await world.createForeign(Lease, {
    apiVersion: apiVersionOf(Lease),
    kind: 'Lease',
    metadata: { namespace, name: 'kube-controller-manager' },
    spec: { holderIdentity: 'the real one' },
  });
  const taken = client.replace(Lease, { ...election, spec: { holderIdentity: 'me' } });
  await expectDenied('the Lease of the controller manager', taken, words);
}

async function privilegedTemplate({ cluster, kubeconfig }: HostileWorld): Promise<void> {
  const { client } = cluster;
  const namespace = 'strict';
  const metadata = { name: namespace, labels: { policy: namespace } };
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata });
  await installPolicies(client, 'admission/strict/pod-template-policy.yaml', namespace);
  const somebody = await asAccount(client, kubeconfig, { namespace, name: 'apps-only' });
  try {
    await grant(client, somebody, 'sluice-edit', namespace);
    const containers = [{ name: 'app', image: 'x', securityContext: { privileged: true } }];
    const pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name: 'x' }, spec: { containers } };
    const pods = somebody.client.raw('POST', `/api/v1/namespaces/${namespace}/pods`, pod);
    await expectDenied('a pod', pods, 'cannot create resource "pods"');
    const apps = `/apis/${apiVersionOf(AppDeployment)}/namespaces/${namespace}/${AppDeployment.plural}?dryRun=All`;
    const app: unknown = JSON.parse(appText('x', JSON.stringify({ containers })));
    await until('the template is denied', async () => {
      const answer = await somebody.client.raw('POST', apps, app).then(() => 'it was taken', String);
      return answer.includes('privileged containers, privilege escalation') || answer;
    });
  } finally {
    somebody.close();
  }
}
