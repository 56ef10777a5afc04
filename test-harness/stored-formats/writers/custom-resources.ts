import { join } from 'node:path';
import { startControlPlane } from '../../control-plane/index.ts';
import { readKeys } from '../etcd-keys.ts';
import { type Files, jsonFile } from '../fixture-file.ts';
import { workingTree } from '../source-tree.ts';

const REGISTRY = '/registry/sluice.dev/';
export const NAMESPACE = 'stored-formats';

/** Creates the samples on an API server. Resolves to the objects as etcd stores them, by their keys below REGISTRY. */
export async function writeCustomResources(): Promise<Files> {
  const plane = await startControlPlane({ crds: [join(workingTree.root, 'crds')] });
  try {
    await plane.kubectl('create', 'namespace', NAMESPACE);
    await plane.kubectl('create', '-n', NAMESPACE, '-k', join(workingTree.root, 'config/samples'));
    const stored = [...(await readKeys(plane.etcd, REGISTRY))].map(([key, value]): [string, Buffer] => {
      const object = JSON.parse(value);
      // Field ownership is not part of the schema, and would triple the size of the fixture.
      delete object.metadata.managedFields;
      return [key.slice(REGISTRY.length), jsonFile(object)];
    });
    return new Map(stored);
  } finally {
    await plane.stop();
  }
}
