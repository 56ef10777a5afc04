/** The real AppDeployment and FleetUpgrade controllers with simulated pods. An image with the tag `broken` never starts. */
import { AppDeployment, FleetUpgrade, RESUME_ANNOTATION } from '@sluice/api';
import { APP_LABEL } from '@sluice/contract';
import { Job, type KubeObject, keyOf, Namespace, Pod } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, type Stage, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, onTestFinished } from 'vitest';
import { appDeploymentController } from '../app-deployment/controller.ts';
import { fleetUpgradeController } from '../fleet-upgrade/controller.ts';
import type { Query } from '../fleet-upgrade/error-rates.ts';
import { addNode } from './cluster/nodes.ts';
import { ClusterSimulator } from './cluster/simulator.ts';
import { catalog } from './scenarios/catalog.ts';
import { definitions } from './scenarios/definitions.ts';
import { startInMemory } from './start-in-memory.ts';

const apiVersion = 'sluice.dev/v1alpha1';
export const imageOf = (tag: string) => `registry.example:5000/shop:${tag}`;

/** Parses `customer/application`. The application defaults to `api`. */
export function keyIn(path: string) {
  const [namespace = '', name = 'api'] = path.split('/');
  return { namespace, name };
}

/** Starts applications on version 1.0.0 that have opted in, unless their entry in `specs` changes that. */
export async function fleetCluster(specs: Record<string, object>, measure?: Query) {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock, random, crds: definitions, namespaces: [] });
  const stage: Stage = {
    clock,
    random,
    objects: (resource) => model.objects(resource),
    find: (resource, key) => model.peek(resource, key),
    onWrite: (fn) => void model.onWrite((write) => fn({ ...write, who: write.user, isOperator: false, sentAt: 0 })),
    client: (userAgent) => createModelCluster(model, { userAgent }).client,
  };
  const simulator = new ClusterSimulator(stage, () => ({ sync: async () => {} }));
  const client = stage.client('user');
  const poll = async (pod: Pod) => simulator.kubelets.drainReport(pod);
  const controllers = [
    appDeploymentController({ catalog, poll, fleetUpgrades: true }),
    fleetUpgradeController({ catalog, measure }),
  ];
  const start = () =>
    startInMemory(createModelCluster(model, { userAgent: 'operator' }), controllers, { clock, random });
  let stop = start();
  onTestFinished(async () => {
    await stop();
    expect([...simulator.failures, ...simulator.kubelets.severed]).toEqual([]);
  });
  /** Each pod and Job that was created, as `customer/application tag` and `customer/application gate tag`. */
  const started: string[] = [];
  model.onWrite(({ resource, before, after }) => {
    if (before !== undefined || after === undefined) return;
    if (resource.plural === Pod.plural) started.push(`${pathOf(after)} ${tagOf(after as Pod)}`);
    if (resource.plural !== Job.plural) return;
    const { metadata, spec } = after as Job;
    started.push(`${metadata.namespace}/${metadata.ownerReferences?.[0]?.name} gate ${tagOf(spec?.template as Pod)}`);
    const status = { conditions: [{ type: 'Complete', status: 'True' }] };
    clock.setTimer(5_000, () => void client.mergePatch(Job, keyOf(after), { status }, { subresource: 'status' }));
  });
  await addNode(client, 'worker');

  async function install(path: string, own: object) {
    const metadata = keyIn(path);
    const namespace = { namespace: '', name: metadata.namespace };
    if (model.peek(Namespace, namespace) === undefined)
      await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace.name } });
    const ports = [{ name: 'http', containerPort: 8080 }];
    const defaults = {
      version: '1.0.0',
      image: imageOf('1.0.0'),
      upgrade: 'Fleet',
      ports,
      progressDeadlineSeconds: 30,
    };
    const spec = JSON.parse(JSON.stringify({ ...defaults, ...own }));
    await client.create<KubeObject>(AppDeployment, { apiVersion, kind: 'AppDeployment', metadata, spec } as KubeObject);
  }
  for (const [path, own] of Object.entries(specs)) await install(path, own);
  await clock.advance(20_000);

  /** Changes the version of all applications, as a merge of the shared values does. */
  async function merge(version: string, own: object = {}) {
    for (const app of model.objects(AppDeployment))
      await client.mergePatch(AppDeployment, keyOf(app), { spec: { version, image: imageOf(version), ...own } });
    await clock.advance(20_000);
  }
  const upgradeKey = (version: string) => ({ namespace: '', name: `to-${version}` });
  const statusOf = (version: string) => model.peek(FleetUpgrade, upgradeKey(version))?.status;
  async function release(version: string, own: object = {}, waitMs = 180_000) {
    const applications = [{ name: 'api' }, { name: 'web' }];
    const spec = { kinds: ['AppDeployment'], version, applications, soakSeconds: 10, ...own };
    const metadata = { name: upgradeKey(version).name };
    await client.create<KubeObject>(FleetUpgrade, { apiVersion, kind: 'FleetUpgrade', metadata, spec } as KubeObject);
    await clock.advance(waitMs);
    return statusOf(version);
  }
  async function remove(version: string) {
    const uid = model.peek(FleetUpgrade, upgradeKey(version))?.metadata.uid ?? '';
    await client.delete(FleetUpgrade, upgradeKey(version), { preconditions: { uid } });
  }
  async function resume(version: string) {
    const annotations = { [RESUME_ANNOTATION]: String(clock.now()) };
    await client.mergePatch(FleetUpgrade, upgradeKey(version), { metadata: { annotations } });
  }
  async function edit(path: string, patch: object, waitMs = 90_000) {
    await client.mergePatch(AppDeployment, keyIn(path), patch);
    await clock.advance(waitMs);
  }
  /** Returns the tags that the pods of each application run. */
  function running(): Record<string, string> {
    const byApp = Map.groupBy(model.objects(Pod), pathOf);
    return Object.fromEntries([...byApp].map(([path, pods]) => [path, [...new Set(pods.map(tagOf))].sort().join()]));
  }
  async function whileStopped(action: () => Promise<unknown>) {
    await stop();
    await action();
    stop = start();
    await clock.advance(60_000);
  }
  const app = (path: string) => model.peek(AppDeployment, keyIn(path)) as AppDeployment;
  const podsOf = (path: string) => model.objects(Pod).filter((pod) => pathOf(pod) === path);
  /** Returns the reason of each condition. */
  const reasons = (path: string) =>
    Object.fromEntries(app(path).status?.conditions?.map((one) => [one.type, one.reason]) ?? []);
  const actions = { install, merge, release, remove, resume, edit, whileStopped };
  return { model, client, clock, started, ...actions, running, statusOf, app, podsOf, reasons };
}

function pathOf({ metadata: { namespace = '', labels } }: KubeObject): string {
  return labels?.[APP_LABEL] === 'api' ? namespace : `${namespace}/${labels?.[APP_LABEL]}`;
}

function tagOf({ spec }: Pod): string | undefined {
  return spec?.containers[0]?.image?.split(':').at(-1);
}
