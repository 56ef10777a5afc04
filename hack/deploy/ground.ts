import { connectKubeconfig, type KubeClient, systemClock } from '@sluice/runtime';
import { clusterEnv, up } from '../cluster/env.ts';
import { createScreen, during, type Screen } from '../screen/screen.ts';
import { type Kubectl, kubectlFor } from './kubectl.ts';
import { installOperator, operatorImages } from './operator.ts';

/** What a `Ground` is made from. */
export interface GroundParts {
  readonly screen: Screen;
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  readonly namespace: string;
  readonly close: () => void;
}

/** What is tried out on the kind cluster begins with this: the operator of this checkout, and an empty namespace. */
export class Ground {
  readonly screen: Screen;
  readonly client: KubeClient;
  readonly kubectl: Kubectl;
  readonly namespace: string;
  private readonly close: () => void;

  protected constructor(parts: GroundParts) {
    this.screen = parts.screen;
    this.client = parts.client;
    this.kubectl = parts.kubectl;
    this.namespace = parts.namespace;
    this.close = parts.close;
  }

  /** For `prepare` of what stands on it. */
  protected static async parts(namespace: string): Promise<GroundParts> {
    const screen = createScreen(systemClock, process.stderr);
    const kubectl = kubectlFor();
    await during(screen, 'cluster', (step) => up((line) => step.update(line)));
    const images = await during(screen, 'images', (step) => operatorImages(step, { load: true }));
    await during(screen, 'operator', (step) => installOperator(kubectl, images, step));
    const { kubeconfig, context } = await clusterEnv();
    const { client, close } = await connectKubeconfig({ path: kubeconfig, context });
    await kubectl('delete', 'namespace', namespace, '--ignore-not-found');
    await kubectl('create', 'namespace', namespace);
    for (const line of await neighbours(kubectl)) screen.line(line);
    return { screen, client, kubectl, namespace, close };
  }

  /** Removes all resources of a kind, and then the namespace. */
  protected async clear(resources: string): Promise<void> {
    await this.kubectl('-n', this.namespace, 'delete', resources, '--all', '--timeout=180s');
    await this.kubectl('delete', 'namespace', this.namespace, '--wait=false');
    this.close();
  }
}

/** What runs on every cluster of ours. */
const USUAL = /^(kube-.*|local-path-storage|sluice-system|sluice-monitoring)$/;

/** A line for each other namespace at work: a book that is measured beside a demo is slow, and nobody sees why. */
async function neighbours(kubectl: Kubectl): Promise<string[]> {
  const path = 'jsonpath={range .items[*]}{.metadata.namespace}{"\\n"}{end}';
  const running = await kubectl('get', 'pods', '-A', '--field-selector=status.phase=Running', '-o', path);
  const pods = Map.groupBy(
    running.split('\n').filter((name) => name !== '' && !USUAL.test(name)),
    (name) => name,
  );
  return Array.from(pods, ([name, { length }]) => {
    return `! ${length} pods of ${name} use the same processors. Without them: kubectl delete namespace ${name}`;
  });
}

/** A whole number from the command line; anything else ends the program with 2. */
export function countOf(flag: string, value: string, max: number): number {
  const count = Number(value);
  if (Number.isInteger(count) && count >= 1 && count <= max) return count;
  console.error(`--${flag} must be 1 to ${max}`);
  process.exit(2);
}

/** One of some words from the command line; anything else ends the program with 2. */
export function oneOf<const T extends string>(flag: string, all: readonly T[], value: string): T {
  const found = all.find((one) => one === value);
  if (found !== undefined) return found;
  console.error(`--${flag} must be one of: ${all.join(', ')}`);
  process.exit(2);
}
