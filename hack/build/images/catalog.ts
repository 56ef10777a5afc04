import { catalogKindNames, type ImageCatalog, slugOf } from '@sluice/api';
import { stringify } from 'yaml';
import { defaultVersion } from './build.ts';

/** The images that the operator runs in users' namespaces. */
export const catalogImages = ['drain', ...catalogKindNames.map(slugOf)] as const;

/** Images of additional versions, by version. */
export interface LaterVersions {
  readonly laterBooks?: ImageCatalog['orderBook'];
  readonly laterCounters?: ImageCatalog['sequenceCounter'];
}

/** Returns the operator's `--catalog` contents for freshly built images: the default version of each, and later ones. */
export function imageCatalog(
  refs: Readonly<Record<(typeof catalogImages)[number], string>> & LaterVersions,
): ImageCatalog {
  return {
    drain: refs.drain,
    orderBook: { [defaultVersion]: refs['order-book'], ...refs.laterBooks },
    sequenceCounter: { [defaultVersion]: refs['sequence-counter'], ...refs.laterCounters },
  };
}

export function catalogYaml(catalog: ImageCatalog): string {
  return stringify(catalog);
}
