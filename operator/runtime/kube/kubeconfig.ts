import { readFile } from 'node:fs/promises';
import type { RequestOptions } from 'node:https';
import { homedir } from 'node:os';
import { join } from 'node:path';
import type { KubeConfig } from '@kubernetes/client-node';
import { type Clock, systemClock } from '../clock.ts';
import type { Credentials, TlsMaterial } from './credentials.ts';
import { listedKubeconfigs, loadDefaultKubeconfig } from './kubeconfig-files.ts';
import { remembered } from './remembered.ts';

export interface KubeconfigOptions {
  /** Path of the kubeconfig file. Default: the merged files of `$KUBECONFIG`, then `~/.kube/config`. */
  readonly path?: string;
  /** Name of the kubeconfig context to use. Default: the current context. */
  readonly context?: string;
}

/** How long a token is cached, which is the maximum delay before a new token from a file or plugin is used. */
const TOKEN_MS = 10_000;

/**
 * Returns the credentials of a kubeconfig, with the tokens, client certificates, exec plugins and OIDC that
 * @kubernetes/client-node supports. That package is imported lazily, because it uses 87 MB of memory that an in-cluster
 * process does not need. Changed files are reread, including the kubeconfig itself, but the server address stays fixed.
 */
export async function kubeconfigCredentials(
  { path, context }: KubeconfigOptions = {},
  clock: Clock = systemClock,
): Promise<Credentials> {
  return credentialsOf(reloading(await loader(path, context), path), clock);
}

/** The name of the context that kubectl would use. */
export async function kubeconfigContext({ path, context }: KubeconfigOptions = {}): Promise<string> {
  return (await loader(path, context))().config.getCurrentContext();
}

/** The namespace that kubectl would use. */
export async function kubeconfigNamespace({ path, context }: KubeconfigOptions = {}): Promise<string> {
  const { config } = (await loader(path, context))();
  return config.getContextObject(config.getCurrentContext())?.namespace ?? 'default';
}

/** Returns the credentials of an already loaded kubeconfig. Rejects if its current context does not exist. */
export async function configCredentials(config: KubeConfig, clock: Clock = systemClock): Promise<Credentials> {
  const loaded = checked(config, `the kubeconfig has no context ${config.getCurrentContext() ?? ''}`);
  return credentialsOf(async () => loaded, clock);
}

async function credentialsOf(current: () => Promise<Loaded>, clock: Clock): Promise<Credentials> {
  const { server } = await current();
  const filled = async (): Promise<Filled> => {
    const { config } = await current();
    const options: RequestOptions = { headers: {} };
    await config.applyToHTTPSOptions(options);
    return options as Filled;
  };
  // Cache the header, because client-node reads the certificate files and creates an agent on every call.
  const authorization = remembered(clock, TOKEN_MS, async () => {
    const value = ((await filled()).headers as Record<string, unknown> | undefined)?.Authorization;
    // A token read from a file may end with a newline.
    return typeof value === 'string' ? value.trim() : undefined;
  });
  return {
    server,
    tls: async () => {
      const { ca, cert, key, servername, rejectUnauthorized } = await filled();
      return dropUndefined({ ca, cert, key, servername, rejectUnauthorized });
    },
    authorization: authorization.get,
    renew: authorization.forget,
  };
}

/** The request options that client-node fills in. */
type Filled = Pick<RequestOptions, 'headers'> & { [K in keyof TlsMaterial]?: TlsMaterial[K] | undefined };

interface Loaded {
  readonly config: KubeConfig;
  readonly server: string;
}

async function loader(path: string | undefined, context: string | undefined): Promise<() => Loaded> {
  const { KubeConfig } = await import('@kubernetes/client-node');
  return () => {
    const config = new KubeConfig();
    if (path === undefined) loadDefaultKubeconfig(config, () => new KubeConfig());
    else config.loadFromFile(path);
    if (context !== undefined) config.setCurrentContext(context);
    return checked(
      config,
      `kubeconfig ${path ?? '(default)'} has no context ${context ?? config.getCurrentContext() ?? ''}`,
    );
  };
}

function checked(config: KubeConfig, otherwise: string): Loaded {
  const cluster = config.getCurrentCluster();
  if (cluster === null) throw new Error(otherwise);
  if (config.getCurrentUser()?.impersonateUser !== undefined) {
    throw new Error('kubeconfig: impersonation is not supported');
  }
  return { config, server: cluster.server.replace(/\/$/, '') };
}

/**
 * Returns a function that reloads the kubeconfig on each call. With an auth plugin, it reloads only if the file
 * contents have changed, because client-node caches plugin results in the loaded configuration. If a file cannot be
 * read or loaded, it is assumed to be in the middle of a write, and the last loaded configuration is used.
 */
function reloading(load: () => Loaded, path: string | undefined): () => Promise<Loaded> {
  const named = path === undefined ? listedKubeconfigs() : [path];
  const paths = named.length > 0 ? named : [join(homedir(), '.kube', 'config')];
  let loaded = load();
  let text: string | undefined;
  return async () => {
    const before = text;
    const user = loaded.config.getCurrentUser();
    const usesAuthPlugin = user?.exec !== undefined || user?.authProvider !== undefined;
    try {
      text = (await Promise.all(paths.map((file) => readFile(file, 'utf8').catch(() => '')))).join('\n');
      if (!usesAuthPlugin || (before !== undefined && before !== text)) loaded = load();
    } catch {
      return loaded;
    }
    return loaded;
  };
}

function dropUndefined<T extends object>(value: T): { [K in keyof T]: Exclude<T[K], undefined> } {
  return Object.fromEntries(Object.entries(value).filter(([, entry]) => entry !== undefined)) as never;
}
