import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join, resolve } from 'node:path';
import { AppDeployment, OrderBook, SequenceCounter } from '@sluice/api';
import {
  type Condition,
  eventually,
  type KubeClient,
  type KubeObject,
  type Patience,
  systemClock,
} from '@sluice/runtime';
import { during, type Screen } from '../../../cli/screen/screen.ts';
import { attempt, type CommandResult } from '../../../hack/local/cluster/command.ts';
import { clusterEnv, hostAddress } from '../../../hack/local/cluster/env.ts';
import { emptyFolder } from '../../../hack/local/cluster/files.ts';
import type { Kubectl } from '../../../hack/local/deploy/kubectl.ts';
import { uninstallMonitoring } from '../../../hack/local/deploy/prometheus.ts';
import { certificateFolder } from '../../../libraries/kit/testing/certificates.ts';
import { startReceiver, type WebhookReceiver } from '../../fixtures/alert-receiver.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { installMonitoring } from '../../fixtures/monitoring.ts';
import { namespaces, type Workload } from './workloads.ts';

export type Variables = Readonly<Record<string, string>>;
export const patience: Patience = { limitMs: 300_000, everyMs: 3_000 };

const root = resolve(import.meta.dirname, '../../..');
/** The folder with the commands and output of each fault. */
export const TRANSCRIPTS = join(root, '.cache/test-reports/alert-drill');

const resources = { AppDeployment, OrderBook, SequenceCounter };

interface Fixtures {
  readonly images: Drill['images'];
  readonly receiver: WebhookReceiver;
  /** A temporary folder. */
  readonly folder: string;
  /** Undoes changes to the cluster when the drill ends or is interrupted. */
  readonly cleanUp: AsyncDisposableStack;
}

/** The kind cluster with the operator, two namespaces, and a monitoring stack that notifies this process. */
export class DrillEnvironment {
  readonly screen: Screen;
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  readonly fixtures: Fixtures;

  private constructor({ screen, client, kubectl }: Drill, fixtures: Fixtures) {
    this.screen = screen;
    this.client = client;
    this.kubectl = kubectl;
    this.fixtures = fixtures;
  }

  static async prepare(drill: Drill): Promise<DrillEnvironment> {
    const { screen, kubectl, images, cleanUp } = drill;
    cleanUp.defer(() => during(screen, 'cleanup', () => removeDrill(kubectl)));
    // An earlier run may have left workloads, or series that would count as this run's.
    await during(screen, 'reset', async () => {
      await removeDrill(kubectl);
      for (const namespace of namespaces) await kubectl('create', 'namespace', namespace);
      await emptyFolder(TRANSCRIPTS);
    });
    const receiver = cleanUp.use(await startReceiver(systemClock, await hostAddress()));
    await during(screen, 'monitoring', (step) => installMonitoring(kubectl, receiver.url, step));
    const folder = await mkdtemp(join(tmpdir(), 'sluice-alert-drill-'));
    cleanUp.defer(() => rm(folder, { recursive: true }));
    // Runbook commands name no context, so they get a kubeconfig that can reach no other cluster.
    await writeFile(join(folder, 'kubeconfig'), await kubectl('config', 'view', '--minify', '--flatten'));
    return new DrillEnvironment(drill, { images, receiver, folder, cleanUp });
  }

  /** Runs a command line with the kubectl plugin of this checkout, and appends it to the transcript `name`. */
  async shell(name: string, command: string, variables: Variables): Promise<CommandResult> {
    const { env } = await clusterEnv();
    const { folder } = this.fixtures;
    return attempt('sh', ['-uc', command], {
      env: {
        ...env,
        ...variables,
        PATH: `${root}${delimiter}${env.PATH}`,
        KUBECONFIG: join(folder, 'kubeconfig'),
        // The plugin runs from its sources, which would otherwise be compiled for every command.
        NODE_COMPILE_CACHE: join(folder, 'compile-cache'),
      },
      cwd: folder,
      log: join(TRANSCRIPTS, `${name}.log`),
    });
  }

  /** Writes the manifest of a workload and returns its path. `changes` replace top-level fields of the spec. */
  async manifest({ kind, namespace, name, spec }: Workload, changes: object = {}): Promise<string> {
    const { folder, images } = this.fixtures;
    const path = join(folder, `${namespace}-${name}.json`);
    const full = { ...(kind === 'AppDeployment' && { image: images['go-app'] }), ...spec, ...changes };
    await writeFile(
      path,
      JSON.stringify({ apiVersion: 'sluice.dev/v1alpha1', kind, metadata: { namespace, name }, spec: full }),
    );
    return path;
  }

  async apply(workload: Workload, changes: object = {}): Promise<void> {
    await this.kubectl('apply', '-f', await this.manifest(workload, changes));
  }

  /** Creates a self-signed certificate that is valid for `days`, and returns the paths of its files. */
  certificate(days: number): { readonly CERT: string; readonly KEY: string } {
    const pairs = certificateFolder(this.fixtures.folder);
    const name = `valid-for-${days}-days`;
    pairs.make(name, days);
    return { CERT: pairs.path(name, 'tls.crt'), KEY: pairs.path(name, 'tls.key') };
  }

  /** Waits until the workload is ready with its latest spec. */
  async waitUntilReady({ kind, namespace, name }: Workload): Promise<void> {
    await eventually(`${kind} ${namespace}/${name} is ready`, patience, async () => {
      const found: (KubeObject & { status?: { conditions?: readonly Condition[] } }) | undefined =
        await this.client.get<KubeObject>(resources[kind], { namespace, name });
      const ready = found?.status?.conditions?.find(({ type }) => type === 'Ready');
      if (ready?.status === 'False') throw new Error(ready.message);
      return ready?.status === 'True' && ready.observedGeneration === found?.metadata.generation;
    });
  }
}

async function removeDrill(kubectl: Kubectl): Promise<void> {
  const removeNamespace = async (namespace: string): Promise<void> => {
    // A client that keeps connecting would hold an application's last pod until its drain deadline.
    await kubectl('delete', 'pod', 'traffic', '-n', namespace, '--ignore-not-found');
    // The namespace controller is slow to delete pods, so the resources go first.
    await kubectl('delete', 'appd,seqc,ob', '--all', '-n', namespace, '--timeout=180s');
    await kubectl('delete', 'namespace', namespace, '--ignore-not-found', '--timeout=180s');
  };
  await Promise.all([uninstallMonitoring(kubectl), ...namespaces.map(removeNamespace)]);
}
