/** Removes what the operator adds to a pod template for draining and for selecting the pods. */
import { drainAgent } from '@sluice/contract';
import type { ReplicaSet } from '@sluice/runtime';
import type { Container, Labels, PodSpec } from './inputs.ts';
import { DRAIN_NAME, RESERVED_PREFIX } from './pod-findings.ts';
import { withoutDefaults } from './server-fields.ts';

type Template = NonNullable<NonNullable<ReplicaSet['spec']>['template']>;

const EVICTABLE_VOLUMES = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';
const DEADLINE_ANNOTATION = `${RESERVED_PREFIX}drain-deadline-seconds`;
/** The labels that the operator sets unless the template has its own values. */
const operatorLabels: Labels = {
  'app.kubernetes.io/name': 'app-deployment',
  'app.kubernetes.io/managed-by': 'sluice',
};

/** Returns the template of a revision's ReplicaSet as a Deployment named `name` would have it. */
export function plainTemplate(
  name: string,
  { metadata = {}, spec }: Template,
): { metadata: { labels: Labels; annotations?: Labels }; spec: PodSpec } {
  const { initContainers, volumes, readinessGates, ...pod } = spec ?? { containers: [] };
  const isOwn = (one: { readonly name: string }): boolean => one.name !== DRAIN_NAME;
  const drainSeconds = Number(metadata.annotations?.[DEADLINE_ANNOTATION] ?? 0);
  const { [EVICTABLE_VOLUMES]: evictable = '', ...annotations } = unreserved(metadata.annotations);
  const ownEvictable = evictable.split(',').filter((volume) => volume !== '' && volume !== DRAIN_NAME);
  const labels = Object.entries(unreserved(metadata.labels)).filter(
    ([key, value]) => operatorLabels[key] !== value && key !== 'pod-template-hash',
  );
  return {
    metadata: {
      labels: { 'app.kubernetes.io/name': name, ...Object.fromEntries(labels) },
      ...withoutEmpty({
        annotations: { ...annotations, ...(ownEvictable.length > 0 && { [EVICTABLE_VOLUMES]: ownEvictable.join() }) },
      }),
    },
    spec: withoutDefaults({
      ...pod,
      ...(drainSeconds > 0 && {
        terminationGracePeriodSeconds: (pod.terminationGracePeriodSeconds ?? 0) - drainSeconds,
      }),
      containers: pod.containers.map(withoutDrainHook),
      ...withoutEmpty({
        initContainers: initContainers?.filter(isOwn),
        volumes: volumes?.filter(isOwn),
        readinessGates: readinessGates?.filter(({ conditionType }) => !conditionType.startsWith(RESERVED_PREFIX)),
      }),
    }),
  };
}

/** Replaces the drain agent's preStop hook by the container's own, which the agent has as an argument. */
function withoutDrainHook(container: Container): Container {
  const { volumeMounts, lifecycle: { preStop, ...hooks } = {}, ...rest } = container;
  if (!volumeMounts?.some(({ name }) => name === DRAIN_NAME)) return container;
  const command = preStop?.exec?.command ?? [];
  const own = command.find((_, index) => command[index - 1] === drainAgent.flags.preStop);
  return {
    ...rest,
    ...withoutEmpty({
      volumeMounts: volumeMounts.filter(({ name }) => name !== DRAIN_NAME),
      lifecycle: { ...hooks, ...(own !== undefined && { preStop: JSON.parse(own) }) },
    }),
  };
}

function unreserved(map: Labels = {}): Labels {
  return Object.fromEntries(Object.entries(map).filter(([key]) => !key.startsWith(RESERVED_PREFIX)));
}

/** Omits the fields that are undefined, or an empty list or map. */
function withoutEmpty<T extends object>(fields: T): { [K in keyof T]?: NonNullable<T[K]> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => Object.keys(value ?? {}).length > 0)) as never;
}
