import { parseScraperPeers, type ScraperPeers } from '@sluice/api';
import { describeVersion, METRICS_PORT, variables } from '@sluice/contract';
import { logLevels } from '@sluice/runtime/telemetry';
import { Command, CommanderError, InvalidArgumentError, Option } from 'commander';
import { type PodSecurityIds, podSecurityIdModes } from './controllers/children/pod-security.ts';
import operator from './package.json' with { type: 'json' };

/** Reports an invalid command line. The process prints one line to stderr and exits with code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

export interface OperatorFlags {
  /** Path of the image catalog's YAML file. */
  readonly catalog: string;
  /** Port of /metrics, /healthz and /readyz; 0 picks a free one. */
  readonly metricsPort: number;
  readonly leaderElect: boolean;
  /** Namespace of the leader election Lease and of the records of issued numbers. */
  readonly namespace?: string;
  /** Identity of this process in leader election. It must be unique per pod. */
  readonly identity?: string;
  readonly logLevel: string;
  /** One or more namespaces to watch. If unset, the operator watches all namespaces and also nodes. */
  readonly watchNamespaces?: readonly string[];
  /** URL of the Prometheus server that evaluates the `spec.analysis` queries of AppDeployments. */
  readonly prometheusUrl?: string;
  readonly allowCrossNamespaceQueries?: boolean;
  /** A file with the bearer token for Prometheus. */
  readonly prometheusTokenFile?: string;
  /** The tenant ID for Prometheus, and the header that carries it. */
  readonly prometheusTenant?: string;
  readonly prometheusTenantHeader?: string;
  /** Namespaces in which the operator creates no objects. */
  readonly excludeNamespaces: readonly string[];
  readonly podSecurityIds: PodSecurityIds;
  readonly scraperPeers?: ScraperPeers;
}

/**
 * The maximum number of watched namespaces. Each needs one watch per resource, and a connection supports a limited
 * number of streams.
 */
const MAX_NAMESPACES = 32;

function port(text: string): number {
  if (/^\d{1,5}$/.test(text) && Number(text) <= 65_535) return Number(text);
  throw new InvalidArgumentError('It must be a port from 0 to 65535.');
}

function httpUrl(text: string): string {
  if (/^https?:$/.test(URL.parse(text)?.protocol ?? '')) return text;
  throw new InvalidArgumentError('It must be an HTTP or HTTPS URL such as http://prometheus.monitoring:9090.');
}

function namespaces(text: string): string[] {
  const names = [...new Set(text.split(',').map((name) => name.trim()))];
  const wrong = names.find((name) => !/^[a-z0-9]([-a-z0-9]{0,61}[a-z0-9])?$/.test(name));
  if (wrong !== undefined) {
    const shown = JSON.stringify(wrong.slice(0, 80));
    throw new InvalidArgumentError(
      `It must be a comma-separated list of namespaces; ${shown} is not a valid namespace name.`,
    );
  }
  if (names.length <= MAX_NAMESPACES) return names;
  throw new InvalidArgumentError(`It must list at most ${MAX_NAMESPACES} namespaces, not ${names.length}.`);
}

function scraperPeers(text: string): ScraperPeers {
  const peers = parseScraperPeers(text);
  if (peers !== undefined) return peers;
  throw new InvalidArgumentError(
    'It must be a JSON list of at most 16 NetworkPolicy peers, each with a namespaceSelector and optionally a podSelector, such as [{"namespaceSelector":{"matchLabels":{"team":"monitoring"}}}].',
  );
}

/**
 * Parses the flags, each of which falls back to an environment variable. Returns undefined if the user requested help,
 * after printing it to stdout. Throws a UsageError if the flags are invalid.
 */
export function readFlags(args: readonly string[]): OperatorFlags | undefined {
  const command = new Command('sluice-operator')
    .description(
      'Reconciles AppDeployments, SequenceCounters, OrderBooks, Backups and FleetUpgrades. Uses the in-cluster configuration when it runs in a pod, and the kubeconfig otherwise.',
    )
    .addOption(
      new Option('--catalog <file>', 'path of the image catalog, which maps workload versions to container images')
        .env('SLUICE_CATALOG')
        .makeOptionMandatory(),
    )
    .addOption(
      new Option('--metrics-port <number>', 'port of /metrics, /healthz and /readyz')
        .env('SLUICE_METRICS_PORT')
        .default(METRICS_PORT)
        .argParser(port),
    )
    .addOption(
      new Option('--leader-elect', 'enable leader election; required when running more than one replica')
        .env('SLUICE_LEADER_ELECT')
        .default(false),
    )
    .addOption(
      new Option(
        '--namespace <name>',
        'namespace of the leader election Lease, and of the records of issued numbers (default for those: default)',
      ).env(variables.podNamespace),
    )
    .addOption(new Option('--identity <name>', 'identity of this process in leader election').env(variables.podName))
    .addOption(
      new Option(
        '--watch-namespaces <names>',
        'comma-separated namespaces to watch (default: all); if set, Nodes and FleetUpgrades are not watched',
      )
        .env('SLUICE_WATCH_NAMESPACES')
        .argParser(namespaces),
    )
    .addOption(
      new Option(
        '--exclude-namespaces <names>',
        'comma-separated namespaces in which the operator creates no objects (default: kube-system and the value of --namespace)',
      )
        .env('SLUICE_EXCLUDE_NAMESPACES')
        .argParser(namespaces),
    )
    .addOption(
      new Option(
        '--prometheus-url <address>',
        'URL of the Prometheus server for rollout analysis; $namespace is replaced with the namespace of the AppDeployment',
      )
        .env('SLUICE_PROMETHEUS_URL')
        .argParser(httpUrl),
    )
    .option(
      '--allow-cross-namespace-queries',
      'let the queries of every AppDeployment read all series in Prometheus, not only those of its namespace',
    )
    .addOption(
      new Option('--prometheus-token-file <file>', 'file with a bearer token for Prometheus, read for every query').env(
        'SLUICE_PROMETHEUS_TOKEN_FILE',
      ),
    )
    .addOption(
      new Option(
        '--prometheus-tenant <id>',
        'tenant ID to send to Prometheus; $namespace is replaced with the namespace of the AppDeployment',
      ).env('SLUICE_PROMETHEUS_TENANT'),
    )
    .addOption(
      new Option('--prometheus-tenant-header <name>', 'header that carries the tenant ID (default: X-Scope-OrgID)').env(
        'SLUICE_PROMETHEUS_TENANT_HEADER',
      ),
    )
    .addOption(
      new Option(
        '--pod-security-ids <mode>',
        'user and group IDs of workload pods: fixed sets 65532; platform omits them so that the cluster assigns them, as OpenShift does',
      )
        .env('SLUICE_POD_SECURITY_IDS')
        .default('fixed')
        .choices(podSecurityIdModes),
    )
    .addOption(
      new Option(
        '--scraper-peers <json>',
        'NetworkPolicy peers that may reach the metrics ports of order books and counters, besides labeled scrapers in labeled namespaces',
      )
        .env('SLUICE_SCRAPER_PEERS')
        .argParser(scraperPeers),
    )
    .addOption(
      new Option('--log-level <level>', 'minimum level of log messages')
        .env(variables.logLevel)
        .default('info')
        .choices(logLevels),
    )
    .version(describeVersion(operator.version))
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
  try {
    command.parse(args, { from: 'user' });
  } catch (error) {
    if (!(error instanceof CommanderError)) throw error;
    if (error.exitCode === 0) return undefined;
    throw new UsageError(error.message.replace(/^error: /, '').replaceAll(/\s*\n\s*/g, ' '));
  }
  const { excludeNamespaces, ...flags } = command.opts<Flags>();
  if (flags.leaderElect && flags.namespace === undefined) {
    throw new UsageError(
      '--leader-elect requires --namespace (or POD_NAMESPACE), the namespace of the leader election Lease',
    );
  }
  const own = flags.namespace === undefined ? [] : [flags.namespace];
  return { ...flags, excludeNamespaces: excludeNamespaces ?? ['kube-system', ...own] };
}

type Flags = Omit<OperatorFlags, 'excludeNamespaces'> & Partial<Pick<OperatorFlags, 'excludeNamespaces'>>;
