import type { Step } from '../../../cli/screen/screen.ts';
import type { Kubectl } from './kubectl.ts';

/**
 * Deletes the operator and the CRDs. Fails if any Sluice resource remains, because its deletion could not finish
 * without the operator, and deleting its CRD would also delete its data.
 */
export async function uninstallOperator(kubectl: Kubectl, step: Step): Promise<void> {
  const left = await remainingResources(kubectl);
  if (left.length > 0) {
    throw new Error(`cannot uninstall the operator while these resources exist: ${left.join(', ')}; delete them first`);
  }
  step.update('operator');
  await kubectl('delete', '-k', 'config/default', '--ignore-not-found', '--wait=true', '--timeout=120s');
  // Delete the Roles and RoleBindings in the namespaces that a `config/namespaced` installation watched.
  const watched = ['--all-namespaces', '--selector=app.kubernetes.io/part-of=sluice', '--ignore-not-found'];
  await kubectl('delete', 'rolebindings,roles', ...watched);
  step.update('CRDs');
  await kubectl('delete', '-f', 'crds/', '--ignore-not-found', '--timeout=60s');
}

async function remainingResources(kubectl: Kubectl): Promise<string[]> {
  const installed = (await kubectl('api-resources', '--api-group=sluice.dev', '-o', 'name')).trim();
  if (installed === '') return [];
  const names = await kubectl('get', installed.split('\n').join(','), '-A', '--no-headers', '-o', COLUMNS);
  return names.split('\n').flatMap((line) => {
    const [kind, namespace, name] = line.trim().split(/\s+/);
    return name === undefined ? [] : [`${kind} ${namespace}/${name}`];
  });
}

const COLUMNS = 'custom-columns=KIND:.kind,NAMESPACE:.metadata.namespace,NAME:.metadata.name';
