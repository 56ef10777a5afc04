import { controllerReference, type Job, type Pod } from '@sluice/runtime';

export type GateResult = 'pass' | 'fail' | 'hang';

/** Simulates the Job controller and the pods of gates. */
export class SimulatedJobs {
  readonly jobs = new Map<string, Job>();
  readonly pods = new Map<string, Pod>();
  /** Every Job that was ever created, in order. */
  readonly started: { gate: string; version: string; revision: string }[] = [];
  /** Whether all Jobs keep running. */
  isHeld = false;
  resultOf: (gate: string, version: string) => GateResult = () => 'pass';

  create(job: Job): void {
    if (this.jobs.has(job.metadata.name)) return;
    this.jobs.set(job.metadata.name, job);
    this.started.push(factsOf(job));
  }

  running(): Job[] {
    return [...this.jobs.values()].filter(({ status }) => status === undefined);
  }

  /** Ends the running Jobs that do not hang. */
  run(): void {
    for (const job of this.running()) {
      const { gate, version } = factsOf(job);
      const result = this.resultOf(gate, version);
      if (this.isHeld || result === 'hang') continue;
      job.status = { conditions: [{ type: result === 'pass' ? 'Complete' : 'Failed', status: 'True' }] };
      const terminated =
        result === 'pass'
          ? { exitCode: 0 }
          : { exitCode: 3, reason: 'Error', message: `starting\n${gate} is broken\n` };
      const status = { name: 'app', image: '', imageID: '', ready: false, restartCount: 0, state: { terminated } };
      const metadata = { name: `${job.metadata.name}-x`, ownerReferences: [controllerReference(job)] };
      this.pods.set(metadata.name, {
        apiVersion: 'v1',
        kind: 'Pod',
        metadata,
        status: { containerStatuses: [status] },
      });
    }
  }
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
