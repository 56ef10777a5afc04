import { connectKubeconfig, type KubeClient, systemClock } from '@sluice/runtime';
import { createScreen, during, type Screen } from '../../../cli/screen/screen.ts';
import { installAddon } from '../../local/cluster/addons/install.ts';
import { CONTEXT, up } from '../../local/cluster/env.ts';
import { type Kubectl, kubectlFor } from '../../local/deploy/kubectl.ts';
import { installOperator, operatorImages } from '../../local/deploy/operator.ts';

/** The constructor arguments of a `CampaignEnvironment`. */
export interface CampaignEnvironmentParts {
  readonly screen: Screen;
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  readonly namespace: string;
  readonly close: () => void;
}

/**
 * Base fixture for tests on the kind cluster. It provides the operator built from this checkout and an empty namespace.
 */
export class CampaignEnvironment {
  readonly screen: Screen;
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  readonly namespace: string;
  private readonly close: () => void;

  protected constructor(parts: CampaignEnvironmentParts) {
    this.screen = parts.screen;
    this.client = parts.client;
    this.kubectl = parts.kubectl;
    this.namespace = parts.namespace;
    this.close = parts.close;
  }

  /** Sets up the cluster, the operator and the namespace. Subclasses call this from their `prepare` method. */
  protected static async parts(namespace: string): Promise<CampaignEnvironmentParts> {
    const screen = createScreen(systemClock, process.stderr);
    const kubectl = kubectlFor();
    await during(screen, 'cluster', (step) => up((line) => step.update(line)));
    await during(screen, 'network policies', (step) => installAddon('network-policies', (line) => step.update(line)));
    const images = await during(screen, 'images', (step) => operatorImages(step, { load: true }));
    await during(screen, 'operator', (step) => installOperator(kubectl, images, step));
    const { client, close } = await connectKubeconfig({ context: CONTEXT });
    await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
    await kubectl('create', 'namespace', namespace);
    for (const line of await noisyNeighborWarnings(kubectl)) screen.line(line);
    return { screen, client, kubectl, namespace, close };
  }

  /** Deletes all resources of the given type, and then the namespace. */
  protected async clear(resources: string): Promise<void> {
    await this.kubectl('-n', this.namespace, 'delete', resources, '--all', '--timeout=180s');
    await this.kubectl('delete', 'namespace', this.namespace, '--wait=false');
    this.close();
  }
}

/** Namespaces that are expected on every development cluster. */
const USUAL = /^(kube-.*|local-path-storage|sluice-system|sluice-monitoring)$/;

/**
 * Returns a warning for each other namespace that has running pods. Such pods, for example those of the demo, would
 * slow down a benchmark for no visible reason.
 */
async function noisyNeighborWarnings(kubectl: Kubectl): Promise<string[]> {
  const path = 'jsonpath={range .items[*]}{.metadata.namespace}{"\\n"}{end}';
  const running = await kubectl('get', 'pods', '-A', '--field-selector=status.phase=Running', '-o', path);
  const pods = Map.groupBy(
    running.split('\n').filter((name) => name !== '' && !USUAL.test(name)),
    (name) => name,
  );
  return Array.from(pods, ([name, { length }]) => {
    return `! ${length} pods in namespace ${name} compete for CPU and may distort the results. To remove them, run: kubectl delete namespace ${name}`;
  });
}
