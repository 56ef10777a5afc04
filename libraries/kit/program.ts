import { EXIT_USAGE } from '@sluice/contract';
import { CodedError } from './coded-error.ts';
import { printable } from './terminal-text.ts';

/** The command line or a configuration file is invalid. The program prints one line to stderr and exits with code 2. */
export class UsageError extends Error {
  override readonly name = 'UsageError';
}

/**
 * Runs a program's `main` and exits if it throws: with code 2 for a usage error, and otherwise 1. An error that the
 * user can fix is printed as one line, and a bug with its stack trace.
 */
export async function runProgram(main: () => Promise<void>): Promise<void> {
  try {
    await main();
  } catch (error) {
    const { code, text } = exitOf(error);
    if (text !== '') process.stderr.write(`${text.split('\n').map(printable).join('\n')}\n`);
    process.exit(code);
  }
}

/** Exported for tests: the exit code and the text on stderr for an error. */
export function exitOf(error: unknown): { code: number; text: string } {
  if (!(error instanceof Error)) return { code: 1, text: String(error) };
  if (error instanceof UsageError) return { code: EXIT_USAGE, text: oneLine(error.message) };
  if (error.name === 'CommanderError' || error.name === 'InvalidArgumentError') return commanderExit(error);
  if (error instanceof CodedError) return { code: 1, text: oneLine(`${error.code}: ${error.message}`) };
  const { code, port, path, address, hostname } = error as SystemError;
  switch (code) {
    case 'EADDRINUSE':
      return {
        code: 1,
        text: `Port ${port} on ${address} is in use: stop the process that is using it, or choose another port.`,
      };
    case 'EADDRNOTAVAIL':
      return {
        code: 1,
        text: `Cannot listen on ${address}: the address is not assigned to this host. Choose another address.`,
      };
    case 'ENOTFOUND':
    case 'EAI_AGAIN':
      return {
        code: 1,
        text: `The hostname ${hostname} cannot be resolved (${code}): specify another hostname or an IP address.`,
      };
    // The command line specifies an unusable path or port, which is a usage error like an unknown flag.
    case 'EACCES':
    case 'EPERM':
    case 'EROFS': {
      const why = code === 'EROFS' ? 'The file system is read-only' : 'Permission denied';
      return {
        code: EXIT_USAGE,
        text: `${why} for ${path ?? `port ${port}`}: choose a ${path === undefined ? 'port that this user can bind' : 'path that this user can write to'}.`,
      };
    }
    case 'EEXIST':
    case 'ENOENT':
    case 'ENOTDIR':
    case 'EISDIR':
      return path === undefined
        ? bug(error)
        : { code: EXIT_USAGE, text: `${path} ${unusable[code]}: choose another path.` };
    case 'ENOSPC':
      return {
        code: 1,
        text: `The disk is full${path === undefined ? '' : ` at ${path}`}: free some space and start again.`,
      };
    default:
      return bug(error);
  }
}

const unusable = {
  EEXIST: 'is a file, not a directory',
  ENOENT: 'does not exist',
  ENOTDIR: 'has a parent that is not a directory',
  EISDIR: 'is a directory, not a file',
} as const;

type SystemError = NodeJS.ErrnoException & {
  readonly port?: number;
  readonly address?: string;
  readonly hostname?: string;
};

/** Commander prints the help or version itself and then throws. In that case, exit with code 0 and no message. */
function commanderExit(error: Error): { code: number; text: string } {
  const { exitCode } = error as Error & { exitCode?: number };
  return exitCode === 0
    ? { code: 0, text: '' }
    : { code: EXIT_USAGE, text: oneLine(error.message.replace(/^error: /, '')) };
}

function bug(error: Error): { code: number; text: string } {
  return { code: 1, text: error.stack ?? error.message };
}

function oneLine(text: string): string {
  return printable(text.replaceAll(/\s*\n\s*/g, ' '));
}
