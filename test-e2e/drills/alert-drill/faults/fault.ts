import type { Labels } from '../../../../hack/local/deploy/prometheus-api.ts';
import type { DrillEnvironment, Variables } from '../drill-environment.ts';
import type { Workload } from '../workloads.ts';

/** A fault, the alert that it must raise, and the steps of that alert's runbook that fix it. */
export interface Fault {
  readonly name: string;
  /** The workload that the fault affects, and whose status must name the cause. */
  readonly workload: Workload;
  readonly alert: string;
  /** Must match the output of `kubectl sluice status` during the fault, and not after the remedy. */
  readonly cause: RegExp;
  /** The IDs of the runbook steps. The drill runs their commands in this order. */
  readonly remedy: readonly string[];
  /**
   * By default, faults run concurrently after the upgrades. An `early` fault has a slow alert and starts with the
   * upgrades, which skip its workload. An `exclusive` fault affects the whole cluster and runs alone.
   */
  readonly schedule?: 'early' | 'exclusive';
  inject(drill: DrillEnvironment, workload: Workload): Promise<Incident>;
}

/** An injected fault. */
export interface Incident {
  /** Labels that the alert must have, apart from those that identify the workload. */
  readonly labels?: Labels;
  /** Returns the values that the runbook leaves to the reader, given the output of `kubectl sluice status`. */
  choose?(status: string): Variables | Promise<Variables>;
  /** Repairs what is outside Sluice, for which the runbook has instructions but no command. */
  repair?(): Promise<unknown>;
}

/** Returns an injection that applies `changes` to the spec, for a runbook that applies the correct manifest. */
export function wrongSpec(changes: object): Fault['inject'] {
  return async (drill, workload) => {
    await drill.apply(workload, changes);
    return { choose: async () => ({ MANIFEST: await drill.manifest(workload) }) };
  };
}
