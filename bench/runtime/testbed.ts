import { mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { type Cluster, connectKubeconfig } from '@sluice/runtime';
import { type ControlPlane, startControlPlane } from '../../test-harness/control-plane/index.ts';
import { type AuditEntry, parseAuditLine } from './audit.ts';

export const namespace = 'bench';
/** The operator's username on the API server. The load generator and the observer use a different user. */
export const operatorUser = `system:serviceaccount:${namespace}:operator`;

/** A new API server with the Widget CRD, credentials for an operator, and an audit log of the operator's requests. */
export interface Testbed {
  readonly plane: ControlPlane;
  /** The connection used by the load generator and the observer. */
  readonly cluster: Cluster;
  /**
   * Environment variables that point an operator at the API server, through either a kubeconfig or in-cluster
   * configuration.
   */
  readonly operatorEnv: Readonly<Record<string, string>>;
  /** Returns all audit entries logged so far. */
  audit(): Promise<AuditEntry[]>;
  stop(): Promise<void>;
}

const auditPolicy = {
  apiVersion: 'audit.k8s.io/v1',
  kind: 'Policy',
  omitStages: ['RequestReceived'],
  omitManagedFields: true,
  rules: [{ level: 'Metadata', users: [operatorUser] }, { level: 'None' }],
};

export async function startTestbed(): Promise<Testbed> {
  const directory = await mkdtemp(join(tmpdir(), 'sluice-bench-'));
  const policy = join(directory, 'audit-policy.json');
  const log = join(directory, 'audit.log');
  await writeFile(policy, JSON.stringify(auditPolicy));
  const plane = await startControlPlane({
    directory,
    crds: [resolve(import.meta.dirname, 'widgets.crd.yaml')],
    // Use batch mode so that requests do not block on the audit log.
    apiServerFlags: [`--audit-policy-file=${policy}`, `--audit-log-path=${log}`, '--audit-log-mode=batch'],
  });
  const cluster = await connectKubeconfig({ path: plane.kubeconfigPath });
  const stop = async (): Promise<void> => {
    cluster.close();
    await plane.stop();
    await rm(directory, { recursive: true, force: true });
  };
  try {
    const operatorEnv = await admitOperator(plane);
    return { plane, cluster, operatorEnv, audit: () => readAudit(log), stop };
  } catch (error) {
    await stop();
    throw error;
  }
}

/** Creates a cluster-admin service account and writes its credentials both as in-cluster files and as a kubeconfig. */
async function admitOperator({ directory, kubectl, kubeconfigPath, server }: ControlPlane) {
  await kubectl('create', 'namespace', namespace);
  await kubectl('create', 'serviceaccount', 'operator', '-n', namespace);
  const who = `--serviceaccount=${namespace}:operator`;
  await kubectl('create', 'clusterrolebinding', 'bench-operator', '--clusterrole=cluster-admin', who);
  const token = (await kubectl('create', 'token', 'operator', '-n', namespace, '--duration=12h')).trim();
  const admin: unknown = JSON.parse(await readFile(kubeconfigPath, 'utf8'));
  const kubeconfig = join(directory, 'operator.kubeconfig');
  await writeFile(kubeconfig, JSON.stringify({ ...Object(admin), users: [{ name: 'admin', user: { token } }] }));
  await writeFile(join(directory, 'token'), token);
  await writeFile(join(directory, 'ca.crt'), await readFile(join(directory, 'certs/apiserver.crt')));
  const { hostname, port } = new URL(server);
  return {
    KUBECONFIG: kubeconfig,
    KUBERNETES_SERVICE_HOST: hostname,
    KUBERNETES_SERVICE_PORT: port,
    SERVICE_ACCOUNT_FOLDER: directory,
  };
}

async function readAudit(log: string): Promise<AuditEntry[]> {
  const text = await readFile(log, 'utf8');
  // The last line may be half written.
  const lines = text.slice(0, text.lastIndexOf('\n') + 1).split('\n');
  return lines.flatMap((line) => (line === '' ? [] : (parseAuditLine(line) ?? [])));
}
