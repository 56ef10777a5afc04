import { readFile } from 'node:fs/promises';
import { Agent } from 'node:https';
import { parse } from 'yaml';
import { sendRequest } from '../../../../test-harness/http-request.ts';

/** A dry-run request, which the API server validates like any other but does not persist. */
export interface Attempt {
  readonly user: string;
  readonly method: 'POST' | 'PATCH' | 'DELETE';
  readonly path: string;
  /** The request body. For PATCH, it is a JSON merge patch. */
  readonly body?: object;
}

interface Kubeconfig {
  readonly clusters: readonly [
    { readonly cluster: { readonly server: string; readonly 'certificate-authority': string } },
  ];
  readonly users: readonly [{ readonly user: { readonly token: string } }];
}

/**
 * Sends a dry-run request as any user, in the `system:masters` group so that only admission control can deny it.
 * `groups` adds groups for policies that match on them. Resolves to the policy's denial message, or to undefined if the
 * request is admitted.
 */
export type Try = (attempt: Attempt, ...groups: readonly string[]) => Promise<string | undefined>;

/**
 * Creates an impersonating client. `kubeconfig` is the path of a test control plane's kubeconfig, which must have a
 * token.
 */
export async function impersonator(kubeconfig: string): Promise<{ readonly attempt: Try; readonly close: () => void }> {
  const { clusters, users } = parse(await readFile(kubeconfig, 'utf8')) as Kubeconfig;
  const { server, 'certificate-authority': authority } = clusters[0].cluster;
  const agent = new Agent({ keepAlive: true, ca: await readFile(authority) });
  const attempt: Try = async ({ user, method, path, body }, ...groups) => {
    const headers = {
      authorization: `Bearer ${users[0].user.token}`,
      'impersonate-user': user,
      'impersonate-group': ['system:masters', ...groups],
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    const options = { method, headers, agent, timeout: 10_000, body: JSON.stringify(body) };
    const { status, body: text } = await sendRequest(`${server}${path}?dryRun=All`, options);
    if (status < 300) return undefined;
    const [, said] =
      /ValidatingAdmissionPolicy '[^']+' with binding '[^']+' denied request: (.*)/s.exec(
        (JSON.parse(text) as { message: string }).message,
      ) ?? [];
    if (said === undefined) throw new Error(`${method} ${path} is not a valid request: ${text.slice(0, 1_000)}`);
    return said;
  };
  return { attempt, close: () => agent.destroy() };
}
