import { LONG_TAG, NEWER_KUBERNETES_TAG, TIER_VARIABLE, type Tier } from '../tier.ts';
import { campaigns, drills, type NamedRun } from './named-runs.ts';

/**
 * A prerequisite besides Node.js. `servers` are the host programs of the integration tests, and `cluster` is a host that
 * can run kind. `traefik` comes from an image registry, or else through micromamba.
 */
export type Need = 'go' | 'servers' | 'cluster' | 'micromamba' | 'traefik';

/**
 * The operating systems on which a stage can run. `unix` is Linux or macOS, for stages that depend on Unix sockets,
 * signals, a shell or paths with forward slashes.
 */
type System = 'any' | 'unix' | 'linux';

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
  /** The Vitest tags of the tests that this stage is expected to skip. Those tests do not count as failed. */
  readonly excludedTags?: readonly string[];
  readonly cwd?: string;
  /** What the preflight checks for this stage. Default: only Node.js. */
  readonly needs?: readonly Need[];
  readonly system: System;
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
export const sources = [
  'operator',
  'libraries',
  'workloads',
  'cli',
  'config',
  'hack',
  'test-harness',
  'bench',
  'test-e2e',
] as const;

/** Parts of the paths of the integration tests that use an API server. */
export const withApiServer: readonly string[] = [
  'operator/',
  'cli/',
  ...['chart', 'generate', 'packages', 'release'].map((folder) => `hack/build/${folder}/`),
  'config/',
  'hack/local/deploy/',
  ...['control-plane', 'docs', 'ipv6', 'leak-check', 'logs'].map((name) => `test-harness/${name}`),
  'stored-formats/custom-resources',
  ...['replica', 'ledger/outside-stores', 'ledger/postgres-pgbouncer', 'testing/faults'].map(
    (name) => `sequence-counter/${name}`,
  ),
];

/** The stages of a tier, the cheapest first and the cluster last. `node` is the Node.js binary that runs this program. */
export function stages(node: string, tier: Tier): readonly Stage[] {
  const all = allStages(node, tier);
  return tier === 'long' ? all : all.filter(({ longOnly }) => longOnly !== true);
}

type StageOptions = Partial<Omit<Stage, 'name' | 'about' | 'command'>>;

/** Returns a function that declares stages with the given defaults. */
function stageWith(defaults: StageOptions) {
  return (name: string, about: string, command: Stage['command'], options?: StageOptions): Stage => ({
    name,
    about,
    command,
    counts: 'one',
    system: 'unix',
    limitMinutes: 60,
    ...defaults,
    ...options,
  });
}

const SERVERS: readonly Need[] = ['go', 'servers'];
const CLUSTER: readonly Need[] = ['go', 'cluster'];

const check = stageWith({ quick: true, limitMinutes: 10 });
const suite = stageWith({ counts: 'vitest' });
const campaign = stageWith({ longOnly: true, limitMinutes: 30 });
const portableCheck = stageWith({ quick: true, limitMinutes: 10, system: 'any' });

/** The scripts of the tools. Their launchers in node_modules/.bin cannot be spawned on Windows. */
const TOOLS = {
  biome: '@biomejs/biome/bin/biome',
  depcruise: 'dependency-cruiser/bin/dependency-cruiser.mjs',
  'gitlab-ci-local': 'gitlab-ci-local/dist/index.js',
  knip: 'knip/bin/knip.js',
  tsc: 'typescript/bin/tsc',
} as const;

function goTests(name: string, about: string, cwd: string, system: System): Stage {
  const options = { needs: ['go'], system, counts: 'go', cwd, looksAt: [`${cwd}/`] } as const;
  return check(name, about, ['go', 'test', '-vet=all', '-json', './...'], options);
}

function allStages(node: string, tier: Tier): readonly Stage[] {
  const bin = (name: keyof typeof TOOLS, ...args: readonly string[]): Stage['command'] => [
    node,
    `node_modules/${TOOLS[name]}`,
    ...args,
  ];
  const gitlabSchema = (name: string, about: string, file: string): Stage => {
    const flags = ['--list', '--state-dir', '.cache/gitlab-ci-local', '--file', file];
    return check(name, about, bin('gitlab-ci-local', ...flags), { looksAt: [file] });
  };
  const vitest = (...projects: readonly string[]): Stage['command'] => [
    node,
    'node_modules/vitest/vitest.mjs',
    'run',
    ...projects.flatMap((project) => ['--project', project]),
  ];
  const drill = (name: string, needs: readonly Need[] = [], file = name): Stage => {
    const command: Stage['command'] = [...vitest('drills'), `test-e2e/drills/${file}.test.ts`];
    return suite(name, (drills[file] as NamedRun).about, command, { needs: [...CLUSTER, ...needs], longOnly: true });
  };
  const namedCampaign = (name: string, options?: StageOptions, runName = name): Stage => {
    const { about, args } = campaigns[runName] as NamedRun;
    return campaign(name, about, [node, ...args], options);
  };
  const onKubernetes = (version: string, options?: StageOptions): Stage =>
    suite(
      `k8s-${version}`,
      `the integration tests that use an API server, on Kubernetes ${version}`,
      // The tests of the long tier run too, but with the workload of the short tier.
      [
        'env',
        `SLUICE_KUBERNETES=${version}`,
        `${TIER_VARIABLE}=short`,
        ...vitest('integration'),
        `--tags-filter=${LONG_TAG} || !${LONG_TAG}`,
        ...withApiServer,
      ],
      { needs: SERVERS, longOnly: true, ...options },
    );
  // On two cores, the long form of these suites takes over an hour, in addition to building what they need.
  const largeSuite = tier === 'long' ? { limitMinutes: 110 } : {};
  const workflows = ['test', 'nightly', 'release'].map((name) => `.github/workflows/${name}.yml`);
  const actionlint = [...workflows, 'docs/pipelines/github.yml'].map((path) => `../../../${path}`);
  const depcruise = ['--config', 'dependency-cruiser.config.ts', '--output-type', 'err-long', ...sources];
  const counterModels = [
    'core/allocator.model',
    'core/roster.model',
    'gapless/gapless-numbers',
    'ledger/movable-ledger',
    'testing/lifecycle/schedule',
  ];
  const page = 'workloads/order-book/page/browser';
  return [
    portableCheck('lint', 'Biome: lint and format', bin('biome', 'check', '.')),
    portableCheck('types', 'TypeScript type check', bin('tsc', '-p', '.')),
    portableCheck('page-types', "TypeScript type check of the order book's web page", bin('tsc', '-p', page), {
      looksAt: [page],
    }),
    portableCheck(
      'imports',
      'import rules and import cycles (test-harness/imports/rules.ts)',
      bin('depcruise', ...depcruise),
    ),
    portableCheck('unused', 'knip: unused files, exports and dependencies', bin('knip', '--no-progress')),
    check('generated', 'generated files match their source', [node, 'hack/build/generate/main.ts', '--check']),
    goTests('go-drain', 'drain agent', 'workloads/drain', 'linux'),
    goTests('go-log', 'Raft sidecar of the order book', 'workloads/order-book-log', 'linux'),
    goTests('go-app', 'Go sample app', 'workloads/go-app', 'unix'),
    portableCheck('github', 'actionlint: GitHub Actions workflows', ['go', 'tool', 'actionlint', ...actionlint], {
      needs: ['go'],
      cwd: 'hack/go/actionlint',
      looksAt: ['.github/', 'hack/go/actionlint/', 'docs/pipelines/'],
    }),
    gitlabSchema('gitlab', 'schema of the GitLab CI pipeline', '.gitlab-ci.yml'),
    gitlabSchema('gitlab-docs', 'schema of the example GitLab CI pipeline', 'docs/pipelines/gitlab-ci.yml'),
    suite('unit', 'unit and property tests, without child processes', vitest('unit'), {
      limitMinutes: tier === 'long' ? 60 : 25,
    }),
    suite('standalone', 'real order book and counter processes, without other servers', vitest('standalone')),
    campaign(
      'model',
      '142,000 fault schedules against the four ordering modes of the counter and its ledger migration, and 2,000 lifecycles with the operator',
      [
        'env',
        'SLUICE_SCHEDULES=20000',
        'SLUICE_LIFECYCLES=2000',
        ...vitest('unit'),
        ...counterModels.map((name) => `sequence-counter/${name}.test.ts`),
      ],
      { counts: 'vitest' },
    ),
    namedCampaign('campaign', {}, 'controllers'),
    namedCampaign('fleet'),
    namedCampaign('book-logsim'),
    namedCampaign('fuzz'),
    namedCampaign('history', { needs: SERVERS }),
    suite('integration', 'real processes and servers on loopback (built on first use)', vitest('integration'), {
      needs: tier === 'long' ? [...SERVERS, 'micromamba'] : SERVERS,
      ...largeSuite,
    }),
    onKubernetes('1.30', { needs: [...SERVERS, 'micromamba'], excludedTags: [NEWER_KUBERNETES_TAG] }),
    onKubernetes('1.37'),
    suite('seeded-bugs', 'every seeded bug makes its test fail', [node, 'test-harness/seeded-bugs/main.ts'], {
      system: 'linux',
      whenGreen: ['--tests-pass'],
      counts: 'one',
    }),
    suite('e2e', 'end-to-end tests on a kind cluster (created on first use)', vitest('e2e', 'e2e-faults'), {
      needs: tier === 'long' ? [...CLUSTER, 'traefik'] : CLUSTER,
      ...largeSuite,
    }),
    drill('alert-drill'),
    drill('drain-injection', ['micromamba']),
    ...['release-gates', 'velero', 'cert-manager', 'prometheus-operator', 'fleet-kind'].map((name) => drill(name)),
    drill('evictions', ['traefik']),
    ...['tenant-release', 'node-drill', 'book-lease', 'dr-drill'].map((name) => drill(name)),
    drill('upgrade', [], 'operator-upgrade'),
    drill('foreign', [], 'foreign-cluster'),
  ];
}
