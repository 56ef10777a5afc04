import type { AppDeployment, AppDeploymentSpec } from '@sluice/api';
import type { Rejection } from '../../framework/acceptance.ts';
import { configRejection } from '../config/pin-config.ts';
import type { Observed } from '../observe.ts';
import { templateRejection } from '../template/pod-template.ts';
import type { RolloutLimits } from './replica-counts.ts';
import { isSplit } from './steps.ts';

// The operator checks the rollout strategy here instead of in CRD validation rules, because the CRD must keep accepting
// the resources that are already stored.

/** Returns why the spec, which describes the revision `hash`, cannot be rolled out. Undefined if it can. */
export function rejectionOf(observed: Observed, hash: string, size: RolloutLimits): Rejection | undefined {
  const { app } = observed;
  const message = templateRejection(app.metadata.name, app.spec);
  if (message !== undefined) return { reason: 'UnsupportedTemplate', message: `${message}.` };
  if (app.spec.expose !== undefined && app.spec.ports.length === 0) {
    return {
      reason: 'PortRequired',
      message: 'spec.expose needs a port. Add one to spec.ports, or remove spec.expose.',
    };
  }
  // An autoscaler that scales down to one pod between rollouts must not invalidate the spec.
  const isAutoscaledAtRest = app.spec.autoscaling !== undefined && hash === (app.status?.stableRevision ?? hash);
  const invalid =
    analysisRejection(app.spec) ??
    gateRejection(app.spec) ??
    previewRejection(app) ??
    (isAutoscaledAtRest ? undefined : weightRejection(app.spec, size));
  return (
    configRejection(app, observed.config) ??
    (invalid === undefined ? undefined : { reason: 'InvalidStrategy', message: invalid })
  );
}

/** Returns why the operator cannot honor the analysis settings, or undefined if it can. */
function analysisRejection({ strategy, analysis = [] }: AppDeploymentSpec): string | undefined {
  if (strategy.type === 'Rolling' && analysis.length > 0) {
    return 'spec.analysis cannot be evaluated with the Rolling strategy. Use Canary or BlueGreen, or remove spec.analysis.';
  }
  const defined = analysis.map(({ name }) => name);
  for (const [index, step] of (strategy.canary?.steps ?? []).entries()) {
    const unknown = step.analysis.find((name) => !defined.includes(name));
    if (unknown === undefined) continue;
    const fix = defined.length === 0 ? 'Add it there' : `Use one of: ${defined.join(', ')}`;
    return `spec.strategy.canary.steps[${index}].analysis names the metric "${unknown}", which is not in spec.analysis. ${fix}.`;
  }
  return undefined;
}

/** Returns why a canary step would send all traffic to the new revision despite a lower weight, if one would. */
function weightRejection(spec: AppDeploymentSpec, { desired, maxSurge }: RolloutLimits): string | undefined {
  const step = spec.strategy.canary?.steps.find(({ weight }) => weight < 100);
  if (step === undefined || isSplit(spec) || desired !== 1 || maxSurge > 0) return undefined;
  return `A canary step with weight ${step.weight} needs two pods, but one replica with maxSurge 0 allows only one. Increase spec.replicas or spec.strategy.rolling.maxSurge.`;
}

/** Returns why the preview Service cannot have the specified name, or undefined if it can. */
function previewRejection({ metadata: { name }, spec }: AppDeployment): string | undefined {
  if (spec.strategy.blueGreen?.previewService !== name) return undefined;
  return `spec.strategy.blueGreen.previewService names the application's own Service. Use another name, such as ${name}-preview.`;
}

/** Returns why a gate would never run or could not keep traffic from the new pods, or undefined if all gates can run. */
function gateRejection({ gates = [], strategy, ports, template }: AppDeploymentSpec): string | undefined {
  for (const { name, omit } of gates) {
    const missing = omit?.initContainers?.find(
      (one) => !template?.spec?.initContainers?.some((init) => init.name === one),
    );
    if (missing !== undefined)
      return `Gate ${name} omits the init container "${missing}", which is not in spec.template.`;
  }
  const named = strategy.canary?.steps.flatMap((step) => step.gates ?? []) ?? [];
  const unknown = named.find((name) => !gates.some((gate) => gate.name === name && gate.before === 'NextStep'));
  if (unknown !== undefined)
    return `A canary step names the gate "${unknown}", but spec.gates has no such gate with before: NextStep.`;
  const unused = gates.find(({ name, before }) => before === 'NextStep' && !named.includes(name));
  if (unused !== undefined)
    return `Gate ${unused.name} has before: NextStep, but no canary step names it. Add it to the gates of a step, or use before: Traffic.`;
  const smoke = ports.length === 0 ? gates.find(({ before }) => before === 'Traffic') : undefined;
  return (
    smoke &&
    `Gate ${smoke.name} has before: Traffic, but a worker starts working as soon as its pod runs. Use before: Pods or NextStep.`
  );
}
