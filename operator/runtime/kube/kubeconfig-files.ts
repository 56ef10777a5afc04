import { existsSync, readFileSync } from 'node:fs';
import { delimiter } from 'node:path';
import type { KubeConfig } from '@kubernetes/client-node';

/** Matches a line that is neither blank nor a comment. */
const CONTENT = /^\s*[^\s#]/m;

/** Returns the paths in `$KUBECONFIG`, in order. */
export function listedKubeconfigs(): string[] {
  return (process.env.KUBECONFIG ?? '').split(delimiter).filter((path) => path !== '');
}

/**
 * Loads the default kubeconfig into `config`. The files in `$KUBECONFIG` are merged by the rules of kubectl: missing and
 * empty files are ignored, and the first file that sets a name or the current context wins. The merge of
 * @kubernetes/client-node differs in all of these cases. `create` returns an empty configuration.
 */
export function loadDefaultKubeconfig(config: KubeConfig, create: () => KubeConfig): void {
  const files = listedKubeconfigs().filter((path) => existsSync(path) && CONTENT.test(readFileSync(path, 'utf8')));
  // Without a usable file, client-node reports the missing one, or falls back to ~/.kube/config if none is listed.
  if (files.length === 0) {
    config.loadFromDefault();
    return;
  }
  const parts = files.map((path) => {
    const part = create();
    part.loadFromFile(path);
    return part;
  });
  config.loadFromOptions({
    clusters: firstOfEachName(parts.flatMap(({ clusters }) => clusters)),
    users: firstOfEachName(parts.flatMap(({ users }) => users)),
    contexts: firstOfEachName(parts.flatMap(({ contexts }) => contexts)),
    currentContext: parts.find(({ currentContext }) => currentContext)?.currentContext ?? '',
  });
}

function firstOfEachName<T extends { readonly name: string }>(entries: readonly T[]): T[] {
  return entries.filter((entry) => entries.find(({ name }) => name === entry.name) === entry);
}
