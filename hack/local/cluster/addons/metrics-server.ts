import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { run } from '../command.ts';
import { type ClusterEnv, CONTEXT } from '../environment.ts';
import type { Step } from '../steps.ts';

/**
 * The step that installs metrics-server, which `kubectl top` and horizontal autoscaling need. It is up to date while
 * the APIService is available.
 */
export function metricsServerStep({ env }: ClusterEnv, image: string): Step {
  const read = (name: string): string => readFileSync(join(import.meta.dirname, name), 'utf8');
  const [server, api] = [read('metrics-server.yaml'), read('metrics-api.yaml')];
  const kubectl = ['--context', CONTEXT];
  const deployment = ['--namespace=kube-system', 'deployment/metrics-server'];
  const apiService = 'apiservice/v1beta1.metrics.k8s.io';
  return {
    name: 'metrics-server-pod',
    version: '',
    inputs: [image, server, api],
    after: [],
    outputs: [],
    present: async () => {
      const column = 'jsonpath={.status.conditions[?(@.type=="Available")].status}';
      const args = [...kubectl, 'get', apiService, '--ignore-not-found', '--output', column];
      return (await run('kubectl', args, { env, timeoutMs: 10_000 })) === 'True';
    },
    lane: 'fetch',
    run: async ({ log, signal }) => {
      const options = { env, log, signal };
      const apply = [...kubectl, 'apply', '--filename', '-'];
      await run('kubectl', apply, { ...options, input: server.replace('IMAGE', image) });
      await run('kubectl', [...kubectl, 'rollout', 'status', ...deployment, '--timeout=150s'], options);
      await run('kubectl', apply, { ...options, input: api });
      // Also wait for the APIService. After a node restart, the Deployment's status is stale while the metrics-server
      // pod backs off until it can reach the API server.
      await run('kubectl', [...kubectl, 'wait', '--for=condition=Available', apiService, '--timeout=300s'], options);
    },
  };
}
