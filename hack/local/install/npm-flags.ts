import { UsageError } from '../../../libraries/kit/program.ts';

/** npm takes the flags before `--` as its own settings, and passes them on only as variables. Throws a UsageError for those. */
export function rejectFlagsTakenByNpm(command: string, names: readonly string[], env: NodeJS.ProcessEnv): void {
  if (names.some((name) => env[`npm_config_${name.replaceAll('-', '_')}`] !== undefined))
    throw new UsageError(`npm did not pass the flags on. Put -- before them, as in \`${command} -- --help\`.`);
}
