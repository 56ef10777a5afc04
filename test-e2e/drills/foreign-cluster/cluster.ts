import { eventually, type KubeClient, Node, Service } from '@sluice/runtime';
import { attempt, run } from '../../../hack/local/cluster/command.ts';
import { layout } from '../../../hack/local/cluster/layout.ts';
import { readState } from '../../../hack/local/cluster/state.ts';
import type { Drill } from '../../fixtures/drill.ts';
import { createSecondCluster, type SecondCluster } from '../../fixtures/second-cluster.ts';
import { CLUSTER_NAME, controlPlaneNode, foreignKindConfig, REGISTRY_SETTINGS } from './kind-config.ts';

/** The namespace of the workloads. */
export const NAMESPACE = 'trading';
/** How long to wait for a pod to be pulled, scheduled and ready. */
export const patience = { limitMs: 300_000, everyMs: 1_000 } as const;

/** A second kind cluster that has only IPv6, and pulls its images from a private registry. */
export class ForeignCluster {
  readonly env: NodeJS.ProcessEnv;
  readonly client: KubeClient;

  private constructor({ env, client }: SecondCluster) {
    this.env = env;
    this.client = client;
  }

  static async create(drill: Drill, registryHost: string, isKept: boolean): Promise<ForeignCluster> {
    const hasNetworkDaemon = (await readState(layout()))?.path.images === 'pulled';
    const prepareNodes = async (created: SecondCluster): Promise<void> => {
      const cluster = new ForeignCluster(created);
      const nodes = await eventually('every node has a pod CIDR', patience, () => cluster.nodes());
      for (const node of nodes) {
        const plainHttp = `[host."http://${registryHost}"]\n`;
        await cluster.writeOnNode(node.name, `${REGISTRY_SETTINGS}/${registryHost}/hosts.toml`, plainHttp);
        if (!hasNetworkDaemon) await cluster.routePods(node, nodes);
      }
    };
    const config = foreignKindConfig(hasNetworkDaemon);
    return new ForeignCluster(await createSecondCluster(drill, { name: CLUSTER_NAME, config, prepareNodes, isKept }));
  }

  /** Runs kubectl in the namespace of the workloads, unless `args` name another. */
  kubectl(...args: readonly string[]): Promise<string> {
    return run('kubectl', ['--namespace', NAMESPACE, ...args], { env: this.env });
  }

  async apply(manifests: string): Promise<void> {
    const args = ['--namespace', NAMESPACE, 'apply', '--server-side', '--filename', '-'];
    await run('kubectl', args, { env: this.env, input: manifests });
  }

  /** Returns the URL of a NodePort Service's first port, at the IPv6 address of the control plane node. */
  async urlOf(name: string): Promise<string> {
    const service = await this.client.get(Service, { namespace: NAMESPACE, name });
    const node = (await this.nodes()).find((one) => one.name === controlPlaneNode);
    return `http://[${node?.address}]:${service?.spec?.ports?.[0]?.nodePort}`;
  }

  /** Returns the pods, resources and warnings, for the report of a failed run. */
  async describe(): Promise<string> {
    const lists = [['pods', '-o', 'wide'], ['appd,seqc,ob'], ['events', '--field-selector', 'type=Warning']];
    const results = await Promise.all(
      lists.map((list) => attempt('kubectl', ['get', '-A', ...list], { env: this.env })),
    );
    return results.map(({ stdout }) => stdout).join('\n');
  }

  /** Rejects while a node has no pod CIDR or IPv6 address. */
  private async nodes(): Promise<NodeNetwork[]> {
    const { items } = await this.client.list(Node, {});
    return items.map(({ metadata: { name }, spec, status }) => {
      const address = status?.addresses?.find(({ type }) => type === 'InternalIP')?.address;
      if (spec?.podCIDR === undefined || !address?.includes(':')) throw new Error(`${name} has no IPv6 network yet`);
      return { name, address, podCIDR: spec.podCIDR };
    });
  }

  /** Does the work of a network daemon once: configures the node's CNI plugin, and routes to the other nodes' pods. */
  private async routePods({ name, podCIDR }: NodeNetwork, nodes: readonly NodeNetwork[]): Promise<void> {
    for (const other of nodes.filter((node) => node.name !== name)) {
      await run('docker', ['exec', name, 'ip', '-6', 'route', 'add', other.podCIDR, 'via', other.address], {
        env: this.env,
      });
    }
    const ipam = { type: 'host-local', routes: [{ dst: '::/0' }], ranges: [[{ subnet: podCIDR }]] };
    const network = { cniVersion: '0.3.1', name: 'pods', plugins: [{ type: 'ptp', ipam }] };
    await this.writeOnNode(name, '/etc/cni/net.d/10-pods.conflist', JSON.stringify(network));
  }

  private async writeOnNode(node: string, path: string, content: string): Promise<void> {
    const script = 'mkdir -p "$(dirname "$1")" && cat > "$1.tmp" && mv "$1.tmp" "$1"';
    await run('docker', ['exec', '-i', node, 'sh', '-c', script, 'sh', path], { env: this.env, input: content });
  }
}

interface NodeNetwork {
  readonly name: string;
  readonly address: string;
  readonly podCIDR: string;
}
