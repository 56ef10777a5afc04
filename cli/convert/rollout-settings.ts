/** Converts the fields of a Deployment's spec other than its pod template. */
import { type AppDeploymentSpec, appDeploymentKind } from '@sluice/api';
import { error, type Finding, note, warning } from './findings.ts';
import type { Workload } from './inputs.ts';

export type RolloutSettings = Partial<
  Pick<AppDeploymentSpec, 'replicas' | 'minReadySeconds' | 'progressDeadlineSeconds' | 'revisionHistoryLimit'>
> & {
  readonly strategy: AppDeploymentSpec['strategy'];
};

const knownFields = [
  'replicas',
  'selector',
  'template',
  'strategy',
  'minReadySeconds',
  'revisionHistoryLimit',
  'paused',
  'progressDeadlineSeconds',
];
const DEFAULT_DEADLINE_SECONDS = 600;

/** The Deployment's defaults are written out where those of an AppDeployment differ. */
export function convertRollout({ spec }: Workload): { settings: RolloutSettings; findings: Finding[] } {
  const { replicas = 1, minReadySeconds = 0, revisionHistoryLimit = 10 } = spec;
  const { progressDeadlineSeconds = DEFAULT_DEADLINE_SECONDS } = spec;
  const { maxSurge = '25%', maxUnavailable = '25%' } = spec.strategy?.rollingUpdate ?? {};
  const findings = rolloutFindings(spec);
  const bounded = (field: string, value: number): number => {
    const { minimum = value, maximum = value } = appDeploymentKind.spec.properties?.[field] ?? {};
    // The schema check reports a value that is not a number.
    if (!(value < minimum || value > maximum)) return value;
    const nearest = value < minimum ? minimum : maximum;
    findings.push(
      warning('ValueAdjusted', `spec.${field} is changed from ${value} to ${nearest}, the nearest allowed value.`),
    );
    return nearest;
  };
  const settings: RolloutSettings = {
    replicas,
    strategy: {
      type: 'Rolling',
      rolling: { maxSurge: atMostAll(maxSurge), maxUnavailable: atMostAll(maxUnavailable) },
    },
    ...(minReadySeconds !== 0 && { minReadySeconds }),
    ...(progressDeadlineSeconds !== DEFAULT_DEADLINE_SECONDS && {
      progressDeadlineSeconds: bounded('progressDeadlineSeconds', progressDeadlineSeconds),
    }),
    revisionHistoryLimit: bounded('revisionHistoryLimit', revisionHistoryLimit),
  };
  return { settings, findings };
}

/** A limit above the number of replicas has the same effect as 100%, and the schema does not allow it. */
function atMostAll(limit: number | string): number | string {
  return Number.parseInt(String(limit), 10) > (typeof limit === 'string' ? 100 : 1000) ? '100%' : limit;
}

function rolloutFindings(spec: Workload['spec']): Finding[] {
  const findings = Object.keys(spec)
    .filter((field) => !knownFields.includes(field))
    .map((field) => warning('UnknownField', `spec.${field} is not converted. Check its spelling and indentation.`));
  const type = spec.strategy?.type || 'RollingUpdate';
  if (type !== 'RollingUpdate') {
    const message = `The strategy ${type} is not supported, because new pods start while old pods drain. If both may run at the same time, use RollingUpdate. Otherwise, keep the Deployment.`;
    findings.push(error('Strategy', message));
  }
  if (spec.paused) {
    const message =
      'The Deployment is paused, but the AppDeployment is not. It rolls out any changes that the pause holds back.';
    findings.push(warning('Paused', message));
  }
  if (spec.replicas === 0) {
    findings.push(warning('NoReplicas', 'spec.replicas is 0. A Service is adopted only after a new pod is available.'));
  }
  if (spec.minReadySeconds) {
    findings.push(
      note('MinReadySeconds', 'During a rollout, new pods receive no traffic until minReadySeconds has passed.'),
    );
  }
  return findings;
}
