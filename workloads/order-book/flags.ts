import { apiKeyVariables, bookVariables, historyVariables, variables, WEB_PAGE_VARIABLE } from '@sluice/contract';
import {
  type AccessFlags,
  accessLogOption,
  addAuthOptions,
  addListenOptions,
  addTlsOptions,
  adminSocketOption,
  createCommand,
  integer,
  logLevelOption,
  option,
  plaintextProblem,
  portOption,
  toggle,
  UsageError,
} from '@sluice/kit';
import type { Command } from 'commander';
import type { HistoryAddress } from './api/history-proxy.ts';
import { addBackupOptions, type BackupFlags } from './backup/standalone/flags.ts';
import { SNAPSHOT_EVERY } from './log/store.ts';
import { addPublishOptions, type PublishFlags } from './publishing/flags.ts';

/** The options parsed from the command line and the environment. */
export interface Flags extends AccessFlags, PublishFlags, BackupFlags {
  data: string;
  symbols: string;
  port: number;
  adminPort?: number;
  adminSocket?: string;
  binaryPort?: number;
  maxPending: number;
  maxOpenOrders: number;
  snapshotEvery: number;
  logSocket?: string;
  keys?: string;
  membersDomain?: string;
  region?: string;
  lease?: string;
  namespace?: string;
  pod?: string;
  apiKeySecret?: string;
  publicMarketData?: boolean;
  webPage?: boolean;
  tlsCert?: string;
  tlsKey?: string;
  historyUrl?: string;
  historyCa?: string;
  historyAllowPlaintext?: boolean;
  logLevel: string;
  accessLog?: boolean;
}

export function bookCommand(version: string): Command {
  const command = createCommand(
    'sluice-orderbook',
    'Runs a price-time-priority order book. Every order is written to disk before it is acknowledged.',
    version,
  );
  const options = [
    option(
      '--symbols <file>',
      'YAML file with the list of symbols; required',
      bookVariables.symbols,
    ).makeOptionMandatory(),
    option('--data <folder>', 'directory for the journal and snapshots', variables.data).default('./data'),
    adminSocketOption(),
    portOption('--binary-port', 'port for the high-throughput binary protocol', bookVariables.binaryPort),
    option(
      '--max-pending <number>',
      'maximum number of commands waiting to be written to the journal',
      bookVariables.maxPending,
    )
      .default(10_000)
      .argParser(integer(1, 1_000_000)),
    option(
      '--max-open-orders <number>',
      'maximum number of open orders across all accounts; 250,000 use 65 MB, or 120 MB with non-numeric client order IDs',
      bookVariables.maxOpenOrders,
    )
      .default(250_000)
      .argParser(integer(1, 10_000_000)),
    option(
      '--snapshot-every <number>',
      'number of commands (or trades, if there are more) between snapshots, which shorten the replay at startup',
      bookVariables.snapshotEvery,
    )
      .default(SNAPSHOT_EVERY)
      .argParser(integer(1, 1_000_000_000)),
    option(
      '--log-socket <path>',
      'Unix socket of the Raft sidecar (order-book-log) of a replicated order book; if unset, runs standalone with a journal in --data',
      bookVariables.logSocket,
    ),
    option(
      '--keys <folder>',
      'in Kubernetes: directory for the key with which this member authenticates to the other members',
      bookVariables.keys,
    ),
    option(
      '--members-domain <name>',
      'in Kubernetes: DNS domain that is appended to a member name to form its address',
      bookVariables.membersDomain,
    ),
    option(
      '--region <name>',
      "in Kubernetes: region of this pod's node, used to spread voting members across regions",
      bookVariables.region,
    ),
    option(
      '--lease <name>',
      'in Kubernetes: name of the Lease in which the order book reports its status',
      bookVariables.lease,
    ),
    option('--namespace <name>', 'namespace of the Lease', variables.podNamespace),
    option('--pod <name>', 'name of this pod', variables.podName),
    option(
      '--api-key-secret <file>',
      'file with at least 32 random bytes from which API keys are derived; enables API keys, and requires authentication',
      apiKeyVariables.secret,
    ),
    toggle('--public-market-data', 'serve market data without a token or an API key', apiKeyVariables.publicMarketData),
    toggle(
      '--web-page',
      'serve a web page for trading at / (default: only for a standalone order book on loopback)',
      WEB_PAGE_VARIABLE,
    ),
    accessLogOption(),
    logLevelOption('warn'),
  ];
  for (const one of options) command.addOption(one);
  addPublishOptions(addListenOptions(command));
  const historyOptions = [
    option(
      '--history-url <url>',
      'URL of "sluice-history serve", whose routes this server forwards',
      historyVariables.url,
    ),
    option('--history-ca <pem>', 'CA certificates that verify the history, as PEM text', historyVariables.ca),
    toggle(
      '--history-allow-plaintext',
      'allow http:// for a host other than loopback',
      historyVariables.allowPlaintext,
    ),
  ];
  for (const one of historyOptions) command.addOption(one);
  return addAuthOptions(addTlsOptions(addBackupOptions(command))).addHelpText(
    'after',
    '\nTo watch a running order book in the terminal: sluice-orderbook watch --help\nTo send a request to its admin socket: sluice-orderbook admin --help',
  );
}

/** Returns undefined without `--history-url`. Throws UsageError. */
export function historyFromOptions({
  historyUrl,
  historyCa: ca,
  historyAllowPlaintext,
}: Flags): HistoryAddress | undefined {
  if (historyUrl === undefined) return undefined;
  const url = URL.parse(historyUrl);
  if (url === null || !/^https?:$/.test(url.protocol) || url.href !== `${url.origin}/`)
    throw new UsageError(
      '--history-url must be an http:// or https:// URL without a path, such as http://localhost:8083',
    );
  const plaintext = !historyAllowPlaintext && plaintextProblem([historyUrl], '--history-allow-plaintext');
  if (plaintext) throw new UsageError(`--history-url: ${plaintext}`);
  if (ca?.includes('-----BEGIN CERTIFICATE-----') === false)
    throw new UsageError('--history-ca must be the PEM text of certificates, for example "$(cat ca.crt)"');
  return { url, ca };
}
