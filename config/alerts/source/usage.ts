import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import type { Alert, RecordingRule } from './alert.ts';
import { acrossOperators, copyLabel, RESOURCE, select } from './expressions.ts';
import { applyManifest, status } from './steps.ts';

const external = (name: string) => ({ type: 'gauge', name, help: '', labels: ['container', 'resource'] }) as const;

/** The series of the kubelet and of kube-state-metrics. */
export const containerMetrics = {
  cpuSeconds: external('container_cpu_usage_seconds_total'),
  memoryBytes: external('container_memory_working_set_bytes'),
  requests: external('kube_pod_container_resource_requests'),
  limits: external('kube_pod_container_resource_limits'),
};

const { cpuSeconds, memoryBytes, requests, limits } = containerMetrics;
const CPU_RATIO = 'sluice:pod_cpu_request:ratio';
const MEMORY_RATIO = 'sluice:pod_memory_limit:ratio';

const perContainer = (series: string): string => `max by (cluster, namespace, pod, container) (${series})`;

/** Returns the ratio of each pod's busiest container. The cgroup of a whole pod has no container label, and so no match. */
function ratio(used: string, available: string): string {
  return `max by (cluster, namespace, pod) (\n  ${perContainer(used)}\n  / (${perContainer(available)} > 0)\n)`;
}

export const usageRecords: readonly RecordingRule[] = [
  { record: CPU_RATIO, expr: ratio(`rate(${cpuSeconds.name}[5m])`, select(requests, { resource: '="cpu"' })) },
  { record: MEMORY_RATIO, expr: ratio(memoryBytes.name, select(limits, { resource: '="memory"' })) },
];

/** Returns the Sluice resources that have a pod above 90%. A pod is recognized by its name. */
function resourcesAbove(record: string): string {
  const ofKinds = (kind: string, suffix: string): string => {
    const resources = acrossOperators(select(resourceMetrics.active, { kind }), ['kind']);
    return `${resources} and on (${RESOURCE}) ${copyLabel(`${record} > 0.9`, 'pod', 'name', `(.+)-${suffix}`)}`;
  };
  return `${ofKinds('="AppDeployment"', '[a-z0-9]+-[a-z0-9]{5}')}\nor ${ofKinds('!="AppDeployment"', '[0-9]+')}`;
}

const top = { id: 'top', text: 'Find the container', command: 'kubectl top pod --containers -n "$NAMESPACE"' };

export const usageAlerts: readonly Alert[] = [
  {
    name: 'SluiceCPUUsageHigh',
    priority: 'P3',
    subject: 'Resource',
    summary: 'A container keeps using over 90% of its CPU request.',
    expr: resourcesAbove(CPU_RATIO),
    for: '15m',
    runbook: {
      symptom: 'The container will slow down when its node is busy. Raise its CPU request, or add replicas.',
      diagnosis: [top, status],
      remedy: [applyManifest],
    },
  },
  {
    name: 'SluiceMemoryUsageHigh',
    priority: 'P2',
    subject: 'Resource',
    summary: 'A container keeps using over 90% of its memory limit.',
    expr: resourcesAbove(MEMORY_RATIO),
    for: '15m',
    runbook: {
      symptom: 'The container is killed if it reaches the limit. Raise its memory limit, or look for a leak.',
      diagnosis: [top, status],
      remedy: [applyManifest],
    },
  },
];
