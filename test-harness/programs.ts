import { join, resolve } from 'node:path';

/** The programs that integration tests start many times. */
export const BUNDLED_PROGRAMS = ['order-book', 'sequence-counter', 'trade-history'] as const;

/** The environment variable that names the folder with the bundles of the current test run. */
export const BUNDLES_VARIABLE = 'SLUICE_TEST_BUNDLES';

/** The environment variable that names a folder in which the stages of one `make test` share their bundles. */
export const SHARED_BUNDLES_VARIABLE = 'SLUICE_TEST_SHARED_BUNDLES';

/**
 * The entry module of a program. Within the standalone and integration projects this is the bundle that its image would hold, which starts several times
 * faster than the sources. Elsewhere it is the source file.
 */
export function programPath(name: (typeof BUNDLED_PROGRAMS)[number]): string {
  const bundles = process.env[BUNDLES_VARIABLE];
  if (bundles === undefined) return resolve(import.meta.dirname, '../workloads', name, 'main.ts');
  return join(bundles, name, 'main.js');
}
