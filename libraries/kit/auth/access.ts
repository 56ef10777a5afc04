import { existsSync, writeFileSync } from 'node:fs';
import { dirname } from 'node:path';
import { type AuthFlags, authFromOptions } from '../flags.ts';
import { isLoopback } from '../http/listen-address.ts';
import { UsageError } from '../program.ts';
import { syncDirectoryBlocking } from '../sync-directory.ts';
import type { AuthConfig, AuthSection } from './auth-config.ts';

export interface AccessFlags extends AuthFlags {
  readonly host: string;
  readonly allowAnonymous?: boolean | undefined;
  readonly allowHost?: readonly string[] | undefined;
}

export interface AccessContext {
  /** The flag that names the program's configuration file, and the file's `auth` section. */
  readonly file: { readonly flag: string; readonly auth: AuthSection | undefined };
  /** Why anonymous access needs consent even on loopback, as the start of a sentence. */
  readonly whyExplicit?: string | undefined;
}

/** Who may use a program. */
export interface Access {
  /** Undefined if clients need no token. */
  readonly auth: AuthConfig | undefined;
  /** On loopback, the other host names under which a port without tokens is served. Undefined permits every name. */
  readonly hosts: readonly string[] | undefined;
}

/**
 * The access rule of the order book, the counter and the trade history. Settings come from one source. Without any, a
 * program serves only its own machine, and only data that has never required tokens. Throws a UsageError.
 */
export function resolveAccess(flags: AccessFlags, { file, whyExplicit }: AccessContext): Access {
  const isLocal = isLoopback(flags.host);
  if (!isLocal && flags.allowHost !== undefined)
    throw new UsageError(`--allow-host applies only on loopback, not with --host ${flags.host}: remove it`);
  const fromFlags = authFromOptions(flags);
  const sources = [
    { name: '--auth-issuer', section: fromFlags },
    { name: `the auth settings of ${file.flag}`, section: file.auth },
    { name: '--allow-anonymous', section: flags.allowAnonymous ? 'anonymous' : undefined },
  ].filter(({ section }) => section !== undefined);
  if (new Set(sources.map(({ section }) => section)).size > 1) {
    const flagsInUse = fromFlags === undefined ? '--allow-anonymous' : 'the --auth-* flags';
    const remedy =
      typeof file.auth === 'object'
        ? `remove ${flagsInUse}, because only the file can hold revocations`
        : 'keep only one of them';
    throw new UsageError(`${sources.map(({ name }) => name).join(' and ')} cannot be combined: ${remedy}`);
  }
  const risk = isLocal ? whyExplicit : `--host ${flags.host} accepts clients from other machines`;
  if (sources.length === 0 && risk !== undefined)
    throw new UsageError(
      `${risk}: specify --auth-issuer and --auth-audience, auth in ${file.flag}, or --allow-anonymous`,
    );
  return {
    auth: file.auth === 'anonymous' ? undefined : (fromFlags ?? file.auth),
    hosts: isLocal ? (flags.allowHost ?? []).map((name) => name.toLowerCase()) : undefined,
  };
}

/** An empty file that records that a standalone program's data has been served with tokens. */
export class TokenMarker {
  private readonly path: string;

  constructor(path: string) {
    this.path = path;
  }

  get whyExplicit(): string | undefined {
    return existsSync(this.path) ? `this data has required tokens, as ${this.path} records` : undefined;
  }

  record({ auth }: Access): void {
    if (auth === undefined || existsSync(this.path)) return;
    writeFileSync(this.path, '', { flush: true });
    syncDirectoryBlocking(dirname(this.path));
  }
}
