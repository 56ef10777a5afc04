import { defineConfig } from 'vitest/config';
import { SlowFilesFirst } from './hack/test/slow-files-first.ts';
import { LONG_TAG, TAGS, tier } from './hack/test/tier.ts';

// V8 can lose track of its code pages where it guards them with memory protection keys, and ends the process: nodejs/node#64500.
const execArgv = ['--no-memory-protection-keys'];

/** They kill operators and nodes: nothing else may run beside them. */
const disruptive = ['demo', 'leadership', 'operator'].map((name) => `test-e2e/${name}.test.ts`);

const shared = {
  execArgv,
  tags: TAGS,
  // The default of one second is shorter than a pause of a busy machine. A deadline only bounds a test that fails.
  expect: { poll: { timeout: 30_000 } },
};
const seedProperties = 'hack/test/seed-properties.ts';

const onCluster = {
  ...shared,
  globalSetup: ['test-e2e/vitest-global-setup.ts'],
  testTimeout: 600_000,
  hookTimeout: 600_000,
};

// One project per kind of evidence: pure code, a real API server, a real cluster, and what takes that cluster apart.
// `npm test` (hack/test) runs them all, with lint, types and generated files before them.
export default defineConfig({
  test: {
    ...(tier === 'short' && { tagsFilter: [`!${LONG_TAG}`] }),
    tags: TAGS,
    sequence: { sequencer: SlowFilesFirst },
    // `make coverage`. A change may not lower a figure; RAISE=1 writes what was reached into this file.
    coverage: {
      provider: 'v8',
      include: ['{operator,workloads,cli}/**/*.ts'],
      exclude: ['**/*.test.ts', '**/testing/**', 'workloads/order-book-verification/**', '**/*.d.ts'],
      reporter: ['text-summary', 'html'],
      reportsDirectory: '.cache/coverage',
      thresholds: {
        // One point of room: property tests take other ways each time.
        autoUpdate: process.env.RAISE === '1' && ((reached: number) => Math.floor(reached) - 1),
        'operator/runtime/**': { lines: 94, branches: 88 },
        'operator/controllers/**': { lines: 97, branches: 93 },
        'workloads/order-book/**': { lines: 90, branches: 85 },
        'workloads/sequence-counter/**': { lines: 82, branches: 72 },
        'workloads/kit/**': { lines: 95, branches: 88 },
        'cli/**': { lines: 38, branches: 49 },
      },
    },
    projects: [
      {
        test: {
          ...shared,
          name: 'unit',
          setupFiles: ['hack/test/forbid-processes.ts', seedProperties],
          // Vitest leaves one processor free, which is half of a small machine.
          maxWorkers: '100%',
          include: ['{operator,workloads,cli,hack,bench}/**/*.test.ts'],
          exclude: ['**/node_modules/**', '**/*.integration.test.ts'],
          testTimeout: 60_000,
          hookTimeout: 60_000,
        },
      },
      {
        test: {
          ...shared,
          name: 'integration',
          setupFiles: [seedProperties],
          include: ['{operator,workloads,cli,hack}/**/*.integration.test.ts'],
          exclude: ['**/node_modules/**'],
          globalSetup: ['hack/control-plane/vitest-global-setup.ts', 'hack/test/bundle-programs.ts'],
          testTimeout: 120_000,
          hookTimeout: 120_000,
          // Many of these tests wait for a lease or a retry, which a third worker makes use of.
          maxWorkers: 3,
        },
      },
      {
        test: {
          ...onCluster,
          name: 'e2e',
          include: ['test-e2e/**/*.test.ts'],
          exclude: ['**/node_modules/**', ...disruptive],
          // Each test has its own namespace. On two cores, more pods starting at once make the control plane miss its leases.
          maxWorkers: 2,
          maxConcurrency: 3,
          sequence: { groupOrder: 1 },
        },
      },
      {
        test: {
          ...onCluster,
          name: 'e2e-faults',
          include: disruptive,
          fileParallelism: false,
          sequence: { groupOrder: 2 },
        },
      },
    ],
  },
});
