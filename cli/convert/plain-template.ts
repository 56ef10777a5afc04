/** Removes what the operator adds to a pod template for draining and for selecting the pods. */
import { withoutDrainAgent, withoutEmpty } from '@sluice/drain';
import type { ReplicaSet } from '@sluice/runtime';
import type { Labels, PodSpec } from './inputs.ts';
import { RESERVED_PREFIX } from './pod-findings.ts';
import { withoutDefaults } from './server-fields.ts';

type Template = NonNullable<NonNullable<ReplicaSet['spec']>['template']>;

/** The labels that the operator sets unless the template has its own values. */
const operatorLabels: Labels = {
  'app.kubernetes.io/name': 'app-deployment',
  'app.kubernetes.io/managed-by': 'sluice',
};

/** Returns the template of a revision's ReplicaSet as a Deployment named `name` would have it. */
export function plainTemplate(
  name: string,
  rendered: Template,
): { metadata: { labels: Labels; annotations?: Labels }; spec: PodSpec } {
  const {
    metadata,
    spec: { readinessGates, ...pod },
  } = withoutDrainAgent({ ...rendered, spec: rendered.spec ?? { containers: [] } });
  const labels = Object.entries(unreserved(metadata?.labels)).filter(
    ([key, value]) => operatorLabels[key] !== value && key !== 'pod-template-hash',
  );
  const ownGates = readinessGates?.filter(({ conditionType }) => !conditionType.startsWith(RESERVED_PREFIX));
  return {
    metadata: {
      labels: { 'app.kubernetes.io/name': name, ...Object.fromEntries(labels) },
      ...withoutEmpty({ annotations: unreserved(metadata?.annotations) }),
    },
    spec: withoutDefaults({ ...pod, ...withoutEmpty({ readinessGates: ownGates }) }),
  };
}

function unreserved(map: Labels = {}): Labels {
  return Object.fromEntries(Object.entries(map).filter(([key]) => !key.startsWith(RESERVED_PREFIX)));
}
