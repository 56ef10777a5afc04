import { type BreakingChange, compareEntries, missingFrom, show } from './breaking-change.ts';

/** A flag or a positional argument. */
export interface CommandInput {
  /** Whether the input's value is required or optional. Absent for a Boolean flag, which takes no value. */
  readonly value?: 'required' | 'optional';
  readonly variadic?: true;
  /** Set if the command fails without this flag or argument. */
  readonly mandatory?: true;
  readonly short?: string;
  readonly env?: string;
  readonly default?: unknown;
  /** Set if the default is an expression that the API check cannot evaluate. Such a default is not compared. */
  readonly computedDefault?: true;
  readonly choices?: readonly string[];
}

/** The inputs of a command by long flag (`--port`) or by position (`argument 1`). */
export type CommandInputs = Readonly<Record<string, CommandInput>>;

/** Commands by their full name, such as `kubectl sluice rollout status`. */
export type Commands = Readonly<Record<string, CommandInputs>>;

export function compareCommands(before: Commands, after: Commands): BreakingChange[] {
  return compareEntries(
    before,
    after,
    (command) => ({
      item: `command ${command}`,
      problem: 'was removed or renamed',
      remedy: 'Restore the command. If it was renamed, keep the old name as an alias.',
    }),
    compareInputs,
  );
}

function compareInputs(command: string, before: CommandInputs, after: CommandInputs): BreakingChange[] {
  const change = (name: string, problem: string, remedy: string) => ({
    item: `command ${command} ${name}`,
    problem,
    remedy,
  });
  const newlyMandatory = Object.keys(after).filter((name) => after[name]?.mandatory && !before[name]?.mandatory);
  return [
    ...compareEntries(
      before,
      after,
      (name) => change(name, 'was removed or renamed', 'Keep accepting it. It may be hidden from the help.'),
      (name, old, current) =>
        inputProblems(old, current).map((problem) =>
          change(name, problem, 'Revert the change so that existing command lines keep their meaning.'),
        ),
    ),
    ...newlyMandatory.map((name) => change(name, 'is now required', 'Make it optional or give it a default.')),
  ];
}

function inputProblems(before: CommandInput, after: CommandInput): string[] {
  const problems: string[] = [];
  if (before.value !== after.value && after.value !== 'optional') {
    problems.push(after.value === undefined ? 'no longer takes a value' : 'now requires a value');
  }
  if (before.variadic && !after.variadic) problems.push('no longer takes several values');
  if (before.short !== undefined && before.short !== after.short) problems.push(`lost its short form ${before.short}`);
  if (before.env !== undefined && before.env !== after.env) problems.push(`no longer reads ${before.env}`);
  const hasKnownDefault = !before.mandatory && !before.computedDefault && !after.computedDefault;
  if (hasKnownDefault && show(before.default) !== show(after.default)) {
    problems.push(`changed its default from ${show(before.default)} to ${show(after.default)}`);
  }
  if (after.choices !== undefined) {
    if (before.choices === undefined) problems.push(`now accepts only ${after.choices.join(', ')}`);
    problems.push(...missingFrom(before.choices, after.choices).map((choice) => `no longer accepts ${choice}`));
  }
  return problems;
}
