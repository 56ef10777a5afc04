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
export { analyzeApp, type DrainPlan, decisionText } from './analysis.ts';
export { inject, uninject } from './inject.ts';
export { type PollDrain, pollDrain, prolongDrain, releasePort, shortenDrain } from './live-counts.ts';
export * from './names.ts';
export {
  appStatus,
  type Container,
  drainDeadlineMs,
  drainStartMs,
  isInjected,
  type PodSpec,
  portModeOf,
  SETTLE_SECONDS,
  shortDeadlineSeconds,
  type Template,
  unhookedText,
} from './pods.ts';
export { type PortTarget, SCRAPE_PORT_ANNOTATION, type Surroundings } from './port-facts.ts';
export { preStopProblem } from './pre-stop.ts';
export * from './report.ts';
export { settings as drainSettings } from './requirements.ts';
export { type Workload, workloadOf } from './workload.ts';
