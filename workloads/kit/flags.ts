import { METRICS_PORT, SERVICE_PORT, variables } from '@sluice/contract';
import { logLevels } from '@sluice/runtime/telemetry';
import { Command, InvalidArgumentError, Option } from 'commander';
import { type AuthConfig, parseAuthConfig } from './auth-config.ts';
import type { CertificateFiles } from './certificate.ts';
import { UsageError } from './program.ts';

/** A command whose errors reach `runProgram` as exceptions: one line, exit 2. */
export function createCommand(name: string, description: string, version: string): Command {
  return new Command(name)
    .description(description)
    .version(version)
    .allowExcessArguments(false)
    .exitOverride()
    .configureOutput({ writeErr: () => undefined });
}

/** A parser of whole numbers in `min..max` for `Option.argParser`. */
export function integer(min: number, max: number): (text: string) => number {
  return (text) => {
    const value = Number(text);
    if (/^-?\d+$/.test(text) && value >= min && value <= max) return value;
    throw new InvalidArgumentError(`It must be a whole number from ${min} to ${max}.`);
  };
}

/** A port flag with its environment fallback. 0 picks a free port. Without a default the port is not opened. */
export function portOption(flag: string, description: string, env: string, fallback?: number): Option {
  const option = new Option(`${flag} <number>`, description).env(env).argParser(integer(0, 65_535));
  return fallback === undefined ? option : option.default(fallback);
}

/** Where a program listens. Its metrics and health have a port when one is given, or always (`withMetrics`). */
export function addListenOptions(command: Command, { withMetrics = false } = {}): Command {
  return command
    .addOption(new Option('--host <address>', 'address to listen on').env(variables.host).default('127.0.0.1'))
    .addOption(portOption('--port', 'port of the service', variables.port, SERVICE_PORT))
    .addOption(
      portOption(
        '--admin-port',
        'port of metrics and health',
        variables.metricsPort,
        withMetrics ? METRICS_PORT : undefined,
      ),
    );
}

/** The level of the log. Without a default the program decides. */
export function logLevelOption(fallback?: string): Option {
  const option = new Option('--log-level <level>', 'level of the log').env(variables.logLevel).choices(logLevels);
  return fallback === undefined ? option : option.default(fallback);
}

/** The flags that turn bearer tokens on; the first two go together. */
export function addAuthOptions(command: Command): Command {
  return command
    .addOption(new Option('--auth-issuer <text>', 'ask for tokens with this "iss"').env('SLUICE_AUTH_ISSUER'))
    .addOption(new Option('--auth-audience <text>', 'and this "aud"').env('SLUICE_AUTH_AUDIENCE'))
    .addOption(
      new Option('--auth-jwks-url <url>', 'checked with the keys found here (default: where the issuer says)').env(
        'SLUICE_AUTH_JWKS_URL',
      ),
    );
}

/** Undefined when none of the three was given. Throws a UsageError when issuer or audience is missing. */
export function authFromOptions(options: {
  authIssuer?: string;
  authAudience?: string;
  authJwksUrl?: string;
}): AuthConfig | undefined {
  const { authIssuer: issuer, authAudience: audience, authJwksUrl: jwksURL } = options;
  if (issuer === undefined && audience === undefined && jwksURL === undefined) return undefined;
  if (issuer === undefined || audience === undefined) {
    throw new UsageError('--auth-issuer and --auth-audience go together: tokens need both');
  }
  try {
    return parseAuthConfig({ jwt: { issuer, audience, jwksURL } });
  } catch (error) {
    throw new UsageError(error instanceof Error ? error.message : String(error));
  }
}

/** The two flags that make all listeners speak TLS; they go together. */
export function addTlsOptions(command: Command): Command {
  return command
    .addOption(
      new Option('--tls-cert <file>', 'serve TLS only, with the certificates (PEM) in this file').env(
        variables.tlsCertificate,
      ),
    )
    .addOption(new Option('--tls-key <file>', 'and their key (PEM) in this one').env(variables.tlsKey));
}

/** Undefined when neither was given. Throws a UsageError when only one was. */
export function certificateFromOptions(options: { tlsCert?: string; tlsKey?: string }): CertificateFiles | undefined {
  const { tlsCert: certFile, tlsKey: keyFile } = options;
  if (certFile === undefined && keyFile === undefined) return undefined;
  if (certFile === undefined || keyFile === undefined) {
    throw new UsageError('--tls-cert and --tls-key go together: give both or none');
  }
  return { certFile, keyFile };
}
