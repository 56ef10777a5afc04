import type { ImageCatalog } from '@sluice/api';
import { stringify } from 'yaml';
import { defaultVersion } from './build.ts';

/** The images that the operator starts in other people's namespaces. */
export const catalogImages = ['drain', 'order-book', 'sequence-counter'] as const;

/** Images of further versions of the order book, by version. */
export type LaterBooks = ImageCatalog['orderBook'];

/** What the operator's `--catalog` file holds for freshly built images: the default version of each, and `laterBooks`. */
export function imageCatalog(
  refs: Readonly<Record<(typeof catalogImages)[number], string>> & { readonly laterBooks?: LaterBooks },
): ImageCatalog {
  return {
    drain: refs.drain,
    orderBook: { [defaultVersion]: refs['order-book'], ...refs.laterBooks },
    sequenceCounter: { [defaultVersion]: refs['sequence-counter'] },
  };
}

export function catalogYaml(catalog: ImageCatalog): string {
  return stringify(catalog);
}
