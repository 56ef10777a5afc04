export { drainPolicy, type PolicyVersion, policyVersions } from './admission-policy.ts';
export {
  agentMount,
  drainImageOf,
  withDrainAgent,
  withInstaller,
  withoutDrainAgent,
  withoutEmpty,
  withProbeGrace,
} from './agent.ts';
export { inject, uninject } from './inject.ts';
export { type PollDrain, pollDrain, shortenDrain } from './live-counts.ts';
export * from './names.ts';
export {
  appStatus,
  type Container,
  drainDeadlineMs,
  drainedPorts,
  drainStartMs,
  isInjected,
  type PodSpec,
  type Template,
} from './pods.ts';
export { preStopProblem } from './pre-stop.ts';
export * from './report.ts';
export { type Workload, workloadOf } from './workload.ts';
