import { execFile } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { untilEstablished } from '../../hack/local/deploy/kubectl.ts';
import { statusOf } from '../http-request.ts';
import { type ControlPlaneBinaries, controlPlaneBinaries, kubernetesMinor } from './binaries.ts';
import { freePorts } from './free-ports.ts';
import { type ServerProcess, startServer, whileRunning } from './server-process.ts';

const execute = promisify(execFile);
const PATIENCE = { limitMs: 60_000, everyMs: 50 };

export interface ControlPlaneOptions {
  /** Directory for data, certificates and logs. Defaults to a temporary directory that `stop` removes. */
  readonly directory?: string;
  /** Files or directories of CustomResourceDefinitions to install. */
  readonly crds?: readonly string[];
  /** Additional kube-apiserver flags, such as those for audit logging. */
  readonly apiServerFlags?: readonly string[];
}

/** A Kubernetes API without nodes: etcd, kube-apiserver and kube-controller-manager run as processes on loopback. */
export interface ControlPlane {
  /** Path of a kubeconfig for a user in the system:masters group. */
  readonly kubeconfigPath: string;
  /** URL of the API server: `https://127.0.0.1:<port>`. */
  readonly server: string;
  /** Client URL of etcd: `http://127.0.0.1:<port>`. */
  readonly etcd: string;
  readonly directory: string;
  /** Runs kubectl against this control plane and resolves to its standard output. */
  kubectl(...args: string[]): Promise<string>;
  /** Kills the API server with SIGKILL and restarts it on the same port with the same data. */
  restartApiServer(): Promise<void>;
  /** Stops all processes, the API server before etcd. */
  stop(): Promise<void>;
}

interface Setting extends ControlPlaneBinaries {
  readonly directory: string;
  readonly ports: { readonly api: number; readonly etcd: number; readonly peer: number; readonly controllers: number };
  readonly token: string;
  readonly apiServerFlags: readonly string[];
}

/**
 * Starts a control plane and resolves when the API server is ready, the controllers are running and the CRDs are
 * established, which takes about 5 s. If a process fails, rejects with the tail of its log. etcd runs without fsync, so
 * use this only for tests.
 */
export async function startControlPlane(options: ControlPlaneOptions = {}): Promise<ControlPlane> {
  const directory = options.directory ?? (await mkdtemp(join(tmpdir(), 'sluice-control-plane-')));
  await mkdir(join(directory, 'certs'), { recursive: true });
  const [api = 0, etcd = 0, peer = 0, controllers = 0] = await freePorts(4);
  const binaries = await controlPlaneBinaries();
  const setting = {
    directory,
    ...binaries,
    ports: { api, etcd, peer, controllers },
    token: randomBytes(24).toString('hex'),
    apiServerFlags: options.apiServerFlags ?? [],
  };
  await writeCredentials(setting);

  const running: ServerProcess[] = [];
  const stop = async (): Promise<void> => {
    for (const process of running.splice(0).reverse()) await process.stop();
    if (options.directory === undefined) await rm(directory, { recursive: true, force: true });
  };
  try {
    running.push(startEtcd(setting), startApiServer(setting));
    await whileRunning(running, 'kube-apiserver to be ready', PATIENCE, () => isReady(setting));
    running.push(startControllers(setting));
    const kubectl = async (...args: string[]): Promise<string> =>
      (
        await execute(setting.kubectl, ['--kubeconfig', kubeconfigOf(setting), ...args], {
          maxBuffer: 2 ** 26,
        })
      ).stdout;
    await whileRunning(running, 'kube-controller-manager to create the default ServiceAccount', PATIENCE, () =>
      kubectl('get', 'serviceaccount', 'default'),
    );
    await installCrds(kubectl, options.crds ?? []);
    const restartApiServer = async (): Promise<void> => {
      const index = running.findIndex((process) => process.name === 'kube-apiserver');
      const old = running[index];
      if (old === undefined) throw new Error('the control plane was stopped');
      process.kill(old.pid, 'SIGKILL');
      await old.stop();
      running[index] = startApiServer(setting);
      await whileRunning(running, 'kube-apiserver to be ready again', PATIENCE, () => isReady(setting));
    };
    return {
      kubeconfigPath: kubeconfigOf(setting),
      server: serverOf(setting),
      etcd: etcdOf(setting),
      directory,
      kubectl,
      restartApiServer,
      stop,
    };
  } catch (error) {
    await stop();
    throw error;
  }
}

const serverOf = ({ ports }: Setting): string => `https://127.0.0.1:${ports.api}`;
const etcdOf = ({ ports }: Setting): string => `http://127.0.0.1:${ports.etcd}`;
const kubeconfigOf = ({ directory }: Setting): string => join(directory, 'kubeconfig');
const authorityOf = ({ directory }: Setting): string => join(directory, 'certs/apiserver.crt');

function startEtcd(setting: Setting): ServerProcess {
  const { directory, etcd, ports } = setting;
  const client = etcdOf(setting);
  const peer = `http://127.0.0.1:${ports.peer}`;
  const command = [
    etcd,
    `--data-dir=${join(directory, 'etcd')}`,
    `--listen-client-urls=${client}`,
    `--advertise-client-urls=${client}`,
    `--listen-peer-urls=${peer}`,
    `--initial-advertise-peer-urls=${peer}`,
    `--initial-cluster=default=${peer}`,
    '--unsafe-no-fsync',
  ];
  return startServer('etcd', command, directory);
}

/** In Kubernetes 1.34 and 1.35, MutatingAdmissionPolicy is in beta and disabled by default. */
const mutatingPolicyFlags = [
  '--feature-gates=MutatingAdmissionPolicy=true',
  '--runtime-config=admissionregistration.k8s.io/v1beta1=true',
];

function startApiServer({ directory, apiServer, ports, apiServerFlags }: Setting): ServerProcess {
  const command = [
    apiServer,
    `--etcd-servers=http://127.0.0.1:${ports.etcd}`,
    `--cert-dir=${join(directory, 'certs')}`,
    '--bind-address=127.0.0.1',
    `--secure-port=${ports.api}`,
    '--service-cluster-ip-range=10.97.0.0/16',
    '--service-account-issuer=https://kubernetes.default.svc',
    `--service-account-key-file=${join(directory, 'sa.pub')}`,
    `--service-account-signing-key-file=${join(directory, 'sa.key')}`,
    `--token-auth-file=${join(directory, 'tokens.csv')}`,
    '--authorization-mode=RBAC',
    // OpenShift enables this plugin.
    '--enable-admission-plugins=OwnerReferencesPermissionEnforcement',
    '--allow-privileged=true',
    ...(kubernetesMinor >= 34 && kubernetesMinor < 36 ? mutatingPolicyFlags : []),
    ...apiServerFlags,
  ];
  return startServer('kube-apiserver', command, directory);
}

function startControllers(setting: Setting): ServerProcess {
  const { directory, controllerManager, ports } = setting;
  const command = [
    controllerManager,
    // Raise the default limit of 20 requests per second so that the controller manager does not slow tests down.
    '--kube-api-qps=1000',
    '--kube-api-burst=2000',
    `--kubeconfig=${kubeconfigOf(setting)}`,
    '--authentication-skip-lookup',
    `--service-account-private-key-file=${join(directory, 'sa.key')}`,
    '--use-service-account-credentials',
    // It would mark a terminating pod as failed, because no pod has a node, while a test still runs the pod's process.
    '--controllers=*,-pod-garbage-collector-controller',
    '--leader-elect=false',
    '--bind-address=127.0.0.1',
    `--secure-port=${ports.controllers}`,
    `--cert-dir=${join(directory, 'certs')}`,
  ];
  return startServer('kube-controller-manager', command, directory);
}

async function writeCredentials(setting: Setting): Promise<void> {
  const { directory, token } = setting;
  const { publicKey, privateKey } = generateKeyPairSync('rsa', { modulusLength: 2048 });
  const secret = { mode: 0o600 };
  await writeFile(join(directory, 'sa.key'), privateKey.export({ type: 'pkcs8', format: 'pem' }), secret);
  await writeFile(join(directory, 'sa.pub'), publicKey.export({ type: 'spki', format: 'pem' }));
  await writeFile(join(directory, 'tokens.csv'), `${token},admin,1,"system:masters"\n`, secret);
  const config = {
    apiVersion: 'v1',
    kind: 'Config',
    clusters: [
      { name: 'local', cluster: { server: serverOf(setting), 'certificate-authority': authorityOf(setting) } },
    ],
    users: [{ name: 'admin', user: { token } }],
    contexts: [{ name: 'local', context: { cluster: 'local', user: 'admin' } }],
    'current-context': 'local',
  };
  // The kubeconfig can be written as JSON, because JSON is valid YAML.
  await writeFile(kubeconfigOf(setting), JSON.stringify(config), secret);
}

/** The API server generates its certificate on first start, so it is not ready until that file exists. */
async function isReady(setting: Setting): Promise<boolean> {
  if (!existsSync(authorityOf(setting))) return false;
  const ca = await readFile(authorityOf(setting));
  const headers = { authorization: `Bearer ${setting.token}` };
  return (await statusOf(`${serverOf(setting)}/readyz`, { ca, headers, timeout: 2_000 })) === 200;
}

async function installCrds(kubectl: ControlPlane['kubectl'], paths: readonly string[]): Promise<void> {
  if (paths.length === 0) return;
  const files = paths.flatMap((path) => ['-f', path]);
  await kubectl('apply', '--server-side', ...files);
  await untilEstablished(kubectl, ...files);
}
