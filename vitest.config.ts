import { availableParallelism } from 'node:os';
import { join } from 'node:path';
import { defineConfig } from 'vitest/config';
import { SlowFilesFirst } from './test-harness/slow-files-first.ts';
import { STANDALONE_TESTS } from './test-harness/standalone-tests.ts';
import { byTier, LONG_TAG, TAGS, tier } from './test-harness/tier.ts';

// Disable V8's memory protection keys. V8 can lose track of the code pages that it guards with them, and then aborts:
// nodejs/node#64500.
const execArgv = ['--no-memory-protection-keys'];

/** These tests run alone, because they kill operators and nodes or need the node port of another test. */
const disruptive = ['demo', 'leadership', 'sequence-counter-recovery'].map((name) => `test-e2e/${name}.test.ts`);
/** The fixtures and checkers of the cluster tests. Their own tests need no cluster. */
const clusterTestCode = 'test-e2e/{fixtures,drills/*}';

const shared = {
  execArgv,
  tags: TAGS,
  // Node.js runs the sources directly, as it does outside tests, so Vite transforms nothing and the compile cache applies.
  // `vi.mock` is not available.
  experimental: { viteModuleRunner: false, nodeLoader: false },
  // Raise the timeout of `expect.poll`, because a busy machine can pause for longer than the default of one second. A
  // long timeout only slows down failing tests.
  expect: { poll: { timeout: 30_000 } },
  // The summary of a run has only the message of a failed assertion, not its diff. By default, the message abbreviates
  // any value longer than 40 characters.
  chaiConfig: { truncateThreshold: 200 },
};
// A worker loads each module once for all its files, so a test must restore any global state that it changes.
const isolate = false;
const seedProperties = 'test-harness/seed-properties.ts';

const withProcesses = {
  ...shared,
  isolate,
  setupFiles: [seedProperties],
  // Keeps the state files of standalone counters out of the home directory.
  env: { XDG_STATE_HOME: join(import.meta.dirname, '.cache/state') },
  testTimeout: 300_000,
  hookTimeout: 120_000,
  // Many of these tests wait for a lease or a retry, so additional workers can use the idle time.
  maxWorkers: byTier({ short: 4, long: 3 }),
  // Vitest refuses to run projects with different numbers of workers in one group.
  sequence: { groupOrder: 1 },
};

const onCluster = {
  ...shared,
  globalSetup: ['test-e2e/vitest-global-setup.ts'],
  // The limit only ends a test that hangs. On a slow, busy host, the longest tests take nine minutes.
  testTimeout: 1_200_000,
  hookTimeout: 600_000,
};

// There is one project per environment: unit tests, real processes, a real API server, a real cluster, and disruptive
// tests on that cluster. `npm test` (test-harness/runner) runs them all, after checking lint, types and generated files.
export default defineConfig({
  test: {
    ...(tier === 'short' && { tagsFilter: [`!${LONG_TAG}`] }),
    tags: TAGS,
    sequence: { sequencer: SlowFilesFirst },
    // Used by `make coverage`. Coverage must not fall below the thresholds. RAISE=1 updates them in this file.
    coverage: {
      provider: 'v8',
      include: ['{operator,libraries,workloads,cli}/**/*.ts'],
      exclude: ['**/*.test.ts', '**/testing/**', '**/*.d.ts'],
      reporter: ['text-summary', 'html'],
      reportsDirectory: '.cache/coverage',
      thresholds: {
        // Set the coverage thresholds one percentage point below the measured coverage, because property tests cover
        // different paths on each run.
        autoUpdate: process.env.RAISE === '1' && ((reached: number) => Math.floor(reached) - 1),
        'operator/runtime/**': { lines: 94, branches: 88 },
        'operator/controllers/**': { lines: 97, branches: 93 },
        'workloads/order-book/**': { lines: 90, branches: 85 },
        'workloads/sequence-counter/**': { lines: 82, branches: 72 },
        'libraries/kit/**': { lines: 95, branches: 88 },
        'cli/**': { lines: 38, branches: 49 },
      },
    },
    projects: [
      {
        test: {
          ...shared,
          name: 'unit',
          isolate,
          setupFiles: ['test-harness/forbid-processes.ts', seedProperties],
          // The extra workers use the time in which the others wait for a socket or a disk.
          maxWorkers: availableParallelism() + 2,
          include: [
            '{operator,libraries,workloads,cli,config,hack,test-harness,bench}/**/*.test.ts',
            `${clusterTestCode}/**/*.test.ts`,
          ],
          exclude: ['**/node_modules/**', '**/*.integration.test.ts'],
          // The limit only ends a test that hangs. On a slow, busy host, a simulation can take over a minute.
          testTimeout: 300_000,
          hookTimeout: 60_000,
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'standalone',
          include: [...STANDALONE_TESTS],
          globalSetup: ['test-harness/bundle-programs.ts'],
        },
      },
      {
        test: {
          ...withProcesses,
          name: 'integration',
          include: ['{operator,libraries,workloads,cli,config,hack,test-harness,test-e2e}/**/*.integration.test.ts'],
          exclude: ['**/node_modules/**', ...STANDALONE_TESTS],
          globalSetup: [
            'test-harness/control-plane/vitest-global-setup.ts',
            'test-harness/bundle-programs.ts',
            'hack/build/chart/vitest-global-setup.ts',
          ],
        },
      },
      {
        test: {
          ...onCluster,
          name: 'e2e',
          include: ['test-e2e/*.test.ts'],
          exclude: ['**/node_modules/**', ...disruptive],
          // Each test has its own namespace, so tests can run concurrently. More workers would saturate two cores. The
          // long tier has fewer, because more of its files run several tests at once.
          maxWorkers: byTier({ short: 3, long: 2 }),
          maxConcurrency: 3,
          sequence: { groupOrder: 2 },
        },
      },
      {
        test: {
          ...onCluster,
          name: 'e2e-faults',
          include: disruptive,
          fileParallelism: false,
          sequence: { groupOrder: 3 },
        },
      },
      {
        test: {
          ...onCluster,
          name: 'drills',
          include: ['test-e2e/drills/*.test.ts'],
          // The user chooses the number of rounds, and every wait has its own timeout.
          testTimeout: 0,
          fileParallelism: false,
          sequence: { groupOrder: 4 },
        },
      },
    ],
  },
});
