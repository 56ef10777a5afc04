import type { OrderBookSpec } from '@sluice/api';
import type { Pod, Service, ServiceAccount, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import type { Observed } from '../observed.ts';
import { bookLabels } from '../spec/names.ts';
import { backup, bookWith, createdSet, leaderLease, observedWith, planned } from '../testing/plans.ts';

type PodSpec = NonNullable<Pod['spec']>;

function childrenWith(spec: Partial<OrderBookSpec>, more: Partial<Observed> = {}) {
  const { find } = planned(observedWith(bookWith({ replicas: 3, backup, ...spec }), more));
  const template = (name: string) => find<StatefulSet>('StatefulSet', name)?.spec?.template;
  const [member, backupPod] = [template('spot'), template('spot-backup')];
  return { find, member, backupPod, pods: [member?.spec, backupPod?.spec] };
}

const containersOf = (pod: PodSpec | undefined) => [...(pod?.initContainers ?? []), ...(pod?.containers ?? [])];
const restore = { bootstrap: { recovery: { orderBookName: 'old' } } };
const source = bookWith({ backup }, 'old');
const zone = { key: 'topology.kubernetes.io/zone', operator: 'In', values: ['a'] };
const nodeAffinity = {
  requiredDuringSchedulingIgnoredDuringExecution: { nodeSelectorTerms: [{ matchExpressions: [zone] }] },
};
const nearGateway = { topologyKey: zone.key, labelSelector: { matchLabels: { app: 'gateway' } } };
const podAffinity = { requiredDuringSchedulingIgnoredDuringExecution: [nearGateway] };

describe('a dedicated node pool', () => {
  const scheduling = {
    nodeSelector: { pool: 'trading' },
    tolerations: [{ key: 'dedicated', operator: 'Exists' as const }],
    priorityClassName: 'trading',
  };

  test('the backup pod follows the members to it, without their pod affinity or resources', () => {
    const resources = { requests: { cpu: 4 } };
    const { member, backupPod } = childrenWith({
      pod: { ...scheduling, resources, affinity: { nodeAffinity, podAffinity } },
    });
    expect(member?.spec).toMatchObject({ ...scheduling, affinity: { nodeAffinity, podAffinity } });
    expect(member?.spec?.affinity?.podAntiAffinity).toBeDefined();
    expect(backupPod?.spec).toMatchObject(scheduling);
    expect(backupPod?.spec?.affinity).toEqual({ nodeAffinity });
    expect(backupPod?.spec?.containers[0]?.resources?.requests?.cpu).toBe('20m');
  });

  test('spec.backup.pod replaces an inherited field, and does not restart the members', () => {
    const moved = childrenWith({ pod: scheduling, backup: { ...backup, pod: { nodeSelector: {} } } });
    expect(moved.backupPod?.spec?.nodeSelector).toEqual({});
    expect(moved.backupPod?.spec?.tolerations).toEqual(scheduling.tolerations);
    expect(moved.member).toEqual(childrenWith({ pod: scheduling }).member);
  });

  test('a restore keeps its affinity to the backup volume in addition to the user’s', () => {
    const { member } = childrenWith({ ...restore, pod: { affinity: { podAffinity } } }, { source, claimHolder: 'old' });
    expect(member?.spec?.affinity?.podAffinity?.requiredDuringSchedulingIgnoredDuringExecution).toMatchObject([
      { topologyKey: 'kubernetes.io/hostname' },
      nearGateway,
    ]);
  });
});

test('private registry: every pod gets the pull secrets of the catalog and of the spec, once each', () => {
  const pod = { imagePullSecrets: [{ name: 'team' }, { name: 'registry' }] };
  const { pods, find } = childrenWith({ pod }, { platform: { imagePullSecrets: [{ name: 'registry' }] } });
  for (const spec of pods) {
    expect(spec?.imagePullSecrets).toBeUndefined();
    const account = find<ServiceAccount>('ServiceAccount', spec?.serviceAccountName ?? '');
    expect(account?.imagePullSecrets).toEqual([{ name: 'registry' }, { name: 'team' }]);
  }
});

describe('a change to the operator’s pull secrets and user IDs', () => {
  const platform = { imagePullSecrets: [{ name: 'new' }], podSecurityIds: 'platform' } as const;
  const before = childrenWith({}, { platform: { imagePullSecrets: [{ name: 'old' }] } });
  const withReady = (readyReplicas: number) => ({
    ...(before.find('StatefulSet', 'spot') as StatefulSet),
    status: { replicas: 3, readyReplicas },
  });

  test('restarts no pod, and reaches the ServiceAccount at once', () => {
    const { member, backupPod, find } = childrenWith({}, { platform, statefulSet: withReady(3) });
    expect([member, backupPod]).toEqual([before.member, before.backupPod]);
    expect(find<ServiceAccount>('ServiceAccount', 'spot')?.imagePullSecrets).toEqual([{ name: 'new' }]);
  });

  test.for([
    ['with the next upgrade', { version: '1.1.0' }, 3],
    ['at once if no pod is ready', {}, 0],
  ] as const)('reaches the pods %s', ([, spec, ready]) => {
    const { member } = childrenWith(spec, { platform, statefulSet: withReady(ready) });
    expect(member).toEqual(childrenWith(spec, { platform }).member);
    expect(member).not.toEqual(before.member);
  });
});

describe('OpenShift restricted-v2', () => {
  const platform = { podSecurityIds: 'platform' } as const;

  test('with platform IDs, no pod or container names a user or a group, and none may run as root', () => {
    const running = childrenWith(restore, { platform, source });
    const live = running.find<StatefulSet>('StatefulSet', 'spot-backup');
    const { find } = planned(
      observedWith(bookWith({}), { platform, backup: { ...observedWith(source).backup, statefulSet: live } }),
    );
    for (const pod of [...running.pods, find<StatefulSet>('StatefulSet', 'spot-backup')?.spec?.template.spec]) {
      expect(pod?.securityContext?.runAsNonRoot).toBe(true);
      expect(JSON.stringify(pod)).not.toMatch(/"(runAsUser|runAsGroup|fsGroup)"/);
    }
  });

  test.for(['fixed', 'platform'] as const)('the IDs in the spec take precedence over mode %s', (podSecurityIds) => {
    const securityContext = { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1_000_680_000 };
    for (const pod of childrenWith({ pod: { securityContext } }, { platform: { podSecurityIds } }).pods) {
      expect(pod?.securityContext).toMatchObject({ ...securityContext, fsGroupChangePolicy: 'Always' });
    }
  });
});

describe('resources', () => {
  const resourcesOf = (spec: Partial<OrderBookSpec>) => childrenWith(spec).member?.spec?.containers[0]?.resources;

  test.for([
    [1_000, '129Mi', '512Mi'],
    [250_000, '251Mi', '512Mi'],
    [1_000_000, '617Mi', '1245Mi'],
  ] as const)('a busy node: the memory request follows a size of %i orders', ([maxOpenOrders, request, limit]) => {
    expect(resourcesOf({ limits: { ...source.spec.limits, maxOpenOrders } })).toEqual({
      requests: { cpu: '100m', memory: request },
      limits: { memory: limit },
    });
  });

  const sidecarCpuOf = (...args: Parameters<typeof childrenWith>) =>
    childrenWith(...args).member?.spec?.initContainers?.[0]?.resources?.requests?.cpu;

  test.for([
    ['100m', '50m'],
    ['2', '400m'],
    ['10m', '10m'],
  ] as const)('with spec.cpu %s, the Raft sidecar requests %s', ([cpu, request]) => {
    const statefulSet = childrenWith({ cpu }).find<StatefulSet>('StatefulSet', 'spot');
    expect([sidecarCpuOf({ cpu }), sidecarCpuOf({ cpu }, { statefulSet })]).toEqual([request, request]);
  });

  test('a Raft sidecar that requests all of spec.cpu keeps doing so until its image changes', () => {
    const statefulSet = structuredClone(childrenWith({}).find('StatefulSet', 'spot')) as Required<StatefulSet>;
    const { metadata, spec } = statefulSet.spec.template;
    delete metadata?.annotations?.['sluice.dev/sidecar-cpu-share'];
    Object.assign(spec?.initContainers?.[0]?.resources?.requests ?? {}, { cpu: '100m' });
    expect(childrenWith({}, { statefulSet }).member).toEqual(statefulSet.spec.template);
    expect(sidecarCpuOf({ cpu: '2' }, { statefulSet })).toBe('2');
    const upgraded = childrenWith({ cpu: '2', version: '1.1.0' }, { statefulSet });
    expect(upgraded.member).toEqual(childrenWith({ cpu: '2', version: '1.1.0' }).member);
    expect(sidecarCpuOf({ cpu: '2', version: '1.1.0' }, { statefulSet })).toBe('400m');
  });

  test('a default yields to a value that contradicts it', () => {
    expect(resourcesOf({ pod: { resources: { requests: { memory: '2Gi' } } } })?.limits).toEqual({ memory: '2Gi' });
    expect(resourcesOf({ cpu: '2', pod: { resources: { limits: { cpu: 1, memory: '200Mi' } } } })?.requests).toEqual({
      cpu: '1',
      memory: '200Mi',
    });
  });

  test('a ResourceQuota that demands limits can be satisfied for every container', () => {
    const resources = { limits: { cpu: 1, 'ephemeral-storage': '100Mi' } };
    const spec = { ...restore, pod: { resources, sidecarResources: resources } };
    const { pods } = childrenWith({ ...spec, backup: { ...backup, pod: { resources } } }, { source });
    const containers = pods.flatMap(containersOf);
    expect(containers.map(({ name }) => name)).toEqual(['recover', 'order-book-log', 'order-book', 'backup']);
    for (const container of containers) {
      expect(container.resources?.limits).toEqual({ cpu: '1', memory: '512Mi', 'ephemeral-storage': '100Mi' });
    }
  });

  test('the garbage collector of the Raft sidecar follows its memory limit', () => {
    const { member } = childrenWith({ pod: { sidecarResources: { limits: { memory: '256Mi' } } } });
    expect(member?.spec?.initContainers?.[0]?.env).toContainEqual({ name: 'GOMEMLIMIT', value: '200MiB' });
  });
});

describe('metadata', () => {
  test('a user’s labels and annotations never replace the operator’s', () => {
    const labels = { team: 'risk', 'app.kubernetes.io/instance': 'other' };
    const { member, find } = childrenWith({ pod: { labels, annotations: { 'sluice.dev/config': 'x', note: 'y' } } });
    expect(member?.metadata?.labels).toEqual({ ...bookLabels('spot'), team: 'risk' });
    expect(member?.metadata?.annotations).toMatchObject({
      note: 'y',
      'sluice.dev/config': expect.not.stringMatching('x'),
    });
    expect(find<StatefulSet>('StatefulSet', 'spot')?.spec?.selector.matchLabels).toEqual(bookLabels('spot'));
  });

  test('the members and the backup pod have separate cloud identities', () => {
    const roleArn = 'arn:aws:iam::111122223333:role/books';
    const target = { s3: { ...backup.target.s3, credentials: 'PodIdentity' as const, roleArn } };
    const { find } = childrenWith({
      serviceAccount: { annotations: { identity: 'members' } },
      backup: { ...backup, target, serviceAccount: { annotations: { note: 'backup' } } },
    });
    const annotationsOf = (name: string) => find<ServiceAccount>('ServiceAccount', name)?.metadata.annotations;
    expect(annotationsOf('spot')).toEqual({ identity: 'members' });
    expect(annotationsOf('spot-backup')).toEqual({ note: 'backup', 'eks.amazonaws.com/role-arn': roleArn });
  });

  test('only the client Service gets the type and annotations, and no pod restarts', () => {
    const service = { type: 'LoadBalancer', annotations: { scheme: 'internal' } } as const;
    const { find, member } = childrenWith({ service, serviceAccount: { labels: { team: 'risk' } } });
    expect(find('Service', 'spot')).toMatchObject({
      metadata: { annotations: service.annotations },
      spec: { type: 'LoadBalancer' },
    });
    for (const name of ['spot-leader', 'spot-read', 'spot-members']) {
      expect(find('Service', name)).toEqual(childrenWith({}).find('Service', name));
    }
    expect(member).toEqual(childrenWith({}).member);
  });

  test('cluster-autoscaler: the socket volume does not block scale-down, and a user can add volumes', () => {
    const key = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';
    expect(childrenWith({}).member?.metadata?.annotations?.[key]).toBe('run');
    const { member } = childrenWith({ pod: { annotations: { [key]: 'istio-envoy' } } });
    expect(member?.metadata?.annotations?.[key]).toBe('run,istio-envoy');
  });
});

test('Istio: the headless Service declares the Raft and peer ports as TCP', () => {
  expect(childrenWith({}).find<Service>('Service', 'spot-members')?.spec?.ports).toMatchObject([
    { name: 'http' },
    { port: 7400, appProtocol: 'tcp' },
    { port: 8443, appProtocol: 'tcp' },
  ]);
});

describe('nodes without region and zone labels', () => {
  const onNodes = (...nodes: (string | undefined)[]): Pod[] =>
    nodes.map((nodeName, ordinal) => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: `spot-${ordinal}` },
      spec: { containers: [], ...(nodeName !== undefined && { nodeName }) },
    }));
  const spreadOn = (pods: Pod[], book = bookWith({ replicas: 3 })) =>
    planned(observedWith(book, { pods })).condition('MembersSpread');

  test('members are spread by host', () => {
    const terms = childrenWith({}).member?.spec?.affinity?.podAntiAffinity;
    expect(terms?.preferredDuringSchedulingIgnoredDuringExecution).toContainEqual({
      weight: 100,
      podAffinityTerm: { topologyKey: 'kubernetes.io/hostname', labelSelector: { matchLabels: bookLabels('spot') } },
    });
  });

  test('a user’s constraints replace the default spreading, and select the members', () => {
    const constraint = { maxSkew: 1, topologyKey: 'rack', whenUnsatisfiable: 'DoNotSchedule' };
    const { member } = childrenWith({ pod: { topologySpreadConstraints: [constraint] } });
    expect(member?.spec?.topologySpreadConstraints).toEqual([
      { ...constraint, labelSelector: { matchLabels: bookLabels('spot') } },
    ]);
    expect(member?.spec?.affinity).toBeUndefined();
  });

  test('MembersSpread names the members that share a node', () => {
    expect(spreadOn(onNodes('a', 'b', 'a'))).toMatchObject({
      status: 'False',
      reason: 'SharedNode',
      message: expect.stringContaining('spot-0, spot-2 share node a'),
    });
    expect(spreadOn(onNodes('a', 'b', 'c'))?.status).toBe('True');
    expect(spreadOn(onNodes('a', undefined, undefined))?.status).toBe('True');
  });

  test('MembersSpread is removed after scaling to one member', () => {
    const { status } = planned(observedWith(bookWith({ replicas: 3 }), { pods: onNodes('a', 'a') }));
    expect(spreadOn(onNodes('a'), { ...bookWith({}), ...(status && { status }) })).toBeUndefined();
  });
});

test('a book is not Ready until its pods have the changed settings', () => {
  const status = { observedGeneration: 1, replicas: 1, readyReplicas: 1, updatedReplicas: 1 };
  const statefulSet = { ...createdSet(observedWith(bookWith({}))), status };
  const conditions = [{ type: 'Ready', status: 'True' }];
  const pods = [{ apiVersion: 'v1', kind: 'Pod', metadata: { name: 'spot-0' }, status: { conditions } }];
  const ready = (spec: Partial<OrderBookSpec>) =>
    planned(observedWith(bookWith(spec), { statefulSet, pods, lease: leaderLease(1) })).condition('Ready')?.reason;
  expect(ready({})).toBe('LeaderServes');
  expect(ready({ pod: { priorityClassName: 'trading' } })).toBe('Progressing');
});
