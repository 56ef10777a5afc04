import { expect, test } from 'vitest';
import { nodeNames, type Shape } from './kind-config.ts';
import { type Observed, repair } from './repair.ts';
import { type ClusterObject, userObjects } from './user-objects.ts';

const objectsOf = (...lines: string[]): ClusterObject[] =>
  lines.map((line) => {
    const [kind = '', name = '', namespace = ''] = line.split(' ');
    return { kind, namespace, name };
  });

const afterDemo = objectsOf(
  ...['default', 'kube-system', 'local-path-storage', 'sluice-system', 'sluice-demo', 'sluice-monitoring'].map(
    (name) => `Namespace ${name}`,
  ),
  'Service kubernetes default',
  'ConfigMap kube-root-ca.crt default',
  'Deployment sluice-operator sluice-system',
  'PersistentVolumeClaim data-spot-2 sluice-demo',
  'Lease invoices-ledger sluice-demo',
);

function clusterOf(shape: Shape, running = true): Observed {
  const names = nodeNames('sluice', shape);
  const nodes = names.map((name) => ({ name, id: name, image: '', running }));
  return { nodes, interrupted: false, outdated: false, ready: running ? new Set(names) : undefined };
}

/** Returns the operations and the error of a command that needs four nodes. Without `objects`, the cluster stays down. */
async function outcomeOf(observed: Observed, objects?: readonly ClusterObject[]): Promise<string[]> {
  const outcome: string[] = [];
  await repair(observed, nodeNames('sluice', 'full'), {
    async startUntil() {
      outcome.push('start');
      return objects !== undefined;
    },
    findUserObjects: async () => objects && userObjects(objects),
    delete: async () => void outcome.push('delete'),
    create: async () => void outcome.push('create'),
  }).catch(({ code }) => outcome.push(code));
  return outcome;
}

test('make test replaces the single node of make demo, also after a reboot', async () => {
  expect(await outcomeOf(clusterOf('single'), afterDemo)).toEqual(['delete', 'create']);
  expect(await outcomeOf(clusterOf('single', false), afterDemo)).toEqual(['start', 'delete', 'create']);
});

test.each([
  'PersistentVolumeClaim data-spot-0 default',
  'Lease invoices-ledger default',
  'Namespace sluice-shop',
  'PersistentVolumeClaim data-mine-0 sluice-demo',
])('a cluster with the %s is not replaced for other nodes, another version or a lost cache', async (line) => {
  const objects = [...afterDemo, ...objectsOf(line)];
  for (const observed of [clusterOf('single'), { ...clusterOf('full'), outdated: true }])
    expect(await outcomeOf(observed, objects)).toEqual(['SLUICE_CLUSTER_IN_USE']);
});

test.each(['single', 'full'] as const)('a %s cluster that starts slowly after a reboot is kept', async (shape) => {
  expect(await outcomeOf(clusterOf(shape, false))).toEqual(['start', 'SLUICE_CLUSTER_BROKEN']);
});

test('a cluster whose creation was interrupted before its API server responded is replaced', async () => {
  expect(await outcomeOf({ ...clusterOf('full', false), interrupted: true })).toEqual(['delete', 'create']);
});
