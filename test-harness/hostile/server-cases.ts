import { AppDeployment, OrderBook } from '@sluice/api';
import {
  apiVersionOf,
  ConfigMap,
  type KubeObject,
  Namespace,
  ReplicaSet,
  type Resource,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
} from '@sluice/runtime';
import { accessCases } from './access-cases.ts';
import { type HostileEnvironment, type ServerCase, until } from './hostile-environment.ts';
import { appText, bookText } from './resources.ts';

export interface ServerCaseOptions {
  /** Number of foreign ConfigMaps to create, each with 250 kB of annotations. */
  readonly foreign: number;
}

type Conditioned = KubeObject & {
  readonly status?: { readonly conditions?: readonly { type: string; reason: string; message: string }[] };
};

const MB = 2 ** 20;
/**
 * Allowed memory growth. It covers uncollected V8 garbage but not cached objects: 1,000 ConfigMaps of 250 kB would take
 * 250 MB.
 */
const GROWTH_MB = 64;
const nested = (levels: number): string => `${'{"a":'.repeat(levels)}1${'}'.repeat(levels)}`;

/** Waits until the resource's `Accepted` condition has one of `reasons`. */
async function expectRejected(
  { cluster: { client } }: HostileEnvironment,
  resource: Resource<Conditioned>,
  key: { namespace: string; name: string },
  ...reasons: string[]
): Promise<void> {
  await until(`${resource.kind} ${key.name} is rejected with ${reasons.join(' or ')}`, async () => {
    const conditions = (await client.get(resource, key))?.status?.conditions ?? [];
    const accepted = conditions.find(({ type }) => type === 'Accepted');
    if (accepted !== undefined && accepted.message.length > 4_096)
      return `a message of ${accepted.message.length} characters`;
    return reasons.includes(accepted?.reason ?? '') || JSON.stringify(conditions);
  });
}

/** Verifies that the operator still reconciles a new, valid AppDeployment. */
async function expectReconciling(environment: HostileEnvironment, name: string): Promise<void> {
  const { namespace, cluster } = environment;
  await environment.createText(AppDeployment, namespace, appText(name));
  await until('the operator still creates the ReplicaSet of a valid AppDeployment', async () => {
    const { items } = await cluster.client.list(ReplicaSet, { namespace });
    return items.some(({ metadata }) => metadata.name.startsWith(`${name}-`)) || `${items.length} ReplicaSets`;
  });
}

/**
 * Returns a test in which the operator receives an invalid object first from a watch, then from the initial list after
 * a restart.
 */
function invalidTemplateCase(name: string, podSpec: string, ...reasons: string[]): ServerCase['run'] {
  return async (environment) => {
    const { namespace } = environment;
    await environment.createText(AppDeployment, namespace, appText(name, podSpec));
    await expectRejected(environment, AppDeployment as Resource<Conditioned>, { namespace, name }, ...reasons);
    await expectReconciling(environment, `${name}-good`);
    await environment.restartOperator();
    await expectReconciling(environment, `${name}-again`);
  };
}

const wrongTypes = ['InvalidTemplate', 'UnsupportedTemplate'];

export function serverCases({ foreign }: ServerCaseOptions): ServerCase[] {
  return [
    { name: 'a template 6,000 levels deep', run: invalidTemplateCase('deep', nested(6_000), 'SpecTooDeep') },
    {
      name: 'a template with a list of 120,000 numbers',
      run: invalidTemplateCase('wide', `{"x":[${Array(120_000).fill('0').join()}]}`, 'SpecTooLarge'),
    },
    {
      name: 'a template whose containers field is a string',
      run: invalidTemplateCase('text', '{"containers":"x"}', ...wrongTypes),
    },
    { name: 'a container that is null', run: invalidTemplateCase('nothing', '{"containers":[null]}', ...wrongTypes) },
    {
      name: 'a template whose initContainers field is an object',
      run: invalidTemplateCase('object', '{"initContainers":{}}', ...wrongTypes),
    },
    {
      name: 'a template with an invalid value of 60 kB',
      run: invalidTemplateCase('long', `{"restartPolicy":"${'x'.repeat(60_000)}"}`, ...wrongTypes),
    },
    {
      name: 'an OrderBook named like a ConfigMap, a ServiceAccount, a Role and a RoleBinding that it does not own',
      run: conflictWithSeveralObjects,
    },
    { name: 'an AppDeployment when the Service IP range is exhausted', run: serviceRangeExhausted },
    ...accessCases,
    {
      name: `${foreign} foreign ConfigMaps with 250 kB of annotations`,
      run: (environment) => manyForeign(environment, foreign),
    },
  ];
}

async function conflictWithSeveralObjects(environment: HostileEnvironment): Promise<void> {
  const { namespace } = environment;
  const metadata = { namespace, name: 'taken' };
  for (const resource of [ConfigMap, ServiceAccount, Role]) {
    await environment.createForeign<KubeObject>(resource, {
      apiVersion: apiVersionOf(resource),
      kind: resource.kind,
      metadata,
    });
  }
  await environment.createForeign(RoleBinding, {
    apiVersion: apiVersionOf(RoleBinding),
    kind: 'RoleBinding',
    metadata,
    roleRef: { apiGroup: RoleBinding.group, kind: 'ClusterRole', name: 'view' },
  });
  await environment.createText(OrderBook, namespace, bookText('taken'));
  await expectRejected(environment, OrderBook as Resource<Conditioned>, { namespace, name: 'taken' }, 'NameTaken');
}

async function serviceRangeExhausted(environment: HostileEnvironment): Promise<void> {
  const { namespace, cluster } = environment;
  const { client } = cluster;
  const crowd = `${namespace}-crowd`;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: crowd } });
  const take = (index: number): Promise<boolean> =>
    client
      .create(Service, {
        apiVersion: 'v1',
        kind: 'Service',
        metadata: { namespace: crowd, name: `s-${index}` },
        spec: { ports: [{ port: 80 }] },
      })
      .then(
        () => true,
        (error: unknown) => {
          if (String(error).includes('range is full')) return false;
          throw error;
        },
      );
  let index = 0;
  while (await take(index)) index++;
  await environment.createText(AppDeployment, namespace, appText('late'));
  await expectRejected(environment, AppDeployment as Resource<Conditioned>, { namespace, name: 'late' }, 'Rejected');
  await client.raw('DELETE', `/api/v1/namespaces/${crowd}/services`);
  await expectReconciling(environment, 'beside-late');
}

async function manyForeign(environment: HostileEnvironment, count: number): Promise<void> {
  const { namespace } = environment;
  const before = environment.operator().residentBytes();
  const annotations = { note: 'x'.repeat(250_000) };
  for (let first = 0; first < count; first += 20) {
    const some = Array.from({ length: Math.min(20, count - first) }, (_, index) => `foreign-${first + index}`);
    await Promise.all(
      some.map((name) =>
        environment.cluster.client.create(ConfigMap, {
          apiVersion: 'v1',
          kind: 'ConfigMap',
          metadata: { namespace, name, annotations },
        }),
      ),
    );
  }
  await expectReconciling(environment, 'beside-foreign');
  const grown = (environment.operator().residentBytes() - before) / MB;
  if (grown > GROWTH_MB)
    throw new Error(
      `The memory of the operator grew by ${Math.round(grown)} MB, more than the limit of ${GROWTH_MB} MB.`,
    );
}
