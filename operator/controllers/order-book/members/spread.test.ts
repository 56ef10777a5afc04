import type { OrderBookSpec } from '@sluice/api';
import type { Pod, StatefulSet } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import type { Observed } from '../observed.ts';
import { bookWith, claimOf, createdSet, observedWith, planned } from '../testing/plans.ts';

const HOST = 'kubernetes.io/hostname';
const ZONE = 'topology.kubernetes.io/zone';

const observe = (spec: Partial<OrderBookSpec>, more: Partial<Observed> = {}): Observed =>
  observedWith(bookWith({ version: '1.1.0', replicas: 3, ...spec }), more);

const onNodes = (...nodes: string[]): Pod[] =>
  nodes.map((nodeName, ordinal) => ({
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name: `spot-${ordinal}` },
    spec: { containers: [], nodeName },
  }));

function requiredIn(observed: Observed) {
  const constraints = createdSet(observed).spec?.template.spec?.topologySpreadConstraints;
  return constraints?.filter(({ whenUnsatisfiable }) => whenUnsatisfiable === 'DoNotSchedule');
}

describe('spread by zone', () => {
  const spread = { topologyKey: ZONE };
  const pods = onNodes('a', 'b', 'c');
  const inZones = (...zones: string[]) => ({ pods, domains: new Map(zones.map((zone, i) => [`spot-${i}`, zone])) });

  test('two zones get one member each', () => {
    expect(requiredIn(observe({ spread }))).toMatchObject([{ topologyKey: ZONE, maxSkew: 1, minDomains: 3 }]);
  });

  test.each([
    [['x', 'y', 'x'], 'SharedDomain'],
    [['x', 'y', 'z'], 'SeparateNodes'],
    [[], 'DomainsUnknown'],
  ])('MembersSpread judges the zones %j as %s', (zones, reason) => {
    const { condition } = planned(observe({ spread, version: '1.0.0' }, inZones(...zones)));
    expect(condition('MembersSpread')?.reason).toBe(reason);
  });

  test('an upgrade in two zones is rejected before a member stops', () => {
    const statefulSet = createdSet(observe({ spread, version: '1.0.0' }));
    const upgrade = (...zones: string[]) => planned(observe({ spread }, { statefulSet, ...inZones(...zones) }));
    expect(upgrade('x', 'y', 'x').condition('Accepted')?.reason).toBe('TooFewDomains');
    expect(upgrade('x', 'y', 'x').find('StatefulSet', 'spot')).toBeUndefined();
    expect(upgrade('x', 'y', 'z').condition('Accepted')?.status).toBe('True');
  });
});

describe('without spread', () => {
  test('the members must use all nodes that they tolerate, of which one is enough', () => {
    const [required, ...others] = requiredIn(observe({})) ?? [];
    expect(required).toMatchObject({ topologyKey: HOST, maxSkew: 1, nodeTaintsPolicy: 'Honor' });
    expect([required?.minDomains, others]).toEqual([undefined, []]);
  });

  test('an upgrade requires separate nodes only of members that have them', () => {
    const statefulSet = createdSet(observe({ version: '1.0.0' }));
    expect(requiredIn(observe({}, { statefulSet, pods: onNodes('a', 'b', 'c') }))).toHaveLength(1);
    expect(requiredIn(observe({}, { statefulSet, pods: onNodes('a', 'a', 'b') }))).toEqual([]);
  });

  test('a member whose volume is on a shared node can restart after nodes were added', () => {
    const message = "0/2 nodes are available: 1 node(s) didn't match pod topology spread constraints.";
    const pendingFor = (seconds: number): Pod => ({
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: { name: 'spot-2', creationTimestamp: new Date(-seconds * 1_000).toISOString() },
      status: { conditions: [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }] },
    });
    const stuck = { statefulSet: createdSet(observe({})), pods: [...onNodes('a', 'a'), pendingFor(60)] };
    expect(requiredIn(observe({}, { ...stuck, claims: [claimOf(2)] }))).toHaveLength(1);
    const bound = { ...claimOf(2), spec: { ...claimOf(2).spec, volumeName: 'local' } };
    const early = observe({}, { ...stuck, pods: [pendingFor(59)], claims: [bound] });
    expect([requiredIn(early)?.length, planned(early).requeueAfterMs]).toEqual([1, 1_000]);
    const relaxed: StatefulSet = createdSet(observe({}, { ...stuck, claims: [bound] }));
    expect(requiredIn(observe({}, { statefulSet: relaxed, pods: onNodes('a', 'b', 'c') }))).toEqual([]);
  });
});
