import { readFileSync } from 'node:fs';
import type { SequenceCounter, SequenceCounterSpec } from '@sluice/api';
import type { StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { type ChildrenInput, childrenOf, isUpToDate } from './objects.ts';

const fixtures = JSON.parse(
  readFileSync(new URL('../testing/previous-release/a1a18c6.json', import.meta.url), 'utf8'),
) as readonly { readonly resource: SequenceCounter; readonly statefulSet: StatefulSet }[];
const earlier = fixtures.find(({ resource }) => resource.metadata.name === 'counter-jwt');
if (earlier === undefined) throw new Error('the fixture counter-jwt is missing');
const { resource, statefulSet } = earlier;

const input: ChildrenInput = {
  image: statefulSet.spec?.template.spec?.containers[0]?.image ?? '',
  members: 3,
  isolation: 'Managed',
  externalStore: undefined,
  storeKey: '',
};
const counterWith = (spec: Partial<SequenceCounterSpec>) => ({ ...resource, spec: { ...resource.spec, ...spec } });

function setOf(spec: Partial<SequenceCounterSpec>, more: Partial<ChildrenInput> = {}): StatefulSet {
  return childrenOf(counterWith(spec), { ...input, ...more }).at(-1)?.object as StatefulSet;
}
const requestsOf = ({ spec }: StatefulSet) => spec?.template.spec?.containers[0]?.resources?.requests;

test('a busy node: a new counter requests 100m of CPU, and an existing one only once its pods are replaced', () => {
  const current = { cpu: '100m', memory: '128Mi' };
  expect(requestsOf(setOf({}))).toEqual(current);
  const scaled = setOf({ replicas: 5, service: { type: 'NodePort' } }, { live: statefulSet });
  expect(scaled.spec?.template).toEqual(statefulSet.spec?.template);
  const changed = setOf({ leaseDurationSeconds: 15 }, { live: statefulSet });
  expect(requestsOf(changed)).toEqual(current);
  expect(setOf({ leaseDurationSeconds: 15 }, { live: changed })).toEqual(changed);
});

test('a change of the pod settings makes the StatefulSet outdated', () => {
  const pod = { priorityClassName: 'billing' };
  expect(isUpToDate(resource, statefulSet, input)).toBe(true);
  expect(isUpToDate(counterWith({ pod }), statefulSet, input)).toBe(false);
  expect(isUpToDate(counterWith({ pod }), setOf({ pod }), input)).toBe(true);
  expect(isUpToDate(resource, setOf({ pod }), input)).toBe(false);
});

test('a change of the installation restarts no ready counter', () => {
  const live = { ...setOf({}), status: { replicas: 2, readyReplicas: 2 } };
  const platform = { imagePullSecrets: [{ name: 'new' }], podSecurityIds: 'platform' } as const;
  expect(setOf({}, { live, platform }).spec).toEqual(live.spec);
});

test('OpenShift restricted-v2: a counter that mounts Secrets leaves fsGroup to the platform', () => {
  const { spec } = setOf({ tls: { secretName: 'tls' } }, { platform: { podSecurityIds: 'platform' } });
  expect(spec?.template.spec?.securityContext).toEqual({
    runAsNonRoot: true,
    seccompProfile: { type: 'RuntimeDefault' },
  });
});
