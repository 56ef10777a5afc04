import type { OrderBookSpec } from '@sluice/api';
import { describe, expect, it } from 'vitest';
import { podFailureOf } from './members/pods.ts';
import { quantityBytes } from './spec/quantity.ts';
import { published } from './status/publishing.ts';
import { publishTo, specOf, World } from './testing/world.ts';

function settled(world = new World()): World {
  if (world.book === undefined) world.create(specOf());
  for (let round = 0; round < 8; round++) {
    world.reconcile();
    world.controlStatefulSet();
    world.runPod();
    world.nowMs += 11_000;
  }
  return world;
}

function conditionOf(world: World, type: string) {
  return world.book?.status?.conditions?.find((condition) => condition.type === type);
}

describe('the status', () => {
  it('of a running book', () => {
    const { book } = settled();
    expect(book?.status).toMatchObject({
      version: '1.0.0',
      leader: 'spot-0',
      epoch: '1',
      lag: '0',
      replicas: 1,
      readyReplicas: 1,
      members: [{ name: 'spot-0', role: 'Leader', ready: true, version: '1.0.0', lag: '0' }],
    });
  });

  it('during an upgrade: not Ready until the leader runs the new version', () => {
    const world = settled();
    world.edit({ version: '1.1.0' });
    const seen: string[] = [];
    for (let round = 0; round < 6; round++) {
      world.reconcile();
      seen.push(conditionOf(world, 'Ready')?.reason ?? '');
      world.controlStatefulSet();
      world.reconcile();
      seen.push(conditionOf(world, 'Ready')?.reason ?? '');
      if (round > 1) world.runPod();
    }
    const end = seen.indexOf('LeaderServes');
    expect(end).toBeGreaterThan(4);
    expect(seen).toEqual(seen.map((_, index) => (index < end ? 'Progressing' : 'LeaderServes')));
    expect(world.book?.status?.version).toBe('1.1.0');
  });

  it('during a configuration change: not Ready from the first reconcile', () => {
    const world = settled();
    world.edit({ symbols: [...specOf().symbols, { name: 'ETH-EUR', tickSize: '0.01', lotSize: '0.001' }] });
    world.reconcile();
    expect(conditionOf(world, 'Ready')).toMatchObject({
      status: 'False',
      reason: 'Progressing',
      observedGeneration: 2,
    });
    settled(world);
    expect(conditionOf(world, 'Ready')).toMatchObject({ status: 'True', observedGeneration: 2 });
  });

  it('with an unknown version: the last accepted spec keeps running', () => {
    const world = settled();
    const before = JSON.stringify(world.statefulSet?.spec);
    world.edit({ replicas: 3, version: '9.9.9' });
    settled(world);
    expect(conditionOf(world, 'Accepted')).toMatchObject({
      reason: 'UnknownVersion',
      message: "spec.version 9.9.9 is not in the operator's image catalog. Use one of: 1.0.0, 1.1.0, 6.6.6.",
    });
    expect(JSON.stringify(world.statefulSet?.spec)).toBe(before);
  });

  it('with a volume that cannot be expanded, and with one that can', () => {
    const world = settled();
    world.edit({ storage: { size: '2Gi' } });
    settled(world);
    expect(conditionOf(world, 'VolumeSized')).toMatchObject({ status: 'False', reason: 'GrowthNotSupported' });
    expect(conditionOf(world, 'Ready')?.status).toBe('True');
    world.canGrow = true;
    settled(world);
    expect(conditionOf(world, 'VolumeSized')).toMatchObject({ status: 'True' });
    expect(world.claim?.spec?.resources?.requests?.storage).toBe('2Gi');
  });

  it('with a member that cannot start: includes its error message', () => {
    const world = settled();
    if (world.pod === undefined) throw new Error('no pod');
    const sentence = 'SLUICE_SYMBOL_CHANGED: BTC-EUR has tick 0.01 in the journal.';
    world.pod = {
      ...world.pod,
      status: {
        containerStatuses: [
          {
            name: 'order-book',
            image: '',
            imageID: '',
            ready: false,
            restartCount: 3,
            state: { waiting: { reason: 'CrashLoopBackOff', message: 'back-off 40s' } },
            lastState: { terminated: { exitCode: 1, message: `{"level":"info"}\n${sentence}\n` } },
          },
        ],
      },
    };
    world.reconcile();
    expect(conditionOf(world, 'Ready')).toMatchObject({
      status: 'False',
      reason: 'MemberFails',
      message: `A container of pod spot-0 exited with code 1: ${sentence}`,
    });
  });
});

describe('the Published condition', () => {
  const publishing = (): World => {
    const world = new World();
    world.create({ ...specOf(), publish: publishTo('trades.spot') });
    return settled(world);
  };

  it('is True while the broker accepts trades, and absent without spec.publish', () => {
    const world = publishing();
    expect(conditionOf(world, 'Published')).toMatchObject({
      status: 'True',
      reason: 'BrokerTakesTrades',
      message: 'Trades are published to trades.spot at tls://nats.brokers:4222.',
    });
    expect(world.book?.status?.tradesWaiting).toBe('0');
    world.remove('publish');
    settled(world);
    expect(conditionOf(world, 'Published')).toBeUndefined();
    expect(world.book?.status?.tradesWaiting).toBeUndefined();
  });

  it.each([
    [
      'SLUICE_BROKER_UNAVAILABLE',
      'BrokerUnreachable',
      'No route.',
      '3 trades are waiting to be published. SLUICE_BROKER_UNAVAILABLE: No route.',
    ],
    [
      'SLUICE_PUBLISH_SECRET',
      'SecretMissing',
      'The credentials for the broker cannot be read from /etc/sluice-broker/credentials (ENOENT).',
      '3 trades are waiting to be published. Secret broker does not exist or has no key sluice.dev_broker-credentials. Publishing starts within two minutes after you add the key.',
    ],
    [
      'SLUICE_OUTBOX_FAILED',
      'OutboxFailed',
      'EIO.',
      '3 trades are waiting to be published. SLUICE_OUTBOX_FAILED: EIO.',
    ],
    ['SLUICE_PUBLISH_GAP', 'StreamGap', 'Lost.', '3 trades are waiting to be published. SLUICE_PUBLISH_GAP: Lost.'],
    [
      'SLUICE_OF_A_LATER_VERSION',
      'NotPublished',
      'New.',
      '3 trades are waiting to be published. SLUICE_OF_A_LATER_VERSION: New.',
    ],
  ])('reports %s as %s while orders are still accepted', (state, reason, sentence, message) => {
    const world = publishing();
    world.publishing = { state, sentence };
    world.trade();
    settled(world);
    expect(conditionOf(world, 'Published')).toMatchObject({ status: 'False', reason, message });
    expect(world.book?.status?.tradesWaiting).toBe('3');
    expect(conditionOf(world, 'Ready')?.status).toBe('True');
  });

  it('states the number of waiting trades', () => {
    const world = publishing();
    const report = { holder: 'spot-0', epoch: '1', sequence: '1', version: '1.0.0' };
    const told = (waiting: string) => {
      const publication = { state: 'SLUICE_BROKER_UNAVAILABLE', waiting, sentence: 'No route.' };
      return world.book === undefined ? undefined : published(world.book, { ...report, publication })?.message;
    };
    expect(told('0')).toMatch(/^No trades are waiting to be published\. /);
    expect(told('1')).toMatch(/^1 trade is waiting to be published\. /);
    expect(told('2')).toMatch(/^2 trades are waiting to be published\. /);
  });

  it('is Unknown if the member has not reported yet or runs an older spec', () => {
    const world = publishing();
    world.publishing = undefined;
    world.runPod();
    world.reconcile();
    expect(conditionOf(world, 'Published')).toMatchObject({ status: 'Unknown', reason: 'NotReported' });
    world.publishing = { state: 'ok' };
    settled(world);
    world.edit({ publish: publishTo('trades.other') });
    world.reconcile();
    expect(conditionOf(world, 'Published')).toMatchObject({ status: 'Unknown', observedGeneration: 2 });
    settled(world);
    expect(conditionOf(world, 'Published')?.message).toContain('trades.other');
  });
});

describe('the configuration of the program', () => {
  const containerOf = (spec: Partial<OrderBookSpec>) => {
    const world = new World();
    world.create({ ...specOf(), ...spec });
    world.reconcile();
    const pod = world.statefulSet?.spec?.template.spec;
    const container = pod?.containers[0];
    const environment = Object.fromEntries((container?.env ?? []).map(({ name, value }) => [name, value]));
    return { world, pod, container, environment };
  };

  it('has broker addresses and file paths, but no secret values', () => {
    const publish = {
      ...publishTo('trades.spot'),
      addresses: ['tls://a:4222', 'tls://b:4222'],
      ca: { secretName: 'authority' },
      stream: { replicas: 3, size: '2Gi' },
      outboxSize: '100Mi',
    };
    const { pod, container, environment } = containerOf({ publish });
    expect(environment).toMatchObject({
      SLUICE_PUBLISH: 'tls://a:4222,tls://b:4222',
      SLUICE_PUBLISH_SUBJECT: 'trades.spot',
      SLUICE_PUBLISH_CREDENTIALS: '/etc/sluice-broker/credentials',
      SLUICE_PUBLISH_CA: '/etc/sluice-broker/ca.crt',
      SLUICE_PUBLISH_REPLICAS: '3',
      SLUICE_PUBLISH_KEEP: '2048',
      SLUICE_OUTBOX_LIMIT: '100',
      SLUICE_OUTBOX_KEEP: '25',
    });
    expect(container?.env?.filter(({ valueFrom }) => valueFrom?.secretKeyRef !== undefined)).toEqual([]);
    expect(container?.volumeMounts).toContainEqual({ name: 'broker', mountPath: '/etc/sluice-broker', readOnly: true });
    const secret = (name: string, key: string, path: string) => ({
      secret: { name, optional: true, items: [{ key, path }] },
    });
    expect(pod?.volumes).toContainEqual({
      name: 'broker',
      projected: {
        defaultMode: 0o440,
        sources: [
          secret('broker', 'sluice.dev_broker-credentials', 'credentials'),
          secret('authority', 'ca.crt', 'ca.crt'),
        ],
      },
    });
  });

  it('has no publish or binary settings unless the spec sets them', () => {
    const { world, pod, container, environment } = containerOf({});
    expect(Object.keys(environment).filter((name) => /PUBLISH|OUTBOX|BINARY/.test(name))).toEqual([]);
    expect(pod?.volumes?.map(({ name }) => name)).toEqual(['config', 'run']);
    expect(container?.ports?.map(({ name }) => name)).toEqual(['http', 'metrics']);
    expect(world.others.get('Service/spot')).toMatchObject({ spec: { ports: [{ name: 'http', port: 8080 }] } });
  });

  it('has an admin socket only without token authentication', () => {
    const { pod, container, environment } = containerOf({});
    expect(environment.SLUICE_ADMIN_SOCKET).toBe('/run/sluice/admin.sock');
    expect(container?.volumeMounts).toContainEqual({ name: 'run', mountPath: '/run/sluice' });
    expect(pod?.volumes).toContainEqual({ name: 'run', emptyDir: { sizeLimit: '1Mi' } });
    const jwt = { issuer: 'https://issuer.example', audience: 'shop', jwksURL: 'https://issuer.example/jwks' };
    const closed = containerOf({ auth: { jwt } });
    expect(closed.environment.SLUICE_ADMIN_SOCKET).toBeUndefined();
  });

  it('has the binary port in the pod and in both client Services', () => {
    const { world, container, environment } = containerOf({ binary: { port: 9000 } });
    expect(environment.SLUICE_BINARY_PORT).toBe('8090');
    expect(container?.ports).toContainEqual({ name: 'binary', containerPort: 8090, protocol: 'TCP' });
    for (const name of ['spot', 'spot-leader']) {
      expect(world.others.get(`Service/${name}`)).toMatchObject({
        spec: { ports: [{ name: 'http' }, { name: 'binary', port: 9000, targetPort: 'binary' }] },
      });
    }
  });

  it('has account limits in the file, other limits in the environment, and a memory limit that grows with maxOpenOrders', () => {
    const limits = { maxOrdersPerAccount: 5, ordersPerSecondPerAccount: 6, maxOpenOrders: 1_250_000, maxPending: 7 };
    const risk = { maxQuantity: '1.5', maxPriceDistance: '5%' };
    const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '0.0001', risk }];
    const accounts = [{ name: 'alice', maxOrders: 1, risk: [{ symbol: 'BTC-EUR', maxNotional: '100' }] }];
    const journal = { fsync: 'EveryBatch' as const, snapshotEvery: 5_000 };
    const { world, container, environment } = containerOf({ limits, symbols, accounts, journal });
    const file = world.others.get('ConfigMap/spot') as { data?: Record<string, string> } | undefined;
    expect(JSON.parse(file?.data?.['symbols.yaml'] ?? '')).toEqual({
      symbols,
      limits: { maxOrdersPerAccount: 5, ordersPerSecondPerAccount: 6 },
      accounts,
    });
    expect(environment).toMatchObject({
      SLUICE_MAX_OPEN_ORDERS: '1250000',
      SLUICE_MAX_PENDING: '7',
      SLUICE_SNAPSHOT_EVERY: '5000',
    });
    expect(container?.resources?.limits?.memory).toBe('1489Mi');
    expect(containerOf({}).container?.resources?.limits?.memory).toBe('512Mi');
    expect(containerOf({ cpu: '2' }).container?.resources?.requests?.cpu).toBe('2');
  });
});

it('scheduling and image failures are reported, but a container that is being created is not', () => {
  const pod = (status: object) => ({ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'p' }, status }) as never;
  const waiting = (reason: string) => pod({ containerStatuses: [{ state: { waiting: { reason, message: 'm' } } }] });
  expect(podFailureOf(waiting('ContainerCreating'))).toBeUndefined();
  expect(podFailureOf(waiting('ImagePullBackOff'))).toEqual({ reason: 'ImagePullBackOff', message: 'p: m' });
  const killed = { exitCode: 137, reason: 'OOMKilled', message: '{"level":"info"}' };
  expect(podFailureOf(pod({ containerStatuses: [{ ready: false, lastState: { terminated: killed } }] }))).toEqual({
    reason: 'MemberFails',
    message: 'A container of pod p exited with code 137: OOMKilled',
    exitLine: 'OOMKilled',
  });
  const failed = { exitCode: 1, message: 'SLUICE_SYMBOL_CHANGED: Why.\n{"level":"info","msg":"stopped"}\n' };
  expect(podFailureOf(pod({ containerStatuses: [{ ready: false, lastState: { terminated: failed } }] }))?.message).toBe(
    'A container of pod p exited with code 1: SLUICE_SYMBOL_CHANGED: Why.',
  );
  const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message: 'no node fits' }];
  expect(podFailureOf(pod({ conditions }))).toEqual({ reason: 'Unschedulable', message: 'p: no node fits' });
});

it('pods meet the restricted Pod Security Standard and may write only their Leases', () => {
  const world = new World();
  world.create(specOf());
  const objects = (world.reconcile()?.apply ?? []).map(({ object }) => object);
  const pod = world.statefulSet?.spec?.template.spec;
  expect(pod?.securityContext).toMatchObject({ runAsNonRoot: true, seccompProfile: { type: 'RuntimeDefault' } });
  for (const container of pod?.containers ?? []) {
    expect(container.securityContext).toEqual({
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    });
  }
  expect(objects.find(({ kind }) => kind === 'Role')).toMatchObject({
    rules: [
      {
        apiGroups: ['coordination.k8s.io'],
        resources: ['leases'],
        resourceNames: ['spot-leader', 'spot-0'],
        verbs: ['get', 'update'],
      },
    ],
  });
});

it.each([
  ['10Gi', 10 * 2 ** 30],
  ['1.5Gi', 1.5 * 2 ** 30],
  ['500M', 500e6],
  ['1e9', 1e9],
  ['2E3', 2e3],
  ['100', 100],
  ['1Ti', 2 ** 40],
  ['x', undefined],
  ['', undefined],
  ['10Xi', undefined],
])('quantity %j is %j bytes', (text, bytes) => {
  expect(quantityBytes(text)).toBe(bytes);
});
