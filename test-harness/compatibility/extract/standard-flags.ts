import type { CommandInput, CommandInputs } from '../compare/commands.ts';
import { sortedRecord } from './sorted.ts';
import { captures, programOf, type Source } from './sources.ts';

type Flag = readonly [command: string, flag: string, input: CommandInput];

/** The flags of the programs that use a standard library: Go's `flag` package or Node's `parseArgs`. */
export function parseStandardFlags(sources: readonly Source[]): [string, CommandInputs][] {
  const flags = sources.flatMap((source) => (source.path.endsWith('.go') ? goFlags(source) : nodeFlags(source)));
  return [
    ...sources.flatMap(goSubcommands).map((command): [string, CommandInputs] => [command, {}]),
    ...Array.from(
      Map.groupBy(flags, ([command]) => command),
      ([command, group]): [string, CommandInputs] => [
        command,
        sortedRecord(group.map(([, flag, input]) => [flag, input])),
      ],
    ),
  ];
}

const GO_FLAG_SET = /\b(?:NewFlagSet|newFlags)\("([\w-]+)"/;
const GO_FLAG =
  /\b\w+\.(?:(String|Bool|Duration|Float64|U?[iI]nt(?:64)?|Text)(?:Var)?|Var|Func|(Bool)Func)\((?:&[^,]+,\s*)?"([\w-]+)",\s*(?:("[^"]*"|[^,"]+),)?/g;

/** A flag belongs to the subcommand whose flag set is created in the same function, and otherwise to the program. */
function goFlags(source: Source): Flag[] {
  if (!/^(import)?\s*"flag"$/m.test(source.text)) return [];
  return source.text.split(/^func /m).flatMap((body) => {
    const subcommand = GO_FLAG_SET.exec(body)?.[1];
    const command = subcommand === undefined ? programOf(source) : `${programOf(source)} ${subcommand}`;
    return Array.from(body.matchAll(GO_FLAG), ([, type, boolFunc, name, fallback]): Flag => {
      const input: CommandInput = {
        ...((type ?? boolFunc) !== 'Bool' && { value: 'required' }),
        ...(type !== undefined && literalDefault(fallback)),
      };
      return [command, `--${name}`, input];
    });
  });
}

/** Returns the subcommands of a Go program, which are the cases of `switch command` in its `main.go`. */
function goSubcommands(source: Source): string[] {
  if (!source.path.endsWith('/main.go')) return [];
  const cases = captures(source.text, /^\tswitch command \{$(.*?)^\t\}/gms).flatMap((body) =>
    captures(body, /^\tcase (.*):$/gm),
  );
  return cases.flatMap((labels) => captures(labels, /"([a-z][\w-]*)"/g)).map((name) => `${programOf(source)} ${name}`);
}

function nodeFlags(source: Source): Flag[] {
  if (!source.text.includes('parseArgs(')) return [];
  const options = source.text.matchAll(/'?([\w-]+)'?: \{\s*type: '(string|boolean)'([^}]*)\}/g);
  return Array.from(options, ([, name, type, rest = '']): Flag => {
    const fallback = literalDefault(/default: ('[^']*'|[^,]+)/.exec(rest)?.[1]);
    return [programOf(source), `--${name}`, { ...(type === 'string' && { value: 'required' }), ...fallback }];
  });
}

/** Records a default only if it is a literal or a duration, so that moving it into a constant is not a change. */
function literalDefault(expression = ''): CommandInput {
  const text = expression.trim();
  if (['', 'false', '""', "''"].includes(text)) return {};
  const quoted = /^["'](.+)["']$/.exec(text)?.[1];
  if (quoted !== undefined) return { default: quoted };
  return /^(true|\d+(\s*\*\s*time\.\w+)?)$/.test(text)
    ? { default: text.replaceAll(' ', '') }
    : { computedDefault: true };
}
