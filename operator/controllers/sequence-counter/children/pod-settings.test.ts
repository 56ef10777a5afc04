import type { SequenceCounter, SequenceCounterSpec } from '@sluice/api';
import type { StatefulSet } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { readRecordings } from '../../testing/previous-release/installation.ts';
import type { ChildrenInput } from './input.ts';
import { childrenOf } from './objects.ts';
import { hasCurrentTemplate } from './stateful-set.ts';

const stored = readRecordings().find((one) => one.resource.kind === 'SequenceCounter')?.resource as SequenceCounter;
const resource = { ...stored, metadata: { ...stored.metadata, uid: 'counter' } };
const input: ChildrenInput = {
  counter: resource,
  statefulSet: undefined,
  version: resource.spec.version,
  image: 'counter:1',
  replicas: 3,
  memberCount: 3,
  externalStore: undefined,
  storeKey: '',
  defaultCounter: 'default',
};
const counterWith = (spec: Partial<SequenceCounterSpec>) => ({ ...resource, spec: { ...resource.spec, ...spec } });

function setOf(spec: Partial<SequenceCounterSpec>, more: Partial<ChildrenInput> = {}): StatefulSet {
  return childrenOf({ ...input, counter: counterWith(spec), ...more }).at(-1)?.object as StatefulSet;
}
const statefulSet = setOf({});

test('a busy node: a counter requests 100m of CPU', () => {
  expect(statefulSet.spec?.template.spec?.containers[0]?.resources?.requests).toEqual({ cpu: '100m', memory: '128Mi' });
});

test('scaling and a change of the Service replace no pod', () => {
  const scaled = setOf({ replicas: 5, service: { type: 'NodePort' } }, { statefulSet, replicas: 5 });
  expect(scaled.spec?.template).toEqual(statefulSet.spec?.template);
});

test('a change of the pod settings makes the StatefulSet outdated', () => {
  const isUpToDate = (counter: SequenceCounter, live: StatefulSet) =>
    hasCurrentTemplate({ ...input, counter, statefulSet: live });
  const pod = { priorityClassName: 'billing' };
  expect(isUpToDate(resource, statefulSet)).toBe(true);
  expect(isUpToDate(counterWith({ pod }), statefulSet)).toBe(false);
  expect(isUpToDate(counterWith({ pod }), setOf({ pod }))).toBe(true);
  expect(isUpToDate(resource, setOf({ pod }))).toBe(false);
});

test('a change of the installation restarts no ready counter', () => {
  const live = { ...setOf({}), status: { replicas: 2, readyReplicas: 2 } };
  const platform = { imagePullSecrets: [{ name: 'new' }], podSecurityIds: 'platform' } as const;
  expect(setOf({}, { statefulSet: live, platform }).spec).toEqual(live.spec);
});

test('OpenShift restricted-v2: a counter that mounts Secrets leaves fsGroup to the platform', () => {
  const { spec } = setOf({ tls: { secretName: 'tls' } }, { platform: { podSecurityIds: 'platform' } });
  expect(spec?.template.spec?.securityContext).toEqual({
    runAsNonRoot: true,
    seccompProfile: { type: 'RuntimeDefault' },
  });
});
