/** Adds the drain agent to a pod template, and removes it. */
import { drainAgent } from '@sluice/contract';
import type { DrainPlan } from './analysis.ts';
import {
  APP_GRACE_ANNOTATION,
  APP_GRACE_SECONDS,
  DEADLINE_ANNOTATION,
  DRAIN_FOLDER,
  DRAIN_NAME,
  DRAIN_PROGRAM,
  SAFE_TO_EVICT_ANNOTATION,
} from './names.ts';
import { agentFlag, type Container, hasDrainHook, type PodSpec, type Template } from './pods.ts';
import { isSidecar } from './port-facts.ts';
import { preStopFlags } from './pre-stop.ts';

export interface DrainSettings {
  /** The drain agent's image. */
  readonly image: string;
  /** The name of the container whose agent reports the drain and calls `hookUrl`. */
  readonly container: string;
  readonly plan: DrainPlan;
  readonly mode: string;
  readonly quietSeconds: number;
  readonly deadlineSeconds: number;
  readonly hookUrl: string | undefined;
  /** The app's time to shut down after the drain deadline. */
  readonly graceSeconds: number;
}

/**
 * Resources that a quota or LimitRange may require on every container. Init containers count toward the pod's total by
 * their maximum, not their sum.
 */
export const sharedResources: readonly string[] = ['cpu', 'memory', 'ephemeral-storage'];
/** The volume that holds the drain agent, whose binary is smaller than 10 MB. */
export const agentVolume = { name: DRAIN_NAME, emptyDir: { sizeLimit: '16Mi' } };
export const agentMount = { name: DRAIN_NAME, mountPath: DRAIN_FOLDER, readOnly: true };
/** The fields of the init container that do not depend on the pod. */
export const installerFields = {
  name: DRAIN_NAME,
  imagePullPolicy: 'IfNotPresent',
  args: [drainAgent.install, DRAIN_FOLDER],
  env: [
    fromField(drainAgent.podUidVariable, 'metadata.uid'),
    fromField(drainAgent.appGraceVariable, `metadata.annotations['${APP_GRACE_ANNOTATION}']`),
  ],
  volumeMounts: [{ name: DRAIN_NAME, mountPath: DRAIN_FOLDER }],
  securityContext: { allowPrivilegeEscalation: false, capabilities: { drop: ['ALL'] }, readOnlyRootFilesystem: true },
};

function fromField(name: string, fieldPath: string): NonNullable<Container['env']>[number] {
  return { name, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath } } };
}

/** Adds the drain agent's init container, volume and preStop hooks, and extends the grace period by the deadline. */
export function withDrainAgent<T extends Template>(template: T, settings: DrainSettings): T {
  const { metadata, spec } = template;
  const evictable = [metadata?.annotations?.[SAFE_TO_EVICT_ANNOTATION], DRAIN_NAME].filter(Boolean);
  const annotations = {
    ...metadata?.annotations,
    [DEADLINE_ANNOTATION]: String(settings.deadlineSeconds),
    [APP_GRACE_ANNOTATION]: String(settings.graceSeconds),
    [SAFE_TO_EVICT_ANNOTATION]: evictable.join(','),
  };
  const app = spec.containers.find(({ name }) => name === settings.container);
  // A native sidecar gets SIGTERM only after the app has exited, but its own preStop hook would run at once.
  const initContainers = (spec.initContainers ?? []).map((one) =>
    isSidecar(one) && preStopFlags(one).length > 0
      ? withDrainHook(withProbeGrace(one, Math.max(1, settings.graceSeconds)), settings)
      : one,
  );
  const { ports, preStopFirst } = settings.plan;
  const variables = [
    { name: drainAgent.portModesVariable, value: ports.map(({ port, mode }) => `${port}=${mode}`).join() },
    { name: drainAgent.preStopVariable, value: preStopFirst ? 'Before' : 'After' },
    { name: drainAgent.probePeriodsVariable, value: readinessPeriods(spec).join() },
    { name: drainAgent.restartGraceVariable, value: restartGracePeriods(app).join() },
  ];
  return {
    ...template,
    metadata: { ...metadata, annotations },
    spec: {
      ...withInstaller({ ...spec, initContainers }, settings.image, app, variables),
      terminationGracePeriodSeconds: longestDrainSeconds(settings) + settings.graceSeconds,
      // Every container gets the hook: a sidecar proxy that stopped at once would drop the app's connections.
      containers: spec.containers.map((container) => withDrainHook(container, settings)),
    },
  };
}

const DEFAULT_PROBE_PERIOD_SECONDS = 10;

function readinessPeriods({ containers, initContainers = [] }: PodSpec): number[] {
  const probes = [...containers, ...initContainers].flatMap(({ readinessProbe }) => readinessProbe ?? []);
  return probes.map(({ periodSeconds }) => periodSeconds || DEFAULT_PROBE_PERIOD_SECONDS);
}

function restartGracePeriods(app: Container | undefined): number[] {
  return restartingProbes.flatMap((probe) => app?.[probe]?.terminationGracePeriodSeconds ?? []);
}

/**
 * Adds the init container that installs the drain agent, and its volume. It declares the same resources as `app`, so a
 * namespace that admits the app also admits it, a LimitRange defaults both alike, and the pod's size and QoS class do
 * not change.
 */
export function withInstaller(
  pod: PodSpec,
  image: string,
  app: Container | undefined,
  variables: NonNullable<Container['env']> = [],
): PodSpec {
  const shared = (amounts: Readonly<Record<string, string>> | undefined) =>
    Object.fromEntries(Object.entries(amounts ?? {}).filter(([name]) => sharedResources.includes(name)));
  const resources = withoutEmpty({
    requests: shared(app?.resources?.requests),
    limits: shared(app?.resources?.limits),
  });
  const { runAsNonRoot, runAsUser, seccompProfile } = pod.securityContext ?? {};
  const installer: Container = {
    ...installerFields,
    image,
    env: [...installerFields.env, ...variables.filter(({ value }) => value !== '')],
    ...withoutEmpty({ resources }),
    // Pod Security admission must accept this container even if the app's containers set these fields individually.
    securityContext: {
      ...installerFields.securityContext,
      ...(runAsNonRoot === undefined && runAsUser !== 0 && { runAsNonRoot: true }),
      ...(seccompProfile === undefined && { seccompProfile: { type: 'RuntimeDefault' } }),
    },
  };
  return {
    ...pod,
    initContainers: [installer, ...(pod.initContainers ?? [])],
    volumes: [...(pod.volumes ?? []), agentVolume],
  };
}

/** The deadline of a drain that waits for nothing. The agent requires a positive one. */
export const NO_WAIT_SECONDS = 1;

/**
 * An app may use the pod's whole grace period after SIGTERM, as PostgreSQL does while a client stays connected. That
 * period therefore does not include the deadline if the drain ends at once.
 */
function longestDrainSeconds({ plan, deadlineSeconds }: DrainSettings): number {
  const drained = plan.ports.filter(({ mode }) => mode !== 'Ignore');
  const isImmediate = drained.length > 0 && drained.every(({ mode }) => mode === 'Immediate');
  return isImmediate ? NO_WAIT_SECONDS : deadlineSeconds;
}

/** Returns the ports on the agent's command line, which needs at least one even if all are ignored. */
export function watchedPorts({ ports }: DrainPlan): number[] {
  const drained = ports.filter(({ mode }) => mode !== 'Ignore');
  return (drained.length > 0 ? drained : ports).map(({ port }) => port);
}

/** Makes the drain agent the container's preStop hook. The agent also runs the container's own hook. */
function withDrainHook(container: Container, settings: DrainSettings): Container {
  const { plan, mode, quietSeconds, hookUrl } = settings;
  const { name, terminationMessagePath } = container;
  const { flags } = drainAgent;
  const reporting = [flags.live, `:${drainAgent.livePort}`, ...(hookUrl === undefined ? [] : [flags.hook, hookUrl])];
  const command = [
    DRAIN_PROGRAM,
    drainAgent.wait,
    ...watchedPorts(plan).flatMap((port) => [flags.port, String(port)]),
    ...[flags.mode, mode.toLowerCase()],
    ...[flags.quiet, `${quietSeconds}s`],
    ...[flags.deadline, `${longestDrainSeconds(settings)}s`],
    ...(terminationMessagePath === undefined ? [] : [flags.message, terminationMessagePath]),
    ...(name === settings.container ? reporting : []),
    ...preStopFlags(container),
  ];
  return {
    ...container,
    volumeMounts: [...(container.volumeMounts ?? []), agentMount],
    lifecycle: { ...container.lifecycle, preStop: { exec: { command } } },
  };
}

/** The probes that restart a container. A restart runs the preStop hook too. */
export const restartingProbes = ['livenessProbe', 'startupProbe'] as const;

/**
 * Sets the grace period of a restart by a probe, unless the probe specifies one. Without it, the restart would wait for
 * the whole drain (kubernetes/kubernetes#64715).
 */
export function withProbeGrace<C extends Container>(container: C, seconds: number): C {
  const probes = restartingProbes
    .filter((probe) => container[probe] !== undefined)
    .map((probe) => [probe, { terminationGracePeriodSeconds: seconds, ...container[probe] }]);
  return { ...container, ...Object.fromEntries(probes) };
}

/** Returns the drain agent's image from a previously rendered template. */
export function drainImageOf(template: { spec?: Partial<PodSpec> } | undefined): string | undefined {
  return template?.spec?.initContainers?.find(({ name }) => name === DRAIN_NAME)?.image;
}

/** Reverses `withDrainAgent` and `withProbeGrace`, but keeps the deadline annotation. Returns other templates unchanged. */
export function withoutDrainAgent<T extends Template>(template: T): T {
  const { initContainers, volumes, terminationGracePeriodSeconds = 0, ...pod } = template.spec;
  // The annotation is no record of the deadline, because a user may have edited it since.
  const [deadline] = pod.containers.filter(hasDrainHook).map((one) => agentFlag(one, drainAgent.flags.deadline));
  if (deadline === undefined) return template;
  const { annotations: given = {}, ...metadata } = template.metadata ?? {};
  const { [SAFE_TO_EVICT_ANNOTATION]: evictable = '', [APP_GRACE_ANNOTATION]: recorded, ...annotations } = given;
  const remainder = terminationGracePeriodSeconds - Number.parseInt(deadline, 10);
  // If the user has changed the pod's grace period since, it is the one that they want for the app.
  const isExtended = recorded === undefined ? remainder > 0 : remainder === Number(recorded);
  const graceSeconds = isExtended ? remainder : (template.spec.terminationGracePeriodSeconds ?? APP_GRACE_SECONDS);
  const restored = (one: Container): Container =>
    hasDrainHook(one) ? withoutDrainHook(one, Number(recorded ?? graceSeconds)) : one;
  const ownEvictable = evictable.split(',').filter((name) => name !== '' && name !== DRAIN_NAME);
  return {
    ...template,
    metadata: {
      ...metadata,
      annotations: {
        ...annotations,
        ...(ownEvictable.length > 0 && { [SAFE_TO_EVICT_ANNOTATION]: ownEvictable.join() }),
      },
    },
    spec: {
      ...pod,
      ...(graceSeconds !== APP_GRACE_SECONDS && { terminationGracePeriodSeconds: graceSeconds }),
      containers: pod.containers.map(restored),
      ...withoutEmpty({
        initContainers: initContainers?.filter(isUsers).map(restored),
        volumes: volumes?.filter(isUsers),
      }),
    },
  };
}

const isUsers = ({ name }: { readonly name: string }): boolean => name !== DRAIN_NAME;

function withoutDrainHook(container: Container, graceSeconds: number): Container {
  const { volumeMounts, lifecycle: { preStop: _, ...hooks } = {}, ...rest } = container;
  const own = agentFlag(container, drainAgent.flags.preStop);
  const probes = restartingProbes.flatMap((probe) => {
    const { terminationGracePeriodSeconds: seconds, ...fields } = container[probe] ?? {};
    return seconds === Math.max(1, graceSeconds) ? [[probe, fields]] : [];
  });
  return {
    ...rest,
    ...Object.fromEntries(probes),
    ...withoutEmpty({
      volumeMounts: volumeMounts?.filter(isUsers),
      lifecycle: { ...hooks, ...(own !== undefined && { preStop: JSON.parse(own) }) },
    }),
  };
}

/** Omits the fields that are undefined, or an empty list or map. */
export function withoutEmpty<T extends object>(fields: T): { [K in keyof T]?: NonNullable<T[K]> } {
  return Object.fromEntries(Object.entries(fields).filter(([, value]) => Object.keys(value ?? {}).length > 0)) as never;
}
