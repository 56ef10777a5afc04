import { EXIT_USAGE } from '@sluice/contract';
import { printable } from '@sluice/kit/terminal-text';
import { systemClock } from '@sluice/runtime';
import { Command, CommanderError } from 'commander';
import { exitCodeOf, messageOf } from './errors.ts';
import { type ClusterFlags, clusterOptions } from './flags.ts';
import { runKubectl } from './kubectl.ts';
import { createInvocation, type Host, type Invocation, type Session } from './session.ts';

/** Implements a command. It receives commander's arguments, and may resolve to an exit code other than 0. */
type Handler<Context, Args extends unknown[]> = (
  context: Context,
  ...args: Args
) => Promise<number | undefined> | Promise<void>;

export interface Plugin {
  /** The root command. Its cluster flags are accepted before, between and after subcommands. */
  readonly program: Command;
  /** Returns the commander action of a command that needs a cluster. */
  action<Args extends unknown[]>(handler: Handler<Session, Args>): (...args: Args) => Promise<void>;
  /** Returns the commander action of a command that can work without a kubeconfig. */
  localAction<Args extends unknown[]>(handler: Handler<Invocation, Args>): (...args: Args) => Promise<void>;
  /** Runs a command line and resolves to its exit code. Errors are printed, not thrown. */
  run(args: readonly string[]): Promise<number>;
}

/** Adds a command and its subcommands to the plugin. */
export type CommandGroup = (plugin: Plugin) => void;

export function createPlugin(groups: readonly CommandGroup[], overrides: Partial<Host> = {}): Plugin {
  const { stdout, stderr } = process;
  const { signal } = new AbortController();
  const host: Host = { stdout, stderr, signal, clock: systemClock, kubectl: runKubectl, ...overrides };
  const program = createProgram(host);
  let exitCode = 0;
  const plugin: Plugin = {
    program,
    localAction(handler) {
      return async (...args) => {
        exitCode = (await handler(createInvocation(host, program.opts<ClusterFlags>()), ...args)) ?? 0;
      };
    },
    action(handler) {
      return plugin.localAction(({ withSession }, ...args) => {
        return withSession(async (session) => (await handler(session, ...args)) ?? 0);
      });
    },
    async run(args) {
      try {
        await program.parseAsync(expandVersionFlag(args), { from: 'user' });
        return exitCode;
      } catch (error) {
        if (error instanceof CommanderError) return error.exitCode === 0 ? 0 : EXIT_USAGE;
        host.stderr.write(`kubectl sluice: ${printable(messageOf(error))}\n`);
        return exitCodeOf(error);
      }
    },
  };
  for (const addGroup of groups) addGroup(plugin);
  return plugin;
}

/** `--version` cannot be an option of the root command, which would take it away from `set image --version`. */
function expandVersionFlag(args: readonly string[]): readonly string[] {
  return args[0] === '--version' ? ['version', '--client', ...args.slice(1)] : args;
}

function createProgram({ stdout, stderr }: Host): Command {
  const program = new Command('kubectl sluice')
    .description('Inspect, troubleshoot and operate Sluice resources.')
    .addHelpText('after', '\nRun "kubectl sluice --version" to print the version of the plugin.')
    .configureHelp({ showGlobalOptions: true })
    .configureOutput({ writeOut: (text) => stdout.write(text), writeErr: (text) => stderr.write(text) })
    .exitOverride();
  for (const option of clusterOptions()) program.addOption(option);
  return program;
}
