/**
 * The two test tiers. `make test` runs the short tier and `make test-long` the long one. A test takes part in one of two ways: it scales
 * its workload with `byTier`, or it carries the `long` tag and runs in the long tier only.
 */
export type Tier = 'short' | 'long';

/** The environment variable that carries the tier to every test process. */
export const TIER_VARIABLE = 'SLUICE_TEST_TIER';

/** The Vitest tag of tests that the short tier leaves out. */
export const LONG_TAG = 'long';

/** The Vitest tag of tests that need something that the oldest supported Kubernetes version lacks. */
export const NEWER_KUBERNETES_TAG = 'newer-kubernetes';

/** The Vitest tag of tests that need Linux, for `/proc` or for a loopback address other than 127.0.0.1. */
export const LINUX_TAG = 'linux';

const DRILL_TAGS = ['app-deployment', 'operator', 'order-book', 'sequence-counter'] as const;
/** What a drill disrupts: a kind of resource, or the operator. `--tags-filter` selects drills by these tags. */
export type DrillTag = (typeof DRILL_TAGS)[number];

/** The `tags` option of every Vitest project. */
export const TAGS = [
  { name: LONG_TAG, description: 'Runs in `make test-long` only.' },
  {
    name: NEWER_KUBERNETES_TAG,
    description: 'Skipped on Kubernetes 1.30.',
    skip: process.env.SLUICE_KUBERNETES === '1.30',
  },
  { name: LINUX_TAG, description: 'Skipped on other systems.', skip: process.platform !== 'linux' },
  ...DRILL_TAGS.map((name) => ({ name })),
];

/** An unset or empty value selects the short tier. Throws on any value that is not a tier. */
export function parseTier(value: string | undefined): Tier {
  if (value === undefined || value === '' || value === 'short') return 'short';
  if (value === 'long') return value;
  throw new Error(`Unknown test tier "${value}". Use "short" or "long".`);
}

/** The tier of this process. */
export const tier: Tier = parseTier(process.env[TIER_VARIABLE]);

/** Selects the value for the tier of this process, for example the number of faults to inject. */
export function byTier<T>(values: Readonly<Record<Tier, T>>): T {
  return values[tier];
}

/** Scales the number of random cases of a property or simulation: all of them in the long tier, and a fifth in the short. */
export function cases(count: number): number {
  return byTier({ short: Math.ceil(count / 5), long: count });
}
