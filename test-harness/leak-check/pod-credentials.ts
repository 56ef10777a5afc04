import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import type { Override } from './bundles.ts';

export interface PodCredentials {
  /** Replaces a constant in a program's bundle so that it reads its token and CA certificate from the test's folder. */
  readonly override: Override;
  readonly env: Readonly<Record<string, string>>;
}

/**
 * Lets a program connect to the test API server as it does in a pod. Loading the kubeconfig reader instead would
 * multiply the program's heap size and hide small leaks.
 */
export async function writePodCredentials(kubeconfig: string, folder: string): Promise<PodCredentials> {
  const { clusters, users } = JSON.parse(await readFile(kubeconfig, 'utf8')) as {
    clusters: [{ cluster: { server: string; 'certificate-authority': string } }];
    users: [{ user: { token: string } }];
  };
  const [{ cluster }] = clusters;
  await writeFile(join(folder, 'token'), users[0].user.token, { mode: 0o600 });
  await copyFile(cluster['certificate-authority'], join(folder, 'ca.crt'));
  const { hostname, port } = new URL(cluster.server);
  return {
    override: { file: 'operator/runtime/kube/credentials.ts', constant: 'SERVICE_ACCOUNT', value: folder },
    env: { KUBERNETES_SERVICE_HOST: hostname, KUBERNETES_SERVICE_PORT: port },
  };
}
