/** Operates a fleet at random, and after each step compares the pods with what the manual promises. */
import { AppDeployment, FleetUpgrade } from '@sluice/api';
import { APP_LABEL } from '@sluice/contract';
import { type KubeClient, type KubeObject, Namespace, Pod } from '@sluice/runtime';
import { pick } from './population.ts';

export interface FleetOperations {
  readonly client: KubeClient;
  readonly random: () => number;
  /** Begins the name of each namespace and FleetUpgrade, and is the value of the label `fleet`. */
  readonly prefix: string;
  readonly tenants: number;
  readonly applications: readonly string[];
  readonly steps: number;
  expectEventually(read: () => Promise<unknown>, expected: unknown): Promise<void>;
}

interface Tenant {
  readonly namespace: string;
  readonly isPinned: boolean;
  running: string;
  isSuspended: boolean;
  /** Whether it was suspended while it waited. */
  mayCatchUp: boolean;
  /** The version of the latest release since its installation. */
  released: string | undefined;
}

const apiVersion = 'sluice.dev/v1alpha1';

export async function operateFleet(operations: FleetOperations): Promise<void> {
  const { client, random, prefix, applications, expectEventually } = operations;
  const labels = { fleet: prefix };
  const labelSelector = `fleet=${prefix}`;
  const imageOf = (version: string) => `registry.example/shop:${version}`;
  let merged = '1.0.0';
  let releases = 0;
  const fresh = () => ({ running: merged, isSuspended: false, mayCatchUp: false, released: undefined });
  const tenants = Array.from(
    { length: operations.tenants },
    (_, index): Tenant => ({ namespace: `${prefix}-${index}`, isPinned: index % 10 === 1, ...fresh() }),
  );
  const some = (list: readonly Tenant[]) => list.filter(() => random() < 0.3);

  /** Applies the shared values, as Helm does. */
  async function apply(list: readonly Tenant[]): Promise<void> {
    for (const { namespace, isPinned, isSuspended } of list) {
      const spec = {
        version: merged,
        image: imageOf(merged),
        upgrade: isPinned ? 'Never' : 'Fleet',
        replicas: isSuspended ? 0 : 1,
        ports: [{ name: 'http', containerPort: 8080 }],
        template: { metadata: { labels }, spec: { containers: [{ name: 'app', args: [`--schema=${merged}`] }] } },
      };
      for (const name of applications) {
        const app = { apiVersion, kind: 'AppDeployment', metadata: { namespace, name, labels }, spec };
        await client.apply<KubeObject>(AppDeployment, app, { fieldManager: 'helm' });
      }
    }
  }
  async function merge(): Promise<void> {
    merged = pick(
      random,
      ['1.0.0', '1.1.0', '1.2.0', '2.0.0'].filter((version) => version !== merged),
    );
    await apply(tenants);
  }
  async function release(): Promise<void> {
    const due = tenants.filter((one) => !one.isPinned && !one.isSuspended && one.running !== merged);
    if (due.length === 0) return merge();
    const name = `${prefix}-${++releases}`;
    const spec = {
      kinds: ['AppDeployment'],
      version: merged,
      applications: applications.map((one) => ({ name: one })),
      selector: { matchLabels: labels },
      allowDowngrade: true,
      waves: [10, 100],
      soakSeconds: 0,
      maxConcurrent: 100,
    };
    await client.create<KubeObject>(FleetUpgrade, {
      apiVersion,
      kind: 'FleetUpgrade',
      metadata: { name, labels },
      spec,
    } as KubeObject);
    const isComplete = async () =>
      (await client.get(FleetUpgrade, { namespace: '', name }))?.status?.completionTime !== undefined;
    await expectEventually(isComplete, true);
    for (const tenant of due) tenant.running = merged;
    for (const tenant of tenants) tenant.released = merged;
  }
  async function suspendOrResume(): Promise<void> {
    const chosen = [...new Set([...tenants.filter(({ isSuspended }) => isSuspended), ...some(tenants)])];
    for (const tenant of chosen) tenant.isSuspended = !tenant.isSuspended;
    await apply(chosen);
  }
  async function reinstall(): Promise<void> {
    const chosen = some(tenants);
    const installed = async () =>
      (await client.list(AppDeployment, { labelSelector })).items.filter(({ metadata }) =>
        chosen.some(({ namespace }) => namespace === metadata.namespace),
      );
    for (const {
      metadata: { namespace = '', name, uid = '' },
    } of await installed())
      await client.delete(AppDeployment, { namespace, name }, { preconditions: { uid } });
    await expectEventually(installed, []);
    await apply(chosen.map((tenant) => Object.assign(tenant, fresh())));
  }

  /** Describes each application by its selected version and the images of its pods. */
  async function observed(): Promise<Record<string, string>> {
    const { items: apps } = await client.list(AppDeployment, { labelSelector });
    const { items: pods } = await client.list(Pod, { labelSelector });
    const byApp = Map.groupBy(pods, ({ metadata }) => `${metadata.namespace}/${metadata.labels?.[APP_LABEL]}`);
    const entries = apps.map(({ metadata, status }) => {
      const path = `${metadata.namespace}/${metadata.name}`;
      const images = byApp.get(path)?.map(({ spec }) => spec?.containers[0]?.image) ?? [];
      const isSettled = status?.observedGeneration === metadata.generation && status?.lastRollout?.completionTime;
      return [path, isSettled ? `${status.version} ${images}` : 'not settled'];
    });
    return Object.fromEntries(entries);
  }
  async function check(): Promise<void> {
    for (const tenant of tenants) {
      tenant.mayCatchUp = !tenant.isPinned && tenant.running !== merged && (tenant.isSuspended || tenant.mayCatchUp);
      if (tenant.mayCatchUp && !tenant.isSuspended && tenant.released === merged)
        Object.assign(tenant, { running: merged, mayCatchUp: false });
    }
    const expected = tenants.flatMap(({ namespace, running, isSuspended }) =>
      applications.map((name) => [`${namespace}/${name}`, `${running} ${isSuspended ? '' : imageOf(running)}`]),
    );
    await expectEventually(observed, Object.fromEntries(expected));
  }

  for (const { namespace: name } of tenants)
    await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name } });
  await apply(tenants);
  await check();
  const all = [merge, merge, release, release, suspendOrResume, suspendOrResume, reinstall];
  let remaining: typeof all = [];
  for (let step = 0; step < operations.steps; step++) {
    if (remaining.length === 0) remaining = [...all];
    await remaining.splice(Math.floor(random() * remaining.length), 1)[0]?.();
    await check();
  }
}
