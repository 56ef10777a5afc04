import { counterVariables, PEER_PORT, variables } from '@sluice/contract';
import {
  type AccessFlags,
  accessLogOption,
  addAuthOptions,
  addListenOptions,
  addTlsOptions,
  createCommand,
  logLevelOption,
  option,
  portOption,
} from '@sluice/kit';
import { type Command, Option } from 'commander';

/** The options parsed from the command line and environment variables. */
export interface Flags extends AccessFlags {
  port: number;
  adminPort?: number;
  data?: string;
  ledger?: string;
  ledgerName: string;
  newLedger: boolean;
  /** The directory that `--state-dir` names, or false for `--no-state-dir`. */
  stateDir?: string | false;
  config?: string;
  kubeconfig?: string;
  peerPort: number;
  podIp: string;
  counter: string[];
  manifest?: string;
  tlsCert?: string;
  tlsKey?: string;
  logLevel?: string;
  accessLog?: boolean;
}

export interface Actions {
  readonly serve: (flags: Flags) => Promise<void>;
  readonly advance: (flags: Flags, targets: readonly string[]) => Promise<void>;
}

const ADVANCE_HELP = `
Select the ledger with --data, or with --ledger and --ledger-name. List every counter.
Add --new-ledger to recreate a ledger that was lost.

Example:
  sluice-counter advance default=1300000 refunds=5000 --data ./data`;

/** Without `actions`, the command only parses its arguments. */
export function counterCommand(version: string, actions?: Actions): Command {
  const command = createCommand('sluice-counter', 'Issues unique sequence numbers over HTTP.', version);
  const options = [
    option(
      '--data <folder>',
      'run standalone and store the ledger (the durable counter state) in this directory',
      variables.data,
    ),
    option(
      '--ledger <address>',
      'run standalone and store the ledger in PostgreSQL (postgres://…), where several processes can share it',
      counterVariables.ledger,
    ),
    new Option('--ledger-name <name>', 'with --ledger: name of the ledger in the database').default('default'),
    new Option(
      '--new-ledger',
      'create a ledger that starts from the beginning; use it only once: with --ledger on the first start, or with --data to start over after the ledger was deleted',
    ).default(false),
    new Option(
      '--state-dir <folder>',
      'with --data or --ledger: keep a copy of the high-water marks here to detect a restored or deleted ledger (default: $XDG_STATE_HOME/sluice-counter or ~/.local/state/sluice-counter)',
    ),
    new Option('--no-state-dir', 'keep no such copy, and accept that a restored ledger can repeat numbers'),
    option(
      '--config <file>',
      'run as a SequenceCounter replica, with this configuration file from the operator',
      counterVariables.config,
    ),
    new Option('--kubeconfig <file>', 'with --config: kubeconfig file to use when running outside the cluster'),
    option(
      '--pod-ip <address>',
      'with --config: IP address that other replicas use to connect to this one',
      variables.podIp,
    ).default('127.0.0.1'),
    portOption(
      '--peer-port',
      'with --config: port for connections from other replicas',
      counterVariables.peerPort,
      PEER_PORT,
    ),
    new Option('--counter <name...>', 'names of the counters to serve').default(['default']),
    new Option(
      '--manifest <file>',
      'with --data or --ledger: SequenceCounter manifest that specifies the counters and their ordering',
    ).conflicts(['counter', 'config']),
    accessLogOption(),
    logLevelOption(),
  ];
  for (const one of options) command.addOption(one);
  command.action((flags: Flags) => actions?.serve(flags));
  command
    .command('advance')
    .description(
      'Advance the counters of a standalone ledger past the given numbers. Use it to resume issuing numbers after a restore from a backup.',
    )
    .argument('[counter=number...]', 'the last used number of each counter; the counter resumes at the next number')
    .addHelpText('after', ADVANCE_HELP)
    .action((targets: string[]) => actions?.advance(command.opts<Flags>(), targets));
  return addAuthOptions(addTlsOptions(addListenOptions(command)));
}
