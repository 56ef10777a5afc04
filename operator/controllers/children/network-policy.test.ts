import { type NetworkPolicySpec, RELEASE } from '@sluice/api';
import { type KubeObject, NetworkPolicy } from '@sluice/runtime';
import { describe, expect, test } from 'vitest';
import {
  ISOLATION_ANNOTATION,
  type Isolation,
  isolated,
  isolationOf,
  isolationRejection,
  networkPolicy,
  obsoletePolicy,
} from './network-policy.ts';

const owner = { apiVersion: 'sluice.dev/v1alpha1', kind: 'OrderBook', name: 'spot', uid: 'book', controller: true };

const primary = (spec?: NetworkPolicySpec) => ({
  apiVersion: owner.apiVersion,
  kind: owner.kind,
  metadata: { name: 'spot', namespace: 'shop', uid: 'book' },
  spec: { ...(spec && { networkPolicy: spec }) },
});

function statefulSet(annotations?: Record<string, string>, uid = 'book'): KubeObject {
  const metadata = { name: 'spot', ownerReferences: [{ ...owner, uid }], ...(annotations && { annotations }) };
  return { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata };
}

const marked = (isolation: Isolation) => statefulSet({ [ISOLATION_ANNOTATION]: isolation });

describe('the isolation mode', () => {
  test.each<[string, NetworkPolicySpec | undefined, KubeObject | undefined, string]>([
    ['a new resource', undefined, undefined, 'Managed'],
    ['a new resource that lists clients', { clients: [{ podSelector: {} }] }, undefined, 'Managed'],
    ['a resource whose pods have never had a mode', undefined, statefulSet(), 'NetworkPolicyModeRequired'],
    ['such a resource with mode Managed', { mode: 'Managed' }, statefulSet(), 'Managed'],
    ['such a resource with mode Disabled', { mode: 'Disabled' }, statefulSet(), 'Disabled'],
    ['a previously managed resource without a mode', undefined, marked('Managed'), 'Managed'],
    ['a previously unrestricted resource whose mode is removed', undefined, marked('Disabled'), 'Managed'],
    ['a resource with a foreign StatefulSet of its name', undefined, statefulSet(undefined, 'other'), 'Managed'],
  ])('%s', (_name, spec, observed, expected) => {
    expect(isolationRejection(primary(spec), observed)?.reason ?? isolationOf(primary(spec))).toBe(expected);
  });

  test('the condition names the allowed clients', () => {
    expect(isolated('Managed', 'spot', true)).toMatchObject({ status: 'True', reason: 'Managed' });
    expect(isolated('Managed', 'spot', true).message).toContain('client.sluice.dev/spot: "true"');
    expect(isolated('Managed', 'spot', false)).toMatchObject({ status: 'Unknown', reason: 'NotMade' });
    expect(isolated('Disabled', 'spot', false)).toMatchObject({ status: 'False', reason: 'Disabled' });
  });
});

test('only clients reach client ports, only scrapers in labeled namespaces reach metrics, and only peers reach peer ports', () => {
  const clients = [{ namespaceSelector: { matchLabels: { team: 'risk' } } }];
  const pods = { 'app.kubernetes.io/name': 'sequence-counter', 'app.kubernetes.io/instance': 'spot' };
  const scraper = { matchLabels: { 'metrics.sluice.dev/scraper': 'true' } };
  const ports = { clientPorts: [8080, 8090], peerPorts: [8443] };
  const created = networkPolicy({
    metadata: { name: 'spot' },
    name: 'spot',
    version: RELEASE,
    pods,
    ...ports,
    clients,
  });
  expect((created.object as NetworkPolicy).spec).toEqual({
    podSelector: { matchLabels: pods },
    policyTypes: ['Ingress'],
    ingress: [
      {
        from: [{ podSelector: { matchLabels: { 'client.sluice.dev/spot': 'true' } } }, ...clients],
        ports: [
          { protocol: 'TCP', port: 8080 },
          { protocol: 'TCP', port: 8090 },
        ],
      },
      {
        from: [{ namespaceSelector: scraper, podSelector: scraper }],
        ports: [{ protocol: 'TCP', port: 9090 }],
      },
      { from: [{ podSelector: { matchLabels: pods } }], ports: [{ protocol: 'TCP', port: 8443 }] },
    ],
  });
});

describe('an obsolete NetworkPolicy', () => {
  const policy = (uid: string): NetworkPolicy => ({
    apiVersion: 'networking.k8s.io/v1',
    kind: 'NetworkPolicy',
    metadata: { name: 'spot', namespace: 'shop', ownerReferences: [{ ...owner, uid }] },
  });

  test('is deleted only if the resource owns it', () => {
    const mine = policy('book');
    expect(obsoletePolicy('Disabled', primary(), mine)).toEqual([{ resource: NetworkPolicy, object: mine }]);
    expect(obsoletePolicy('Managed', primary(), mine)).toEqual([]);
    expect(obsoletePolicy('Disabled', primary(), policy('somebody else'))).toEqual([]);
    expect(obsoletePolicy('Disabled', primary(), undefined)).toEqual([]);
  });
});
