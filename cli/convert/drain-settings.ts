import type { AppDeploymentSpec } from '@sluice/api';
import { analyzeApp, decisionText, drainSettings, inject, type Surroundings, type Template } from '@sluice/drain';
import { error, type Finding, note, warning } from './findings.ts';
import type { AppPort } from './ports.ts';

export interface DrainConversion {
  /** The ports, with a `drainMode` wherever the operator would decide otherwise without the Services and monitors. */
  readonly ports: AppPort[];
  readonly drain: Partial<AppDeploymentSpec['drain']>;
  readonly findings: readonly Finding[];
}

/** `source` is the Deployment's template without the agent, but with the annotations that configure it. */
export function convertDrain(
  source: Template,
  { outage: _, ...surroundings }: Surroundings,
  converted: Pick<AppDeploymentSpec, 'ports' | 'template'>,
): DrainConversion {
  const unchanged = { ports: [...converted.ports], drain: {} };
  if (converted.ports.length === 0) return { ...unchanged, findings: [] };
  const trial = inject(source, 'drain', surroundings);
  if (trial.kind === 'unsupported') return { ...unchanged, findings: [error('DrainSettings', trial.why)] };
  if (trial.kind === 'skipped') return { ...unchanged, findings: [] };
  const { plan } = trial;
  const { drain, findings } = explicitSettings(source, converted.ports);
  const own = analyzeApp({ ...converted, drain });
  const ports = converted.ports.map((port): AppPort => {
    const isPort = (one: { readonly port: number }): boolean => one.port === port.containerPort;
    const decision = plan.ports.find(isPort);
    const drainMode = decision?.mode ?? 'Ignore';
    if (decision !== undefined) {
      const message = `${decisionText(decision)} To change that, set its drainMode in spec.ports.`;
      findings.push(
        (decision.isDoubtful ? warning : note)(drainMode === 'Request' ? 'RequestMode' : 'DrainMode', message),
      );
    }
    return own.ports.find(isPort)?.mode === drainMode ? port : { ...port, drainMode };
  });
  return { ports, drain, findings };
}

function explicitSettings(
  { metadata }: Template,
  ports: readonly AppPort[],
): { drain: DrainConversion['drain']; findings: Finding[] } {
  const changed = ({ key, fallback }: { readonly key: string; readonly fallback: string }): string | undefined =>
    metadata?.annotations?.[key] === fallback ? undefined : metadata?.annotations?.[key];
  const mode = changed(drainSettings.mode) as AppDeploymentSpec['drain']['mode'] | undefined;
  const preStop = changed(drainSettings.preStop) as AppDeploymentSpec['drain']['preStop'];
  const deadline = changed(drainSettings.deadline);
  const quiet = changed(drainSettings.quiet);
  const [, hookPort, path = '/'] = /:(\d+)(\/.*)/.exec(changed(drainSettings.hook) ?? '') ?? [];
  const portName = ports.find(({ containerPort }) => String(containerPort) === hookPort)?.name;
  const drain = {
    ...(mode !== undefined && { mode }),
    ...(preStop !== undefined && { preStop }),
    ...(deadline !== undefined && { deadlineSeconds: Number(deadline) }),
    ...(quiet !== undefined && { quietSeconds: Number(quiet) }),
    ...(portName !== undefined && { hook: { portName, path } }),
  };
  const isHookLost = hookPort !== undefined && portName === undefined;
  const message = `The drain hook uses port ${hookPort}, which the Service does not publish. Add it to the Service.`;
  return { drain, findings: isHookLost ? [error('DrainSettings', message)] : [] };
}
