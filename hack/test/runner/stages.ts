import type { Tier } from '../tier.ts';

/** One stage of `make test`: a command and the way its result is counted. */
export interface Stage {
  readonly name: string;
  /** A description of the stage for the progress line. */
  readonly about: string;
  readonly command: readonly [string, ...string[]];
  /**
   * How the stage's tests are counted: `one` counts the command as a single test, `vitest` reads Vitest's JSON report,
   * and `go` reads the output of `go test -json`.
   */
  readonly counts: 'one' | 'vitest' | 'go';
  /** Extra arguments that are passed if all earlier stages have run and passed. */
  readonly whenGreen?: readonly string[];
  readonly cwd?: string;
  /** What the preflight checks for this stage. `servers` and `cluster` include Go. Default: only Node.js. */
  readonly needs?: 'go' | 'servers' | 'cluster';
  /** The command is killed and counted as failed after this many minutes. */
  readonly limitMinutes: number;
  /** The stage takes only seconds. It runs in parallel with other quick stages and prints output only on failure. */
  readonly quick?: true;
  /** The stage runs in the long tier only. */
  readonly longOnly?: true;
  /** Path prefixes that the stage checks. `make check` skips it if no such file changed. Default: all files. */
  readonly looksAt?: readonly string[];
}

/** The folders that contain the project's TypeScript sources. */
export const sources = ['operator', 'workloads', 'cli', 'hack', 'bench', 'test-e2e'] as const;

/** The stages of a tier, the cheapest first and the cluster last. `node` is the Node.js binary that runs this program. */
export function stages(node: string, tier: Tier): readonly Stage[] {
  const all = allStages(node, tier);
  return tier === 'long' ? all : all.filter(({ longOnly }) => longOnly !== true);
}

function allStages(node: string, tier: Tier): readonly Stage[] {
  const vitest = (...projects: readonly string[]): Stage['command'] => [
    node,
    'node_modules/vitest/vitest.mjs',
    'run',
    ...projects.flatMap((project) => ['--project', project]),
  ];
  const drill = (name: string, about: string, file = name): Stage => ({
    name,
    about,
    needs: 'cluster',
    command: [...vitest('drills'), `test-e2e/drills/${file}.test.ts`],
    counts: 'vitest',
    limitMinutes: 60,
    longOnly: true,
  });
  const goTest: Stage['command'] = ['go', 'test', '-vet=all', '-json', './...'];
  return [
    {
      name: 'lint',
      about: 'Biome: lint and format',
      command: ['node_modules/.bin/biome', 'check', '.'],
      counts: 'one',
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'types',
      about: 'TypeScript type check',
      command: ['node_modules/.bin/tsc', '-p', '.'],
      counts: 'one',
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'imports',
      about: 'import rules and import cycles (hack/test/imports/folders.ts)',
      command: [
        'node_modules/.bin/depcruise',
        '--config',
        'dependency-cruiser.config.ts',
        '--output-type',
        'err-long',
        ...sources,
      ],
      counts: 'one',
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'generated',
      about: 'CRDs, references, samples and dashboards match their source',
      command: [node, 'hack/build/generate/main.ts', '--check'],
      counts: 'one',
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'api',
      about: 'the public API is compatible with hack/test/compatibility/snapshot',
      command: [node, 'hack/test/compatibility/main.ts'],
      counts: 'one',
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'go-drain',
      about: 'drain agent',
      needs: 'go',
      command: goTest,
      counts: 'go',
      cwd: 'workloads/drain',
      looksAt: ['workloads/drain/'],
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'go-log',
      about: 'Raft sidecar of the order book',
      needs: 'go',
      command: goTest,
      counts: 'go',
      cwd: 'workloads/order-book-log',
      looksAt: ['workloads/order-book-log/'],
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'go-app',
      about: 'Go sample app',
      needs: 'go',
      command: goTest,
      counts: 'go',
      cwd: 'workloads/go-app',
      looksAt: ['workloads/go-app/'],
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'github',
      about: 'actionlint: GitHub Actions workflows',
      needs: 'go',
      command: [
        'go',
        'tool',
        'actionlint',
        ...[
          '.github/workflows/test.yml',
          '.github/workflows/nightly.yml',
          '.github/workflows/release.yml',
          'docs/pipelines/github.yml',
        ].map((path) => `../../../${path}`),
      ],
      counts: 'one',
      cwd: 'hack/go/actionlint',
      looksAt: ['.github/', 'hack/go/actionlint/', 'docs/pipelines/'],
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'gitlab',
      about: 'schema validation of the GitLab CI pipeline',
      command: ['node_modules/.bin/gitlab-ci-local', '--list', '--state-dir', '.cache/gitlab-ci-local'],
      looksAt: ['.gitlab-ci.yml'],
      counts: 'one',
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'gitlab-docs',
      about: 'schema validation of the example GitLab CI pipeline in the docs',
      command: [
        'node_modules/.bin/gitlab-ci-local',
        ...['--list', '--state-dir', '.cache/gitlab-ci-local', '--file', 'docs/pipelines/gitlab-ci.yml'],
      ],
      looksAt: ['docs/pipelines/'],
      counts: 'one',
      limitMinutes: 10,
      quick: true,
    },
    {
      name: 'unit',
      about: 'unit and property tests, without child processes',
      command: vitest('unit'),
      counts: 'vitest',
      limitMinutes: 25,
    },
    {
      name: 'model',
      about: '102,000 fault schedules against the four ordering modes of the counter and its ledger migration',
      command: [
        'env',
        'SLUICE_SCHEDULES=20000',
        ...vitest('unit'),
        ...['core/allocator.model', 'ledger/gapless', 'ledger/movable-ledger'].map(
          (name) => `sequence-counter/${name}.test.ts`,
        ),
      ],
      counts: 'vitest',
      limitMinutes: 20,
      longOnly: true,
    },
    {
      name: 'campaign',
      about: 'fault campaign against the three controllers, on a simulated API server',
      command: [node, 'operator/controllers/testing/campaign-runner/main.ts'],
      counts: 'one',
      limitMinutes: 20,
      longOnly: true,
    },
    {
      name: 'fleet',
      about: 'FleetUpgrades of random fleets, on a simulated API server',
      command: [node, 'operator/controllers/fleet-upgrade/testing/main.ts'],
      counts: 'one',
      limitMinutes: 30,
      longOnly: true,
    },
    {
      name: 'book-logsim',
      about: 'fault campaign against three order book members, on a simulated replicated log',
      command: [node, 'workloads/order-book-verification/members/main.ts', '--runs', '200', '--seed', '1'],
      counts: 'one',
      limitMinutes: 20,
      longOnly: true,
    },
    {
      name: 'fuzz',
      about: 'coverage-guided fuzzing of the REST and binary parsers of the order book',
      command: [node, 'workloads/order-book-verification/fuzz/main.ts', '--minutes', '10'],
      counts: 'one',
      limitMinutes: 20,
      longOnly: true,
    },
    {
      name: 'history',
      about: '200,000 trades through the trade history, while its parts are killed',
      needs: 'servers',
      command: [node, 'workloads/trade-history/testing/drill/main.ts'],
      counts: 'one',
      limitMinutes: 30,
      longOnly: true,
    },
    {
      name: 'integration',
      about: 'real processes and servers on loopback (built on first use)',
      needs: 'servers',
      command: vitest('integration'),
      counts: 'vitest',
      limitMinutes: 60,
    },
    {
      name: 'seeded-bugs',
      about: `${tier === 'long' ? 'every seeded bug' : 'one seeded bug per guarantee'} makes its test fail`,
      needs: 'servers',
      command: [node, 'hack/test/seeded-bugs/main.ts', ...(tier === 'long' ? [] : ['--sample'])],
      whenGreen: ['--tests-pass'],
      counts: 'one',
      limitMinutes: 60,
    },
    {
      name: 'e2e',
      about: 'end-to-end tests on a kind cluster (created on first use)',
      needs: 'cluster',
      command: vitest('e2e', 'e2e-faults'),
      counts: 'vitest',
      limitMinutes: 60,
    },
    drill('alert-drill', 'faults on the kind cluster, each followed from its alert to its remedy'),
    drill('fleet-kind', 'FleetUpgrades of order books and counters, under load on the kind cluster'),
    drill('node-drill', 'healthy nodes and a slow disk, under load on the kind cluster'),
    drill('dr-drill', 'the loss of a second kind cluster, and the promotion of its standby'),
    drill(
      'upgrade',
      'an upgrade from the previous release to the chart, under load on the kind cluster',
      'operator-upgrade',
    ),
    drill('foreign', 'a release on a second, IPv6-only kind cluster with restrictive settings', 'foreign-cluster'),
  ];
}
