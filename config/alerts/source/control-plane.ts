import { nodeMetrics } from '../../../operator/node-metrics.ts';
import { resourceMetrics } from '../../../operator/resource-metrics.ts';
import { controllerMetrics } from '../../../operator/runtime/controller/metrics.ts';
import { electionMetrics } from '../../../operator/runtime/election/metrics.ts';
import type { Alert, Step } from './alert.ts';
import { copyLabel, select } from './expressions.ts';

// Other operators export the same metric names. The name of the Lease identifies the pods of this one.
const leadership = select(electionMetrics.master, { name: '="sluice-operator"' });
const hasLeader = `max by (cluster) (${leadership})`;

function operatorRate(counter: string): string {
  return `sum by (cluster) (rate(${counter}[5m]) and on (cluster, namespace, pod) ${leadership})`;
}

const operatorLogs: Step = {
  id: 'logs',
  text: 'Read the logs of the operator',
  command: 'kubectl sluice logs operator --since 15m',
};
const fleet: Step = {
  id: 'fleet',
  text: 'List the affected resources',
  command: 'kubectl sluice fleet -A --unhealthy',
};

export const controlPlaneAlerts: readonly Alert[] = [
  {
    name: 'SluiceOperatorDown',
    priority: 'P1',
    subject: 'Operator',
    summary: 'No operator pod is leading.',
    expr: `${hasLeader} == 0\nor absent(${hasLeader})`,
    for: '2m',
    runbook: {
      symptom:
        'Workloads keep serving, but rollouts, scaling and status updates have stopped, and most other Sluice alerts cannot fire.',
      diagnosis: [
        { id: 'status', text: 'Show the cause', command: 'kubectl sluice status operator' },
        operatorLogs,
        {
          id: 'scrapes',
          text: 'If the operator is healthy, check that Prometheus can [scrape it](monitoring.md#metrics)',
        },
      ],
      remedy: [
        {
          id: 'scale',
          text: 'If the operator was scaled to zero, scale it up',
          command: 'kubectl scale deployment/sluice-operator -n sluice-system --replicas 2',
        },
        {
          id: 'undo',
          text: 'If a new image or flag is at fault, roll it back',
          command: 'kubectl rollout undo deployment/sluice-operator -n sluice-system',
        },
        { id: 'memory', text: 'If its pods are `OOMKilled`, raise their memory limit' },
      ],
    },
  },
  {
    name: 'SluiceReconcileErrors',
    priority: 'P2',
    subject: 'Operator',
    summary: 'More than 10% of reconciles fail.',
    expr: `${operatorRate(controllerMetrics.errors.name)}\n/ ${operatorRate(controllerMetrics.reconciles.name)} > 0.1`,
    for: '15m',
    runbook: {
      symptom: 'Reconciles keep failing, so changes to some resources are delayed or have no effect.',
      diagnosis: [operatorLogs, fleet],
      remedy: [
        {
          id: 'permissions',
          text: 'If requests are forbidden, [reinstall](installation.md) the RBAC rules of the running version',
        },
        { id: 'api-server', text: 'If requests time out, check the API server and its admission webhooks' },
      ],
    },
  },
  {
    name: 'SluiceNodeSuspect',
    priority: 'P2',
    subject: 'Node',
    summary: 'A node shows signs of failure.',
    expr: `max by (cluster, node) (${copyLabel(resourceMetrics.nodeSuspect.name, 'exported_node', 'node')}) == 1`,
    runbook: {
      symptom:
        'An order book member on the node has a slow disk, disk errors or flapping readiness. Its order book moves leadership to another node.',
      diagnosis: [{ id: 'evidence', text: 'Show the evidence', command: 'kubectl sluice fleet nodes -A' }],
      remedy: [
        {
          id: 'repair',
          text: 'Repair the disk, or stop the workload that saturates it. The alert resolves 10 minutes later',
        },
        {
          id: 'evacuate',
          text: 'To [move the members](failing-nodes.md#moving-members) to other nodes instead',
          command: 'kubectl cordon "$NODE" && kubectl sluice fleet evacuate "$NODE" -A',
        },
      ],
    },
  },
  {
    name: 'SluiceNodeUnreachable',
    priority: 'P2',
    subject: 'Node',
    summary: 'A node is unreachable.',
    expr: `max by (cluster, node) (${copyLabel(nodeMetrics.reachable.name, 'exported_node', 'node')}) == 0`,
    for: '1m',
    runbook: {
      symptom:
        'The kubelet has stopped reporting. Order book and counter pods on the node are not replaced until it returns or is marked out of service.',
      diagnosis: [
        fleet,
        { id: 'describe', text: 'Show the conditions and pods of the node', command: 'kubectl describe node "$NODE"' },
      ],
      remedy: [
        { id: 'repair', text: 'Restart the machine or its kubelet, or repair its network' },
        {
          id: 'out-of-service',
          text: '**Only if the machine is powered off**, release its pods and volumes. Remove the taint when the node is repaired',
          command: 'kubectl taint node "$NODE" node.kubernetes.io/out-of-service=nodeshutdown:NoExecute',
        },
      ],
    },
  },
];
