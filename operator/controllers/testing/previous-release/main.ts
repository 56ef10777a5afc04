/** Records what the operator of this checkout creates for `specs`. Run it at a release, before the version changes. */

import { writeFileSync } from 'node:fs';
import { OrderBook, SequenceCounter } from '@sluice/api';
import { ConfigMap, type KubeObject, Lease, type Resource, StatefulSet } from '@sluice/runtime';
import repository from '../../../../package.json' with { type: 'json' };
import { installation, type Recording, recordingsFile } from './installation.ts';
import { specs } from './specs.ts';

const childResources: readonly Resource[] = [Lease, ConfigMap, StatefulSet];

function withoutServerFields({ status: _status, ...object }: KubeObject & { status?: unknown }): KubeObject {
  const {
    uid: _uid,
    resourceVersion: _version,
    creationTimestamp: _time,
    generation: _count,
    ...metadata
  } = object.metadata;
  return { ...object, metadata };
}

async function record(resource: Resource, name: string, spec: object): Promise<Recording> {
  const { model, client, reconcile } = installation([repository.version]);
  const object = {
    apiVersion: 'sluice.dev/v1alpha1',
    kind: resource.kind,
    metadata: { namespace: 'shop', name },
    spec,
  };
  const stored = await client.create(resource, object);
  await reconcile();
  return {
    resource: withoutServerFields(stored) as Recording['resource'],
    children: childResources.flatMap((child) => model.objects(child)).map(withoutServerFields),
  };
}

const lines: string[] = [];
for (const resource of [SequenceCounter, OrderBook]) {
  for (const [name, spec] of Object.entries(specs[resource.kind as keyof typeof specs])) {
    lines.push(JSON.stringify(await record(resource, name, spec)));
  }
}
writeFileSync(recordingsFile, `${lines.join('\n')}\n`);
