import { stringify } from 'yaml';
import type { KubernetesRelease } from './kubernetes-release.ts';

/** Host ports that forward to the NodePorts with the same numbers. They listen on loopback only. */
export const hostPorts: readonly number[] = Array.from({ length: 11 }, (_, index) => 30080 + index);

/** `full` has a control plane node and three workers. `single` has one node, and is created in less time. */
export type Shape = 'single' | 'full';

/** The regions that the worker nodes simulate. Each has one zone. */
const regions: Readonly<Record<Shape, readonly string[]>> = { single: [], full: ['eu', 'us', 'ap'] };

/**
 * The Service CIDR. This is kind's default, set explicitly because an iptables rule on the nodes depends on it
 * (node-rootfs.ts).
 */
export const SERVICE_SUBNET = '10.96.0.0/16';
/** The default of kind. */
export const POD_SUBNET = '10.244.0.0/16';

/**
 * With one control plane node there is nothing to elect. With leader election on, the controller manager and the
 * scheduler exit whenever a busy machine makes them miss a lease renewal.
 */
const withoutLeaderElection = stringify({
  kind: 'ClusterConfiguration',
  controllerManager: { extraArgs: { 'leader-elect': 'false' } },
  scheduler: { extraArgs: { 'leader-elect': 'false' } },
});

/** From Kubernetes 1.35, the kubelet refuses a host with cgroup v1 by default. */
export const allowCgroupV1: string = stringify({ kind: 'KubeletConfiguration', failCgroupV1: false });

/** Features that Kubernetes 1.36 and later enable by default. */
const betaFeatures = {
  featureGates: {
    // Copies a node's region and zone labels to its pods.
    PodTopologyLabelsAdmission: true,
    // Injects the drain agent into annotated pods.
    MutatingAdmissionPolicy: true,
  },
  runtimeConfig: { 'admissionregistration.k8s.io/v1beta1': 'true' },
};

/** Returns the kind configuration: a control plane node with the host port mappings, and one worker per region. */
export function kindConfig({ minor }: KubernetesRelease, shape: Shape = 'full'): string {
  return stringify({
    kind: 'Cluster',
    apiVersion: 'kind.x-k8s.io/v1alpha4',
    networking: { serviceSubnet: SERVICE_SUBNET },
    ...(minor < 36 && betaFeatures),
    kubeadmConfigPatches: [withoutLeaderElection, ...(minor < 35 ? [] : [allowCgroupV1])],
    nodes: [
      {
        role: 'control-plane',
        extraPortMappings: hostPorts.map((port) => ({
          containerPort: port,
          hostPort: port,
          listenAddress: '127.0.0.1',
          protocol: 'TCP',
        })),
      },
      ...regions[shape].map((region) => ({
        role: 'worker',
        labels: { 'topology.kubernetes.io/region': region, 'topology.kubernetes.io/zone': `${region}-1` },
      })),
    ],
  });
}

/** Returns the configuration of an additional cluster with one node and no host ports. */
export function singleNodeConfig(): string {
  return stringify({
    kind: 'Cluster',
    apiVersion: 'kind.x-k8s.io/v1alpha4',
    kubeadmConfigPatches: [withoutLeaderElection, allowCgroupV1],
  });
}

/** The names that kind gives the nodes of this configuration. */
export function nodeNames(cluster: string, shape: Shape = 'full'): string[] {
  const workers = regions[shape].map((_, index) => `${cluster}-worker${index === 0 ? '' : index + 1}`);
  return [`${cluster}-control-plane`, ...workers];
}
