import { type AuthConfig, parseAuthConfig, readTextFile, UsageError } from '@sluice/kit';
import { BOOK_TOKEN, JWKS_PATH } from '@sluice/order-book/api';
import type { Command, Option } from 'commander';
import { option } from './flags.ts';

export interface BookTokenFlags {
  readonly bookUrl?: string;
  readonly bookCa?: string;
}

export function addBookTokenOptions(command: Command): Command {
  const about = 'URL of the order book; accepts the requests that it forwards for clients with an API key';
  return command.addOption(option('--book-url <url>', about).conflicts('allowAnonymous')).addOption(bookCaOption());
}

export function bookCaOption(): Option {
  return option('--book-ca <file>', 'CA certificates that verify --book-url, in PEM format');
}

export function parseBookUrl(text: string): URL {
  const url = URL.parse(text);
  if (url !== null && url.href === `${url.origin}/`) return url;
  throw new UsageError('--book-url must be a URL without a path, such as https://spot.trading.svc:8080');
}

/** Returns the order book as a token issuer, or undefined without `--book-url`. Throws UsageError. */
export async function bookIssuerOf({ bookUrl, bookCa }: BookTokenFlags): Promise<AuthConfig['jwt'] | undefined> {
  if (bookUrl === undefined && bookCa === undefined) return undefined;
  const url = parseBookUrl(bookUrl ?? '');
  try {
    const ca = bookCa === undefined ? undefined : await readTextFile(bookCa);
    return parseAuthConfig({ jwt: { ...BOOK_TOKEN, jwksURL: url.origin + JWKS_PATH, ca } }).jwt;
  } catch (error) {
    const { message } = error as Error;
    throw new UsageError(message.replace('auth.jwt.jwksURL', '--book-url').replace('auth.jwt.ca', '--book-ca'));
  }
}
