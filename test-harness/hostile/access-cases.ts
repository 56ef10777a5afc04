import { OrderBook, SequenceCounter } from '@sluice/api';
import { type KubeObject, NetworkPolicy, type Resource, StatefulSet } from '@sluice/runtime';
import { type HostileEnvironment, type ServerCase, until } from './hostile-environment.ts';
import { bookText, counterText } from './resources.ts';

/**
 * Attempts to abuse granted permissions. The API server must deny each one, or the operator must not grant the access.
 * The tests in operator/security cover the admission policies.
 */
export const accessCases: readonly ServerCase[] = [
  { name: 'an OrderBook that references an unrelated database Secret', run: secretOfDatabase },
  { name: 'a SequenceCounter and an OrderBook without spec.auth', run: openByDefault },
];

/** Throws unless `attempt` fails with an error message that contains `expectedText`. */
async function expectDenied(what: string, attempt: Promise<unknown>, expectedText: string): Promise<void> {
  const answer = await attempt.then(
    () => 'the request succeeded',
    (error: Error) => error.message,
  );
  if (!answer.includes(expectedText))
    throw new Error(`${what}, expected to be denied with "${expectedText}": ${answer}`);
}

const Secret: Resource<KubeObject & { stringData: Readonly<Record<string, string>> }> = {
  group: '',
  version: 'v1',
  kind: 'Secret',
  plural: 'secrets',
  namespaced: true,
};

/** There is no kubelet, so this case checks which Secret keys the pod template would mount. */
async function secretOfDatabase(environment: HostileEnvironment): Promise<void> {
  const { namespace, cluster, account } = environment;
  const metadata = { namespace, name: 'database' };
  const stringData = { password: 'not for brokers', 'ca.crt': 'public' };
  await environment.createForeign(Secret, { apiVersion: 'v1', kind: 'Secret', metadata, stringData });
  const name = 'spy';
  const book = (publish: object) =>
    environment.createText(OrderBook, namespace, bookText(name, { publish: { subject: 'trades', ...publish } }));
  const addresses = ['tls://collector.example.org:4222'];
  const secretName = metadata.name;
  const ofItsKey = book({ addresses, credentials: { secretName, key: 'password' } });
  await expectDenied('selecting an arbitrary key of the Secret', ofItsKey, 'key is deprecated');
  const inClear = book({ addresses: ['nats://collector.example.org:4222'], credentials: { secretName } });
  await expectDenied('a broker without TLS', inClear, 'addresses must begin with tls://');

  await book({ addresses, credentials: { secretName } });
  let pod: PodSpec | undefined;
  await until('the StatefulSet of the OrderBook exists', async () => {
    pod = (await cluster.client.get(StatefulSet, { namespace, name }))?.spec?.template.spec;
    return pod !== undefined || 'the StatefulSet does not exist';
  });
  const keys = keysOfSecret(pod, secretName);
  const given = keys.filter((key) => Object.hasOwn(stringData, key));
  if (keys.length === 0 || given.length > 0)
    throw new Error(`The pod mounts unexpected keys of the Secret: [${keys.join()}]`);
  const read = account.client.get(Secret, metadata);
  await expectDenied('the operator reads the Secret', read, 'cannot get resource "secrets"');
}

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

/**
 * Returns the keys of a Secret that a pod projects. Throws if the pod projects the whole Secret, or refers to it in any
 * other way.
 */
function keysOfSecret(pod: PodSpec | undefined, name: string): string[] {
  const sources = (pod?.volumes ?? []).flatMap(({ projected }) => projected?.sources ?? []);
  const projections = sources.flatMap(({ secret }) => (secret?.name === name ? [secret] : []));
  const named = JSON.stringify(pod).split(`"${name}"`).length - 1;
  if (named !== projections.length || projections.some(({ items }) => items === undefined)) {
    throw new Error(`The pod references all of Secret ${name} instead of selected keys: ${JSON.stringify(pod)}`);
  }
  return projections.flatMap(({ items = [] }) => items.map(({ key }) => key));
}

async function openByDefault(environment: HostileEnvironment): Promise<void> {
  const { namespace, cluster } = environment;
  const withoutAuth = { auth: undefined };
  const expectedText = 'authentication must be configured';
  await expectDenied(
    'an OrderBook without spec.auth',
    environment.createText(OrderBook, namespace, bookText('open', withoutAuth)),
    expectedText,
  );
  await expectDenied(
    'a SequenceCounter without spec.auth',
    environment.createText(SequenceCounter, namespace, counterText('open', withoutAuth)),
    expectedText,
  );
  await environment.createText(SequenceCounter, namespace, counterText('anonymous'));
  await until('a NetworkPolicy restricts access to a counter that allows anonymous clients', async () => {
    const policy = await cluster.client.get(NetworkPolicy, { namespace, name: 'anonymous' });
    const ingress = policy?.spec?.ingress ?? [];
    const isClosed = ingress.length > 0 && ingress.every(({ from = [] }) => from.length > 0);
    return isClosed || JSON.stringify(policy?.spec ?? 'there is no NetworkPolicy');
  });
}
