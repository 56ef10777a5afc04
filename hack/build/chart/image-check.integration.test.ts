import { expect, test } from 'vitest';
import { LONG_TAG } from '../../../test-harness/tier.ts';
import { defaultVersion } from '../images/build.ts';
import { emptyCluster } from './testing/installation.ts';
import { REGISTRY } from './testing/render.ts';

const image = `${REGISTRY}/order-book:${defaultVersion}`;

function statefulSet(name: string, admittedImage: string, annotations: object, container = 'order-book') {
  const labels = { 'app.kubernetes.io/name': 'order-book', 'app.kubernetes.io/managed-by': 'sluice' };
  const containers = [
    { name: 'proxy', image: 'proxy:1' },
    { name: container, image: admittedImage },
  ];
  const spec = {
    replicas: 0,
    serviceName: name,
    selector: { matchLabels: labels },
    template: { metadata: { labels }, spec: { containers } },
  };
  return {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { name, namespace: 'shop', labels, annotations },
    spec,
  };
}

test('the image check ignores rewritten images and injected sidecars', {
  tags: LONG_TAG,
  timeout: 600_000,
}, async () => {
  const { kubectl, file, install } = await emptyCluster('sluice-system');
  const items = [
    statefulSet('rewritten', `${image}@sha256:${'a'.repeat(64)}`, { 'sluice.dev/image': image }),
    statefulSet('injected', image, { 'sluice.dev/image': image }),
    statefulSet('injected-backup', image, {}, 'backup'),
  ];
  await kubectl('create', '-f', await file('sets.json', { apiVersion: 'v1', kind: 'List', items }));
  const check = (tag: string) =>
    install({ crds: { install: false }, image: { registry: REGISTRY, tag } }, ['--dry-run=server']);
  await check('');
  await expect(check('other')).rejects.toThrow(`shop/rewritten runs ${image}, which is not in catalog.orderBook`);
});
