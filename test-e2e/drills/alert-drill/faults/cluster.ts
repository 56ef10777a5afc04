import { onEngine } from '../../../../hack/local/deploy/containers.ts';
import { OPERATOR_NAMESPACE } from '../../../../hack/local/deploy/operator.ts';
import { workloads } from '../workloads.ts';
import type { Fault } from './fault.ts';

export const clusterFaults: readonly Fault[] = [
  {
    name: 'operator-down',
    workload: workloads.eastShop,
    alert: 'SluiceOperatorDown',
    cause: /Problem: OperatorDown/,
    remedy: ['scale'],
    schedule: 'exclusive',
    async inject({ kubectl, fixtures }) {
      const scale = async (replicas: number): Promise<void> => {
        await kubectl('scale', 'deployment/sluice-operator', '-n', OPERATOR_NAMESPACE, `--replicas=${replicas}`);
      };
      fixtures.cleanUp.defer(() => scale(2));
      await scale(0);
      return {};
    },
  },
  {
    name: 'frozen-node',
    workload: workloads.eastSpot,
    alert: 'SluiceNodeUnreachable',
    cause: /Problem: NodeUnreachable/,
    remedy: ['repair'],
    schedule: 'exclusive',
    async inject({ kubectl, fixtures }, { namespace, name }) {
      const node = await kubectl('get', 'pod', `${name}-0`, '-n', namespace, '-o=jsonpath={.spec.nodeName}');
      // A stack is disposed of only once: by the repair, or else by the cleanup.
      const frozen = fixtures.cleanUp.use(new AsyncDisposableStack());
      frozen.defer(() => onEngine('unpause', node));
      await onEngine('pause', node);
      return { labels: { node }, repair: () => frozen.disposeAsync() };
    },
  },
];
