import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import { type Argument, Command, CommanderError, type Option } from 'commander';
import type { CommandInput, CommandInputs } from '../compare/commands.ts';
import { sortedRecord, sortedSet } from './sorted.ts';
import { captures, type Source } from './sources.ts';

/** How each program that uses commander is started. `extractCommanderPrograms` fails if one is missing here. */
const invocations: readonly (readonly [entryPoint: string, ...args: string[]])[] = [
  ['cli/main.ts'],
  ['cli/kubectl-sluice.ts'],
  ['operator/main.ts'],
  ['workloads/issuer/main.ts'],
  ['workloads/order-book/main.ts'],
  ['workloads/order-book/main.ts', 'admin'],
  ['workloads/order-book/watch/main.ts'],
  ['workloads/order-book/backup/backup-program.ts'],
  ['workloads/order-book/backup/cli/main.ts', 'backups'],
  ['workloads/sequence-counter/main.ts'],
  ['workloads/trade-history/main.ts'],
];

export async function extractCommanderPrograms(
  root: string,
  sources: readonly Source[],
): Promise<[string, CommandInputs][]> {
  const programs: Command[] = [];
  for (const [entryPoint, ...args] of invocations) programs.push(await captureCommand(join(root, entryPoint), args));
  for (const { path, text } of sources) {
    for (const name of captures(text, /(?:new Command|createCommand)\(\s*'([^']+)'/g)) {
      if (programs.flatMap(withSubcommands).some((command) => command.name() === name)) continue;
      throw new Error(`${path} defines the program ${name}. Add its entry point to ${import.meta.filename}.`);
    }
  }
  return programs.flatMap((program) => describeCommand(program));
}

/**
 * Imports a program and returns its commander `Command`, captured just before it would parse its arguments, when all
 * flags are defined. The program is stopped with the error that commander throws after `--help`, and a call to
 * `process.exit` only ends the import.
 */
async function captureCommand(entryPoint: string, args: readonly string[]): Promise<Command> {
  const { parse, parseAsync } = Command.prototype;
  const { argv, exit } = process;
  const stop = new CommanderError(0, 'commander.helpDisplayed', '(outputHelp)');
  const captured: Command[] = [];
  function capture(this: Command): never {
    captured.push(this);
    throw stop;
  }
  Object.assign(Command.prototype, { parse: capture, parseAsync: capture });
  // `--help` keeps a program from starting if it ever stops using commander.
  process.argv = [process.execPath, entryPoint, ...args, '--help'];
  process.exit = () => {
    throw stop;
  };
  try {
    // The URL's query string bypasses Node's module cache, so the entry point is evaluated again for each argument
    // list.
    await import(`${pathToFileURL(entryPoint).href}?${args.join('&')}`);
  } catch (error) {
    if (error !== stop) throw error;
  } finally {
    Object.assign(Command.prototype, { parse, parseAsync });
    Object.assign(process, { argv, exit });
  }
  if (captured[0] === undefined) throw new Error(`${entryPoint} exited without parsing its arguments with commander.`);
  return captured[0];
}

function withSubcommands(command: Command): Command[] {
  return [command, ...command.commands.flatMap(withSubcommands)];
}

/** The inputs of a command and of its subcommands, under each name and alias. */
export function describeCommand(command: Command, parent = ''): [string, CommandInputs][] {
  // A command that lists the flags of its parents in its help also accepts them, and the deprecated ones that are hidden.
  const visible = command.createHelp().visibleGlobalOptions(command);
  const hidden = visible.length === 0 ? [] : (command.parent?.options.filter((option) => option.hidden) ?? []);
  const options = [...visible, ...hidden, ...command.options];
  const inputs = sortedRecord([
    ...command.registeredArguments.map((one, index) => [`argument ${index + 1}`, describeArgument(one)] as const),
    ...options.map((option) => [option.long ?? option.flags, describeOption(option)] as const),
  ]);
  return [command.name(), ...command.aliases()].flatMap((name) => [
    [`${parent}${name}`, inputs],
    ...command.commands.flatMap((subcommand) => describeCommand(subcommand, `${parent}${name} `)),
  ]);
}

function describeArgument(argument: Argument): CommandInput {
  return { value: 'required', ...(argument.required && { mandatory: true }), ...describeValues(argument) };
}

function describeOption(option: Option): CommandInput {
  return {
    ...((option.required || option.optional) && { value: option.required ? 'required' : 'optional' }),
    ...(option.mandatory && option.defaultValue === undefined && { mandatory: true }),
    ...(option.short !== undefined && { short: option.short }),
    ...(option.envVar !== undefined && { env: option.envVar }),
    ...describeValues(option),
  };
}

function describeValues({ variadic, defaultValue, argChoices }: Argument | Option): CommandInput {
  return {
    ...(variadic && { variadic }),
    // For a Boolean flag, a default of false is the same as no default.
    ...(defaultValue !== undefined && defaultValue !== false && { default: defaultValue }),
    ...(argChoices !== undefined && { choices: sortedSet(argChoices) }),
  };
}
