/** A value in a command line, and the flag or variable that it is given to. */
export interface ArgumentValue {
  readonly value: string;
  readonly label: string;
}

/** A word of a shell command, which may contain quoted parts. */
const WORD = /(?:"[^"]*"|'[^']*'|[^\s"';&|])+/g;

/**
 * Returns the values that a program may log without their flag: those of `-flag=value`, `name=value`, `/flag:value`,
 * `--flag value` and `-fvalue`. An argument may also be a shell command that contains these forms.
 */
export function argumentValues(args: readonly string[]): ArgumentValue[] {
  const commands = args.map((text) => (text.match(WORD) ?? []).map((word) => word.replaceAll(/["']/g, '')));
  return [args, ...commands].flatMap((words) => words.flatMap((word, index) => valuesOf(word, words[index - 1] ?? '')));
}

function valuesOf(word: string, previous: string): ArgumentValue[] {
  const values: ArgumentValue[] = [];
  if (/^-[^=]+$/.test(previous) && !word.startsWith('--')) values.push({ value: word, label: previous });
  // An assignment may be nested, as in `--set=password=value`.
  const labels = /^(?:[\w.-]+=|[-/][\w.-]+:){1,4}/.exec(word)?.[0] ?? '';
  for (const { index } of labels.matchAll(/[=:]/g)) {
    values.push({ value: word.slice(index + 1), label: word.slice(0, index) });
  }
  if (labels === '' && /^-[a-z]./i.test(word)) values.push({ value: word.slice(2), label: '' });
  return values;
}
