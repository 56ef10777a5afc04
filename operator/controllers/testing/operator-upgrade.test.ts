import { OrderBook, PREVIOUS_RELEASE, RELEASE, SequenceCounter, supportedReleases } from '@sluice/api';
import { ConfigMap, type KubeObject, keyOf, NetworkPolicy, type Resource, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import {
  APPLIED_ANNOTATION,
  installation,
  type Recording,
  readRecordings,
  resourceOf,
  upgradeOperator,
} from './previous-release/installation.ts';

/** Returns what decides whether pods are replaced: the pod templates and the configuration files, by name. */
function podInputs(objects: readonly KubeObject[]) {
  const named = <T>(kind: string) => objects.filter((object) => object.kind === kind) as T[];
  return {
    templates: Object.fromEntries(
      named<StatefulSet>('StatefulSet').map((one) => [one.metadata.name, one.spec?.template]),
    ),
    files: Object.fromEntries(named<ConfigMap>('ConfigMap').map((one) => [one.metadata.name, one.data])),
  };
}

describe.for(readRecordings())('$resource.kind $resource.metadata.name of the previous release', (recording) => {
  const { resource, children } = recording;

  test('keeps its pod templates and configuration when the operator is upgraded', async () => {
    const { model } = await upgradeOperator(recording);
    const statefulSets = model.objects(StatefulSet);
    expect(podInputs([...statefulSets, ...model.objects(ConfigMap)])).toEqual(podInputs(children));
    for (const { metadata } of statefulSets) expect(metadata.annotations).toHaveProperty([APPLIED_ANNOTATION]);
    const { spec, status } = model.peek(resourceOf(resource), keyOf(resource)) ?? {};
    expect(status?.selectedVersion ?? spec?.version).toBe(PREVIOUS_RELEASE);
    expect(status?.conditions).toContainEqual(expect.objectContaining({ type: 'Accepted', status: 'True' }));
  });
});

describe.for([OrderBook, SequenceCounter] as Resource[])('a $kind', (kind) => {
  const minimal = readRecordings().find(({ resource }) => resource.kind === kind.kind) as Recording;
  const key = keyOf(minimal.resource);
  const name = kind === OrderBook ? 'order-book' : 'sequence-counter';
  const { version: _stored, ...spec } = minimal.resource.spec as { version: string };
  const manifest = { apiVersion: 'sluice.dev/v1alpha1', kind: kind.kind, metadata: { ...key }, spec };
  const imageIn = ({ model }: Pick<ReturnType<typeof installation>, 'model'>) =>
    model.peek(StatefulSet, key)?.spec?.template.spec?.containers[0]?.image;

  test('without a version stays on the previous release when its manifest is applied again', async () => {
    const cluster = await upgradeOperator(minimal);
    await cluster.client.apply(kind, manifest, { fieldManager: 'gitops' });
    await cluster.reconcile();
    expect(imageIn(cluster)).toBe(`${name}:${PREVIOUS_RELEASE}`);
  });

  test('without a version is created with this release', async () => {
    const cluster = installation(supportedReleases);
    await cluster.client.create(kind, manifest);
    await cluster.reconcile();
    expect(imageIn(cluster)).toBe(`${name}:${RELEASE}`);
  });

  test.for(['0.9.0', `${PREVIOUS_RELEASE}-rc.1`])(
    'with version %s is rejected, even if the catalog has it',
    async (version) => {
      const cluster = installation([version, ...supportedReleases]);
      await cluster.client.create(kind, { ...manifest, spec: { ...spec, version } } as KubeObject);
      await cluster.reconcile();
      expect(cluster.model.peek(kind as Resource<OrderBook>, key)?.status?.conditions).toContainEqual(
        expect.objectContaining({ type: 'Accepted', status: 'False', reason: 'UnsupportedVersion' }),
      );
      expect(imageIn(cluster)).toBeUndefined();
    },
  );
});

describe('a stored resource that lacks a required decision', () => {
  type Spec = Record<string, unknown> & { publish?: object };
  const broker = { type: 'JetStream', addresses: ['tls://nats:4222'], subject: 'trades' };
  const auth = { allowAnonymous: true };

  /** Returns a recording with a changed spec. `isUnrestricted` removes the NetworkPolicy mode from its StatefulSet. */
  function stored(kind: string, change: Spec, isUnrestricted: boolean): Recording {
    const isMatch = ({ resource }: Recording) => resource.kind === kind && resource.metadata.name === 'fleet-member';
    const { resource, children } = readRecordings().find(isMatch) as Recording;
    if (isUnrestricted) for (const { metadata } of children) delete metadata.annotations?.['sluice.dev/network-policy'];
    return { resource: { ...resource, spec: JSON.parse(JSON.stringify({ ...resource.spec, ...change })) }, children };
  }

  test.for<[string, string, Spec, Spec]>([
    ['OrderBook', 'AuthenticationRequired', { auth: undefined }, { auth }],
    ['SequenceCounter', 'AuthenticationRequired', { auth: undefined }, { auth }],
    ['OrderBook', 'NetworkPolicyModeRequired', {}, { networkPolicy: { mode: 'Managed' } }],
    ['SequenceCounter', 'NetworkPolicyModeRequired', {}, { networkPolicy: { mode: 'Managed' } }],
    [
      'OrderBook',
      'ConsentRequired',
      { publish: { ...broker, credentials: { secretName: 'broker', key: 'password' } } },
      { publish: { credentials: { key: null } } },
    ],
    [
      'OrderBook',
      'ConsentRequired',
      { publish: { ...broker, ca: { secretName: 'broker', key: 'root.pem' } } },
      { publish: { ca: { key: null } } },
    ],
    [
      'OrderBook',
      'PlaintextNotAllowed',
      { publish: { ...broker, addresses: ['nats://nats:4222'] } },
      { publish: { allowPlaintext: true } },
    ],
  ])('%s: is rejected with %s and left running until its remedy is applied', async ([kind, reason, change, remedy]) => {
    const recording = stored(kind, change, reason === 'NetworkPolicyModeRequired');
    const { resource, children } = recording;
    const { model, client, reconcile } = await upgradeOperator(recording);
    const accepted = () =>
      model.peek(resourceOf(resource), keyOf(resource))?.status?.conditions?.find(({ type }) => type === 'Accepted');
    expect(accepted()).toMatchObject({ status: 'False', reason });
    expect(podInputs([...model.objects(StatefulSet), ...model.objects(ConfigMap)])).toEqual(podInputs(children));
    expect(model.objects(NetworkPolicy)).toEqual([]);

    await client.mergePatch(resourceOf(resource), keyOf(resource), { spec: remedy });
    await reconcile();
    expect(accepted()).toMatchObject({ status: 'True' });
    expect(model.objects(NetworkPolicy)).toHaveLength(1);
  });
});
