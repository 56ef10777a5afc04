import { type KindName, kinds } from '@sluice/api';
import type { KubeObject, Resource } from '@sluice/runtime';
import { ApiServerModel, createModelCluster, seededRandom, VirtualClock } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { controllers } from '../../controllers.ts';
import { catalog } from './scenarios/catalog.ts';
import { definitions } from './scenarios/definitions.ts';
import { goodSpecs } from './scenarios/poisons.ts';
import { startInMemory } from './start-in-memory.ts';

// Counts the API requests that a new resource causes, excluding Events. The operator reads each child's name once
// before it creates the first child.

/** Returns the requests that the operator sends for one new resource, formatted like `GET services/a`. */
async function callsFor(kind: KindName): Promise<string[]> {
  const clock = new VirtualClock();
  const random = seededRandom(1);
  const model = new ApiServerModel({ clock, random, crds: definitions, namespaces: ['shop'] });
  const calls: string[] = [];
  const cluster = createModelCluster(model, {
    userAgent: 'operator',
    fault({ method, path }) {
      const [, name = path] = /^[^?]*\/namespaces\/shop\/([^?]*)/.exec(path) ?? [];
      calls.push(`${method} ${name}`);
      return undefined;
    },
  });
  const stop = startInMemory(cluster, controllers({ catalog, excluded: new Set() }), { clock, random });
  await clock.advance(1_000);
  calls.length = 0;
  const resource: Resource = kinds[kind].resource;
  const { group, version } = resource;
  const metadata = { namespace: 'shop', name: 'a' };
  const object = { apiVersion: `${group}/${version}`, kind, metadata, spec: goodSpecs[kind] } as KubeObject;
  await createModelCluster(model, { userAgent: 'user' }).client.create(resource, object);
  await clock.advance(20_000);
  const nonEventCalls = calls.filter((call) => !call.endsWith(' events'));
  await stop();
  return nonEventCalls;
}

test.each([
  // Scaling the ReplicaSet costs one extra read and write: pods are created only after the API server has accepted all
  // other children.
  ['AppDeployment', { reads: 8, writes: 7 }],
  ['OrderBook', { reads: 16, writes: 15 }],
  ['SequenceCounter', { reads: 19, writes: 18 }],
] as const)('a new %s costs %o', async (kind, expected) => {
  const calls = await callsFor(kind);
  const reads = calls.filter((call) => call.startsWith('GET '));
  expect({ reads: reads.length, writes: calls.length - reads.length }, calls.join('\n')).toEqual(expected);
});

test('a counter gets its finalizer before its ledger is created, so that the ledger is always released', async () => {
  const writes = (await callsFor('SequenceCounter')).filter((call) => !call.startsWith('GET '));
  expect(writes.slice(0, 2)).toEqual(['PATCH sequencecounters/a', 'POST leases']);
});
