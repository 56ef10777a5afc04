import type { Alert, Step } from '../../../config/alerts/source/alert.ts';
import { alerts } from '../../../config/alerts/source/index.ts';
import { status } from '../../../config/alerts/source/steps.ts';
import { type CommandResult, outputTail } from '../../../hack/local/cluster/command.ts';
import type { Labels } from '../../../hack/local/deploy/prometheus-api.ts';
import type { DrillEnvironment, Variables } from './drill-environment.ts';
import type { Fault, Incident } from './faults/fault.ts';
import { labelsOf } from './workloads.ts';

/** Looks up the alert and the remedy that a fault names. Throws if either does not exist. */
export function definitionsOf(fault: Fault): { readonly alert: Alert; readonly remedy: readonly Step[] } {
  const alert = alerts.find(({ name }) => name === fault.alert);
  if (alert === undefined) throw new Error(`there is no alert ${fault.alert}`);
  const remedy = fault.remedy.map((id) => {
    const step = alert.runbook.remedy.find((one) => one.id === id);
    if (step === undefined) throw new Error(`${alert.name} has no remedy "${id}"`);
    return step;
  });
  return { alert, remedy };
}

/** Runs the commands of a fault's runbook as they are printed. Each method rejects if a command fails. */
export class RunbookSession {
  private readonly drill: DrillEnvironment;
  private readonly fault: Fault;
  private readonly variables: Variables;

  constructor(drill: DrillEnvironment, fault: Fault, alertLabels: Labels) {
    this.drill = drill;
    this.fault = fault;
    this.variables = variablesOf(alertLabels);
  }

  /** Returns the output of `kubectl sluice status` for the fault's workload. */
  status(): Promise<string> {
    return this.run(status, variablesOf(labelsOf(this.fault.workload)));
  }

  /** Runs the other diagnosis steps. */
  async diagnose(): Promise<void> {
    for (const step of definitionsOf(this.fault).alert.runbook.diagnosis) {
      if (step !== status) await this.run(step, this.variables);
    }
  }

  async remedy(incident: Incident, statusOutput: string): Promise<void> {
    await incident.repair?.();
    const variables = { ...this.variables, ...(await incident.choose?.(statusOutput)) };
    for (const step of definitionsOf(this.fault).remedy) await this.run(step, variables);
  }

  private async run({ id, command }: Step, variables: Variables): Promise<string> {
    if (command === undefined) return '';
    const result = await this.drill.shell(this.fault.name, command, variables);
    if (result.code !== 0 && !reportsProblem(id, result))
      throw new Error(`\`${command}\` failed: ${outputTail(result)}`);
    return result.stdout;
  }
}

/** Whether a diagnosis command exited with 1 because it found a problem, and not because it failed. */
function reportsProblem(stepId: string, { code, stdout, stderr }: CommandResult): boolean {
  if (code !== 1) return false;
  return stepId === 'logs'
    ? /no container of \S+ has started/.test(stderr)
    : ['status', 'fleet'].includes(stepId) && stdout !== '';
}

function variablesOf(labels: Labels): Variables {
  return Object.fromEntries(Object.entries(labels).map(([name, value]) => [name.toUpperCase(), value]));
}
