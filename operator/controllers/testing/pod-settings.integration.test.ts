import { randomBytes } from 'node:crypto';
import { OrderBook, RELEASE, SequenceCounter } from '@sluice/api';
import {
  type Conditioned,
  type KubeClient,
  Namespace,
  Pod,
  type Resource,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { afterAll, beforeAll, beforeEach, describe, expect, inject, test } from 'vitest';
import { NEWER_KUBERNETES_TAG } from '../../../test-harness/tier.ts';
import { orderBookController } from '../order-book/controller.ts';
import { sequenceCounterController } from '../sequence-counter/controller.ts';
import { type RunningController, startController } from './start-controller.ts';

// Runs both controllers under the operator's admission policy, in namespaces that enforce the restricted Pod Security
// Standard. The StatefulSet controller creates the pods, so they have passed validation and admission.

let running: RunningController;
let client: KubeClient;
let namespace: string;

beforeAll(async () => {
  const images = { orderBook: { [RELEASE]: 'book:1' }, sequenceCounter: { [RELEASE]: 'counter:1' } };
  const catalog = { ...images, imagePullSecrets: [{ name: 'registry' }] };
  const options = { catalog, podSecurityIds: 'platform' } as const;
  const controllers = [orderBookController(options), sequenceCounterController(options)];
  running = await startController(inject('kubeconfig'), /^pod-settings-/, ...controllers);
  ({ client } = running);
});
afterAll(() => running.stop());
beforeEach(async () => {
  namespace = `pod-settings-${randomBytes(4).toString('hex')}`;
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace, labels } });
});

const key = (name = 'spot') => ({ namespace, name });
const scheduling = {
  nodeSelector: { pool: 'trading' },
  affinity: {
    nodeAffinity: {
      requiredDuringSchedulingIgnoredDuringExecution: {
        nodeSelectorTerms: [{ matchExpressions: [{ key: 'disk', operator: 'Exists' }] }],
      },
    },
  },
  topologySpreadConstraints: [{ maxSkew: 1, topologyKey: 'rack', whenUnsatisfiable: 'DoNotSchedule' }],
};
const toleration = { key: 'dedicated', operator: 'Exists' };
const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001' }];

describe.for<{ resource: Resource<Conditioned>; required: object; headless: string }>([
  { resource: OrderBook, required: { symbols }, headless: 'spot-members' },
  { resource: SequenceCounter, required: {}, headless: 'spot-peers' },
])('$resource.kind', ({ resource, required, headless }) => {
  async function apply(settings: object): Promise<void> {
    const spec = {
      ...required,
      replicas: 1,
      auth: { allowAnonymous: true, allowAnonymousExposure: true },
      ...settings,
    };
    const object = { apiVersion: 'sluice.dev/v1alpha1', kind: resource.kind, metadata: key(), spec };
    await client.apply(resource, object, { fieldManager: 'user' });
  }
  const accepted = async () =>
    (await client.get(resource, key()))?.status?.conditions?.find(({ type }) => type === 'Accepted');
  const template = async () => (await client.get(StatefulSet, key()))?.spec?.template;

  test('the settings reach the pod, the ServiceAccount and the Service, and can be removed again', async () => {
    const metadata = { labels: { team: 'risk' }, annotations: { 'example.com/owner': 'risk' } };
    const resources = { limits: { cpu: 2 } };
    await apply({
      pod: { ...scheduling, ...metadata, resources, tolerations: [toleration], imagePullSecrets: [{ name: 'team' }] },
      serviceAccount: metadata,
      service: { type: 'ClusterIP', annotations: metadata.annotations },
    });
    await expect.poll(() => client.get(Pod, key('spot-0'))).toMatchObject({ metadata, spec: scheduling });
    const { spec } = (await client.get(Pod, key('spot-0'))) ?? {};
    expect(spec?.tolerations).toContainEqual(toleration);
    expect(spec?.imagePullSecrets).toEqual([{ name: 'registry' }, { name: 'team' }]);
    expect(spec?.containers[0]?.resources).toMatchObject({ requests: { cpu: '100m' }, limits: { cpu: '2' } });
    expect(JSON.stringify(spec)).not.toMatch(/"(runAsUser|runAsGroup|fsGroup)"/);
    expect(await client.get(ServiceAccount, key())).toMatchObject({ metadata });
    expect((await client.get(Service, key()))?.metadata.annotations).toMatchObject(metadata.annotations);
    expect((await client.get(Service, key(headless)))?.spec?.ports).toContainEqual(
      expect.objectContaining({ port: 8443, appProtocol: 'tcp' }),
    );

    await apply({});
    await expect.poll(async () => (await template())?.spec?.nodeSelector).toBeUndefined();
    const children = [await template(), await client.get(ServiceAccount, key()), await client.get(Service, key())];
    expect(JSON.stringify(children)).not.toContain('risk');
  });

  test('a Service type that the admission policy denies is reported', async () => {
    await apply({ service: { type: 'LoadBalancer' } });
    const message = expect.stringContaining('must be of type ClusterIP');
    await expect.poll(accepted).toMatchObject({ status: 'False', message });
  });

  async function expectRejected(pod: object, part: string) {
    await apply({});
    await expect.poll(template).toBeDefined();
    const before = await template();
    await apply({ pod });
    await expect.poll(accepted).toMatchObject({ status: 'False', message: expect.stringContaining(part) });
    expect(await template()).toEqual(before);
  }

  test('a misspelled affinity is reported, and the pod template stays unchanged', () =>
    expectRejected({ affinity: { nodeAfinity: {} } }, 'nodeAfinity'));

  // Kubernetes 1.30 accepts such a StatefulSet.
  test.for<[string, object, string]>([
    ['a request above its limit', { resources: { requests: { cpu: 2 }, limits: { cpu: 1 } } }, 'cpu limit'],
    ['an incomplete constraint', { topologySpreadConstraints: [{ maxSkew: 1 }] }, 'topologyKey'],
  ])('%s is reported, and the pod template stays unchanged', { tags: NEWER_KUBERNETES_TAG }, ([, pod, part]) =>
    expectRejected(pod, part),
  );
});
