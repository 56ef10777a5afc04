import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parse } from 'yaml';
import { startControlPlane } from '../../control-plane/index.ts';
import { readKeys } from '../etcd-keys.ts';
import { type Files, jsonFile } from '../fixture-file.ts';
import type { SourceTree } from '../source-tree.ts';
import { specs } from './custom-resource-specs.ts';
import { statuses } from './custom-resource-statuses.ts';

const REGISTRY = '/registry/sluice.dev/';
export const NAMESPACE = 'stored-formats';

/**
 * Creates the samples of `tree` and further objects on an API server with the CRDs of `tree`, and sets their status.
 * Resolves to the objects as etcd stores them, by their keys below REGISTRY.
 */
export async function writeCustomResources(tree: SourceTree, directory: string): Promise<Files> {
  const plane = await startControlPlane({ crds: [join(tree.root, 'crds')] });
  try {
    await plane.kubectl('create', 'namespace', NAMESPACE);
    const samples = join(tree.root, 'config/samples');
    const paths = (await readdir(samples))
      .filter((file) => file !== 'kustomization.yaml')
      .map((file) => join(samples, file));
    for (const { kind, name, spec } of specs) {
      const path = join(directory, `${name}.json`);
      await writeFile(path, jsonFile({ apiVersion: 'sluice.dev/v1alpha1', kind, metadata: { name }, spec }));
      paths.push(path);
    }
    for (const path of paths) {
      const { kind, metadata } = parse(await readFile(path, 'utf8'));
      const patch = JSON.stringify({ status: statuses[kind as keyof typeof statuses] });
      await plane.kubectl('create', '--namespace', NAMESPACE, '--filename', path);
      await plane.kubectl(
        'patch',
        kind,
        metadata.name,
        '--namespace',
        NAMESPACE,
        '--subresource=status',
        '--type=merge',
        '--patch',
        patch,
      );
    }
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
