import { controllerReference, type Job, type Pod, rfc3339 } from '@sluice/runtime';
import type { ObservedGates } from '../gates/gate-pods.ts';
import type { PodPatch } from '../pods.ts';

/** How a gate's Job behaves. The last four never start: their image is missing, an init container hangs, a quota refuses them, or the anti-affinity of other pods repels them. */
export type GateResult = 'pass' | 'fail' | 'hang' | 'noImage' | 'initializing' | 'noQuota' | 'repelled';

type ContainerState = NonNullable<NonNullable<NonNullable<Pod['status']>['containerStatuses']>[number]['state']>;

/** Simulates the Job controller and the pods of gates. */
export class SimulatedJobs {
  readonly jobs = new Map<string, Job>();
  /** The pods by the name of their Job. */
  readonly pods = new Map<string, Pod>();
  /** Every Job that was ever created, in order. */
  readonly started: { gate: string; version: string; revision: string }[] = [];
  /** Every Job that has succeeded. */
  readonly passed: SimulatedJobs['started'] = [];
  /** Whether all Jobs keep running. */
  isHeld = false;
  resultOf: (gate: string, version: string) => GateResult = () => 'pass';
  readonly #rejections = new Map<string, string>();
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = now;
  }

  create(job: Job): void {
    const { name } = job.metadata;
    if (this.jobs.has(name)) return;
    this.jobs.set(name, job);
    this.pods.delete(name);
    this.#rejections.delete(name);
    this.started.push(factsOf(job));
  }

  running(): Job[] {
    return [...this.jobs.values()].filter(({ status }) => status === undefined);
  }

  observe(): ObservedGates {
    const jobs = [...this.jobs.values()];
    return { jobs, gatePods: [...this.pods.values()], gateRejections: this.#rejections, gatesReadMs: this.#now() };
  }

  patch({ metadata }: Pod, patch: PodPatch): void {
    const pod = [...this.pods.values()].find((one) => one.metadata.name === metadata.name);
    if (pod?.spec === undefined) return;
    const labels = Object.entries(pod.metadata.labels ?? {}).filter(([key]) => patch.metadata?.labels?.[key] !== null);
    pod.metadata.labels = Object.fromEntries(labels);
    pod.spec = { ...pod.spec, ...patch.spec };
  }

  /** Starts the pods of the running Jobs, and ends those that do not hang. */
  run(): void {
    for (const job of this.running()) {
      const { gate, version } = factsOf(job);
      const result = this.resultOf(gate, version);
      if (result === 'noQuota') {
        this.#rejections.set(job.metadata.name, 'Error creating: exceeded quota: pods');
        continue;
      }
      const pod = this.pods.get(job.metadata.name) ?? this.#createPod(job);
      const startedAt = pod.status?.containerStatuses?.[0]?.state?.running?.startedAt ?? rfc3339(this.#now());
      const report = (phase: string, state: ContainerState, more: Pod['status'] = {}): void => {
        const startTime = pod.status?.startTime ?? rfc3339(this.#now());
        pod.status = { phase, startTime, containerStatuses: [containerStatus('app', state)], ...more };
      };
      if (result === 'noImage') report('Pending', { waiting: { reason: 'ImagePullBackOff' } });
      else if (result === 'repelled') {
        const message = "0/3 nodes are available: 3 node(s) didn't satisfy existing pods anti-affinity rules.";
        const conditions = [{ type: 'PodScheduled', status: 'False', reason: 'Unschedulable', message }];
        pod.status = { phase: 'Pending', conditions };
      } else if (result === 'initializing') {
        const initContainerStatuses = [containerStatus('wait', { running: {} })];
        report('Pending', { waiting: { reason: 'PodInitializing' } }, { initContainerStatuses });
      } else if (this.isHeld || result === 'hang') report('Running', { running: { startedAt } });
      else {
        job.status = { conditions: [{ type: result === 'pass' ? 'Complete' : 'Failed', status: 'True' }] };
        const failure = { exitCode: 3, reason: 'Error', message: `starting\n${gate} is broken\n` };
        if (result === 'pass') this.passed.push(factsOf(job));
        if (result === 'pass') report('Succeeded', { terminated: { startedAt, exitCode: 0 } });
        else report('Failed', { terminated: { startedAt, ...failure } });
      }
    }
  }

  /** Evicts the pods of the running Jobs, which then fail for the reason that the Job controller would give. */
  evict(): void {
    for (const job of this.running()) {
      const isMatched = job.spec?.podFailurePolicy?.rules.some(({ action, onPodConditions }) => {
        return action === 'FailJob' && onPodConditions?.some(({ type }) => type === 'DisruptionTarget');
      });
      const reason = isMatched ? 'PodFailurePolicy' : 'BackoffLimitExceeded';
      job.status = { failed: 1, conditions: [{ type: 'Failed', status: 'True', reason }] };
      this.pods.delete(job.metadata.name);
    }
  }

  #createPod(job: Job): Pod {
    const { metadata, spec } = structuredClone(job.spec?.template ?? {});
    const pod: Pod = {
      apiVersion: 'v1',
      kind: 'Pod',
      metadata: {
        name: `${job.metadata.name}-x`,
        labels: metadata?.labels ?? {},
        ownerReferences: [controllerReference(job)],
      },
      ...(spec && { spec }),
    };
    this.pods.set(job.metadata.name, pod);
    return pod;
  }
}

function containerStatus(name: string, state: ContainerState) {
  return { name, image: '', imageID: '', ready: false, restartCount: 0, state };
}

function factsOf({ metadata, spec }: Job): SimulatedJobs['started'][number] {
  const variable = (name: string): string =>
    spec?.template.spec?.containers[0]?.env?.find((one) => one.name === name)?.value ?? '';
  return {
    gate: metadata.labels?.['sluice.dev/gate'] ?? '',
    version: variable('SLUICE_VERSION'),
    revision: variable('SLUICE_REVISION'),
  };
}
