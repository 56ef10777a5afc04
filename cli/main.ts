/** `deploy-apps ../shop go-app [--registry ghcr.io/team]`: the command-line interface to `deployApps`. */
import { EXIT_USAGE } from '@sluice/contract';
import { systemClock } from '@sluice/runtime';
import { Command, CommanderError, Option } from 'commander';
import { type AppOutcome, type DeployOptions, deployApps } from './deploy/deploy-apps.ts';
import { DEFAULT_NAMESPACE } from './deploy/destination.ts';
import { strategies } from './deploy/release.ts';
import { formatManifest } from './manifests/manifest-files.ts';
import { createScreen, type Step } from './screen/screen.ts';

/** The shell's conventional exit code for a process terminated by SIGINT. */
const EXIT_INTERRUPTED = 130;

interface Flags extends Omit<DeployOptions, 'apps' | 'dryRun'> {
  readonly namespace: string;
  readonly dryRun?: true;
  readonly timeout?: number;
}

const command: Command = new Command('deploy-apps')
  .description('Build apps, roll them out and show their old pods draining.')
  .argument(
    '<apps...>',
    'directories with a Dockerfile and an AppDeployment manifest; in the Sluice repository, also the samples go-app and node-app',
  )
  .option(
    '--version <version>',
    'version to build and roll out (default: the version in the manifest, unless a higher one is running)',
    version,
  )
  .option(
    '--replicas <number>',
    'number of pods of each app (default: the current number, or else the number in the manifest)',
    replicas,
  )
  .option('--downgrade', 'allow a version lower than the running one')
  .addOption(
    new Option('--namespace <name>', 'namespace of the AppDeployments').default(
      DEFAULT_NAMESPACE,
      `that of the manifest, or else that of the context; ${DEFAULT_NAMESPACE} on kind-sluice`,
    ),
  )
  .option(
    '--context <name>',
    'kubeconfig context (default: the current context; kind-sluice in the Sluice repository without --registry)',
  )
  .option('--registry <prefix>', 'push each image to <prefix>/<app>; required unless the cluster is kind', registry)
  .option('--platform <platform>', "platform of the cluster's nodes, such as linux/amd64 (default: that of Docker)")
  .addOption(
    new Option(
      '--strategy <name>',
      'rollout strategy; canary pauses for 30 s at 25% and at 50% (default: the strategy in the manifest)',
    ).choices(Object.keys(strategies)),
  )
  .option('--dry-run', 'print the resources as YAML without applying them')
  .option('--timeout <seconds>', 'maximum time to wait; the rollouts continue afterward', seconds)
  .option('--no-wait', 'exit as soon as the resources are applied')
  .addHelpText(
    'after',
    '\nA running app keeps its replica count unless you pass --replicas. A sample app also keeps its version.\nExits with 0 if every rollout completes and no connection was severed.',
  )
  .exitOverride()
  .configureOutput({ outputError: (text, write) => write(text.replace(/^error: /, 'deploy-apps: ')) });

function version(text: string): string {
  if (/^[0-9A-Za-z]([0-9A-Za-z_.-]{0,38}[0-9A-Za-z])?$/.test(text)) return text;
  return command.error(`error: --version must be a valid image tag of at most 40 characters, but is ${text}`);
}

function registry(text: string): string {
  const prefix = text.replace(/\/+$/, '');
  if (/^[A-Za-z0-9][A-Za-z0-9.-]*(:\d+)?(\/[a-z0-9][a-z0-9._-]*)*$/.test(prefix)) return prefix;
  return command.error(
    `error: --registry must be a host and an optional lower-case path, such as ghcr.io/team, but is ${text}`,
  );
}

function seconds(text: string): number {
  if (/^\d{1,6}$/.test(text)) return Number(text);
  return command.error(`error: --timeout must be a number of seconds, but is ${text}`);
}

function replicas(text: string): number {
  if (/^\d{1,4}$/.test(text) && Number(text) <= 1000) return Number(text);
  return command.error(`error: --replicas must be a number from 0 to 1000, but is ${text}`);
}

function parse(): { apps: string[]; flags: Flags } {
  try {
    command.parse();
    return { apps: command.args, flags: command.opts() };
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    process.exit(error.exitCode === 0 ? 0 : EXIT_USAGE);
  }
}

async function main(): Promise<number> {
  const { apps, flags } = parse();
  // With --dry-run, stdout is reserved for the YAML so that it can be piped.
  const screen = createScreen(systemClock, flags.dryRun ? process.stderr : process.stdout);
  // The progress lines on the screen. They are created on the first progress report, so that notices appear above them.
  const steps = new Map<string, Step>();
  const stop = new AbortController();
  const cancel = new AbortController();
  process.once('SIGINT', () => {
    stop.abort();
    cancel.abort(new Error('interrupted. Nothing was applied'));
  });
  let hasTimedOut = false;
  const expire = (): void => {
    hasTimedOut = true;
    stop.abort();
  };
  if (flags.timeout !== undefined) setTimeout(expire, flags.timeout * 1_000).unref();
  const report = (_line: string, byApp: ReadonlyMap<string, string>): void => {
    for (const [app, line] of byApp) steps.getOrInsertComputed(app, screen.step).update(line);
  };
  let outcomes: AppOutcome[];
  try {
    const { dryRun, timeout: _, namespace, ...options } = flags;
    const print = (object: object): void => console.log(formatManifest(object).trimEnd());
    outcomes = await deployApps({
      ...options,
      ...(command.getOptionValueSource('namespace') !== 'default' && { namespace }),
      ...(dryRun && { dryRun: print }),
      apps,
      report,
      note: (line) => screen.line(line),
      signal: stop.signal,
      cancel: cancel.signal,
    });
  } catch (error) {
    for (const step of steps.values()) step.fail('');
    console.error(`deploy-apps: ${(error as Error).message}`);
    return error === cancel.signal.reason ? EXIT_INTERRUPTED : 1;
  }
  for (const { app, succeeded, line } of outcomes) {
    if (succeeded === false) steps.get(app)?.fail(line);
    else if (succeeded || !flags.wait || flags.dryRun) steps.get(app)?.done(line);
  }
  if (stop.signal.aborted) {
    const namespaces = new Set(outcomes.map(({ namespace }) => namespace));
    const scope = namespaces.size === 1 ? `-n ${[...namespaces].join()}` : '-A';
    console.error(`The rollouts continue. To watch them, run: kubectl ${scope} get appd -w`);
    if (hasTimedOut) console.error(`deploy-apps: timed out after ${flags.timeout} s`);
    return hasTimedOut ? 1 : EXIT_INTERRUPTED;
  }
  return outcomes.some(({ succeeded }) => succeeded === false) ? 1 : 0;
}

process.exit(await main());
