import type { AppDeployment } from '@sluice/api';
import { drainAgent } from '@sluice/contract';
import type { Pod } from '@sluice/runtime';
import { type PodSecurityIds, restrictedContainer, restrictedPod } from '../../children/pod-security.ts';
import {
  APP_CONTAINER,
  DEADLINE_ANNOTATION,
  DRAIN_FOLDER,
  DRAIN_INSTALLER,
  DRAIN_VOLUME,
  MIN_APP_GRACE_SECONDS,
  POD_FINALIZER,
  revisionSelector,
  SERVING_CONDITION,
} from '../names.ts';
import { APP_GRACE_SECONDS, type PodDefaults, podDefaultsOf, rootRejection } from './pod-defaults.ts';
import { metadataRejection, podLabelsOf } from './pod-labels.ts';
import { preStopFlags, preStopRejection } from './pre-stop.ts';
import { wrongTypeMessage } from './validate-shape.ts';

type Spec = AppDeployment['spec'];
export type PodSpec = NonNullable<Pod['spec']>;
type Container = PodSpec['containers'][number];

/** A Kubernetes pod template: metadata without a name, and a pod spec. */
export interface PodTemplate {
  metadata: { labels: Record<string, string>; annotations: Record<string, string>; finalizers: string[] };
  spec: PodSpec;
}

/** Conditions that new pods must meet before they receive traffic. */
interface TrafficGates {
  /** How long the app must have been running before its pod may become ready. */
  readonly readinessDelaySeconds?: number;
  /** Whether the pods wait for the operator to set their readiness gate. */
  readonly isHidden?: boolean;
}

/** The pod settings that come from the operator's configuration. */
export interface PlatformSettings {
  /** Secrets that are added to the pods that run the drain agent's image. */
  readonly imagePullSecrets?: readonly { readonly name: string }[];
  readonly podSecurityIds?: PodSecurityIds;
}

export interface TemplateOptions extends TrafficGates, PlatformSettings {
  /** The selector of the revision's ReplicaSet. Default: that of a new revision. */
  readonly selector?: Readonly<Record<string, string>>;
}

/** By the convention of Prometheus pod discovery, the port with this name serves scrapers and probes. */
const METRICS_PORT_NAME = 'metrics';
/** The pod annotation that lists the `emptyDir` volumes that do not keep the Cluster Autoscaler from removing a node. */
const SAFE_TO_EVICT_ANNOTATION = 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes';
/**
 * Resources that a quota or LimitRange may require on every container. Init containers count toward the pod's total by
 * their maximum, not their sum.
 */
const sharedResources = ['cpu', 'memory', 'ephemeral-storage'];
/** The size limit of the volume that holds the drain agent, whose binary is 3 MB. */
const DRAIN_VOLUME_SIZE = '16Mi';

/** Returns the ports whose connections the drain waits for: all except the metrics port, unless it is the only one. */
function drainedPorts({ ports }: Pick<Spec, 'ports'>): number[] {
  const app = ports.filter(({ name }) => name !== METRICS_PORT_NAME);
  return (app.length > 0 ? app : ports).map(({ containerPort }) => containerPort);
}

/** Returns a message that explains why the template is not supported, or undefined if it is. */
export function templateRejection(
  name: string,
  app: Pick<Spec, 'template' | 'version' | 'ports' | 'image'>,
): string | undefined {
  const { template } = app;
  const wrong = wrongTypeMessage(template);
  if (wrong !== undefined) return wrong;
  const taken = metadataRejection(name, app);
  if (taken !== undefined) return taken;
  const spec = template?.spec;
  if (spec === undefined) return undefined;
  if (spec.hostNetwork)
    return 'template.spec.hostNetwork is not supported, because the drain agent cannot distinguish the connections of the pod from those of its node';
  if (spec.shareProcessNamespace) {
    return 'template.spec.shareProcessNamespace is not supported, because the drain agent cannot detect when the app exits';
  }
  // The containers of a worker keep their own hooks, which the API server validates.
  const hooked = app.ports.length === 0 ? [] : containersOf(app);
  const invalid = hooked.map(preStopRejection).find((one) => one !== undefined) ?? rootRejection(template);
  if (invalid !== undefined) return invalid;
  const reserved = [...(spec.initContainers ?? []), ...(spec.volumes ?? [])].find(
    ({ name }) => name === DRAIN_INSTALLER,
  );
  if (reserved !== undefined)
    return `template.spec: the name ${DRAIN_INSTALLER} is reserved for the drain agent. Rename the init container or volume`;
  return duplicateRejection(app, spec.containers ?? []);
}

/**
 * Rejects a template that duplicates a port or the app container from `spec` in a way that a pod cannot contain. This
 * often happens when the template is copied from a Deployment.
 */
function duplicateRejection(
  { ports, image }: Pick<Spec, 'ports' | 'image'>,
  containers: readonly Partial<Container>[],
): string | undefined {
  const duplicatedPort = (container: Partial<Container>): AppPort | undefined => {
    const numbers = (container.ports ?? [])
      .filter((port) => port.protocol !== 'UDP' && port.protocol !== 'SCTP')
      .filter((port) => container.name !== APP_CONTAINER || !isDeclared(ports, port))
      .map(({ containerPort }) => containerPort);
    return ports.find(({ containerPort }) => numbers.includes(containerPort));
  };
  const own = containers.find(({ name }) => name === APP_CONTAINER);
  const renamed = own === undefined ? undefined : duplicatedPort(own);
  if (renamed !== undefined) {
    return `template.spec.containers[${APP_CONTAINER}].ports: port ${renamed.containerPort} is already named ${renamed.name} in spec.ports. Remove it from the template`;
  }
  const copy =
    own === undefined ? containers.find((one) => one.image === image && duplicatedPort(one) !== undefined) : undefined;
  if (copy === undefined) return undefined;
  return `template.spec.containers[${copy.name}] duplicates spec.image and a port in spec.ports. If it is the application container, rename it to ${APP_CONTAINER}`;
}

type AppPort = Spec['ports'][number];

/** Renders the pod template of the revision that `spec` describes. `drainImage` is this revision's drain agent image. */
export function podTemplate(
  name: string,
  revision: string,
  spec: Spec,
  drainImage: string,
  options: TemplateOptions = {},
): PodTemplate {
  const { readinessDelaySeconds = 0, isHidden = false, selector = revisionSelector(name, revision) } = options;
  const { metadata, spec: user = {} } = spec.template ?? {};
  const defaults = podDefaultsOf(spec.template, options.podSecurityIds);
  const withDefaults = <C extends Container>(container: C): C => ({
    ...shortProbes(container, defaults.probeGraceSeconds),
    securityContext: { ...defaults.containerSecurity, ...container.securityContext },
  });
  const [app, ...others] = containersOf(spec);
  const probed = withReadinessDelay(withReadinessProbe(app, spec, defaults), readinessDelaySeconds);
  const template: PodTemplate = {
    metadata: {
      labels: podLabelsOf(name, spec, selector),
      annotations: { ...metadata?.annotations },
      finalizers: [POD_FINALIZER],
    },
    spec: {
      ...defaults.pod,
      ...user,
      ...(isHidden && { readinessGates: [...(user.readinessGates ?? []), { conditionType: SERVING_CONDITION }] }),
      securityContext: { ...defaults.podSecurity, ...user.securityContext },
      ...(user.initContainers && { initContainers: user.initContainers.map(withDefaults) }),
      containers: [probed, ...others].map(withDefaults),
    },
  };
  // A worker has no connections to drain.
  return spec.ports.length === 0 ? template : withDrainAgent(template, spec, drainImage, options.imagePullSecrets);
}

/** Returns the pod's containers, starting with the app container, whose image and ports `spec` overrides. */
function containersOf({
  template,
  image,
  ports,
}: Pick<Spec, 'template' | 'image' | 'ports'>): [Container, ...Container[]] {
  const containers = template?.spec?.containers ?? [];
  const own = containers.find(({ name }) => name === APP_CONTAINER) ?? { name: APP_CONTAINER };
  const declared = ports.map(({ name, containerPort }) => ({ name, containerPort, protocol: 'TCP' }));
  const more = (own.ports ?? []).filter((port) => !isDeclared(ports, port));
  // A second container with the app container's name is left for the API server to reject.
  return [{ ...own, image, ports: [...declared, ...more] }, ...containers.filter((container) => container !== own)];
}

/** Adds the drain agent's init container, volume, pull secrets and preStop hooks to a pod template. */
function withDrainAgent(
  { metadata, spec: pod }: PodTemplate,
  spec: Spec,
  image: string,
  pullSecrets: TemplateOptions['imagePullSecrets'] = [],
): PodTemplate {
  const ownSecrets = pod.imagePullSecrets ?? [];
  const addedSecrets = pullSecrets.filter(({ name }) => !ownSecrets.some((one) => one.name === name));
  const evictable = [metadata.annotations[SAFE_TO_EVICT_ANNOTATION], DRAIN_VOLUME].filter(Boolean);
  const annotations = {
    ...metadata.annotations,
    [DEADLINE_ANNOTATION]: String(spec.drain.deadlineSeconds),
    [SAFE_TO_EVICT_ANNOTATION]: evictable.join(','),
  };
  return {
    metadata: { ...metadata, annotations },
    spec: {
      ...pod,
      terminationGracePeriodSeconds: graceSeconds(spec),
      ...(addedSecrets.length > 0 && { imagePullSecrets: [...ownSecrets, ...addedSecrets] }),
      initContainers: [installer(image, pod), ...(pod.initContainers ?? [])],
      // Every container gets the hook: a sidecar proxy that stopped at once would drop the app's connections.
      containers: pod.containers.map((container) => withDrainHook(spec, container)),
      volumes: [...(pod.volumes ?? []), { name: DRAIN_VOLUME, emptyDir: { sizeLimit: DRAIN_VOLUME_SIZE } }],
    },
  };
}

/** Returns the pod's grace period: the drain deadline plus the app's own shutdown time. */
function graceSeconds({ drain, template }: Pick<Spec, 'drain' | 'template'>): number {
  const app = template?.spec?.terminationGracePeriodSeconds ?? APP_GRACE_SECONDS;
  return drain.deadlineSeconds + Math.max(MIN_APP_GRACE_SECONDS, app);
}

/**
 * Builds the init container that installs the drain agent. It declares the same resources as the app, so a namespace
 * that admits the app also admits it, a LimitRange defaults both alike, and the pod's size and QoS class do not change.
 */
function installer(image: string, { containers: [app], securityContext: pod = {} }: PodSpec): Container {
  const resources = installerResources(app?.resources);
  return {
    name: DRAIN_INSTALLER,
    image,
    imagePullPolicy: 'IfNotPresent',
    args: [drainAgent.install, DRAIN_FOLDER],
    env: [
      { name: drainAgent.podUidVariable, valueFrom: { fieldRef: { apiVersion: 'v1', fieldPath: 'metadata.uid' } } },
    ],
    volumeMounts: [{ name: DRAIN_VOLUME, mountPath: DRAIN_FOLDER }],
    ...(resources === undefined ? {} : { resources }),
    // Pod Security admission must accept this container even if the app's containers set these fields individually.
    securityContext: {
      ...restrictedContainer,
      ...(pod.runAsNonRoot === undefined && pod.runAsUser !== 0 && { runAsNonRoot: true }),
      ...(pod.seccompProfile === undefined && { seccompProfile: restrictedPod.seccompProfile }),
    },
  };
}

function installerResources(ofApp: Container['resources']): Container['resources'] {
  const shared = (amounts: Readonly<Record<string, string>> | undefined) =>
    Object.entries(amounts ?? {}).filter(([name]) => sharedResources.includes(name));
  const [requests, limits] = [shared(ofApp?.requests), shared(ofApp?.limits)];
  if (requests.length === 0 && limits.length === 0) return undefined;
  return {
    ...(requests.length === 0 ? {} : { requests: Object.fromEntries(requests) }),
    ...(limits.length === 0 ? {} : { limits: Object.fromEntries(limits) }),
  };
}

/** Whether a template port matches one in `spec.ports`, either by name or, if it has no name, by number. */
export function isDeclared(
  declared: Spec['ports'],
  { name, containerPort, protocol = 'TCP' }: { name?: unknown; containerPort?: unknown; protocol?: unknown },
): boolean {
  const isNamed = name !== undefined && name !== null && name !== '';
  if (isNamed) return declared.some((port) => port.name === name);
  return protocol === 'TCP' && declared.some((port) => port.containerPort === containerPort);
}

function withReadinessProbe(app: Container, { ports: [main] }: Spec, { addsReadinessProbe }: PodDefaults): Container {
  if (main === undefined || !addsReadinessProbe) return app;
  return { ...app, readinessProbe: app.readinessProbe ?? defaultReadinessProbe(main.name) };
}

function withReadinessDelay(container: Container, seconds: number): Container {
  const { readinessProbe } = container;
  const { initialDelaySeconds = 0 } = readinessProbe ?? {};
  if (!readinessProbe || seconds <= initialDelaySeconds) return container;
  return { ...container, readinessProbe: { ...readinessProbe, initialDelaySeconds: seconds } };
}

/** Returns the readiness probe for an app that specifies none: a TCP check on its main port. */
export function defaultReadinessProbe(port: string | undefined) {
  return { tcpSocket: { port: port ?? 0 }, periodSeconds: 2 };
}

/** Makes the drain agent the container's preStop hook. The agent runs the container's own hook after the drain. */
function withDrainHook(spec: Spec, container: Container): Container {
  const wait = waitCommand(spec, container.terminationMessagePath, container.name === APP_CONTAINER);
  return {
    ...container,
    volumeMounts: [...(container.volumeMounts ?? []), { name: DRAIN_VOLUME, mountPath: DRAIN_FOLDER, readOnly: true }],
    lifecycle: { ...container.lifecycle, preStop: { exec: { command: [...wait, ...preStopFlags(container)] } } },
  };
}

/** Sets the grace period of the liveness and startup probes, unless the template specifies one. */
function shortProbes<C extends Container>(container: C, seconds: number): C {
  const short = { terminationGracePeriodSeconds: seconds };
  const { livenessProbe, startupProbe } = container;
  return {
    ...container,
    ...(livenessProbe === undefined ? {} : { livenessProbe: { ...short, ...livenessProbe } }),
    ...(startupProbe === undefined ? {} : { startupProbe: { ...short, ...startupProbe } }),
  };
}

function waitCommand(spec: Spec, messagePath: string | undefined, isApp: boolean): string[] {
  const { mode, quietSeconds, deadlineSeconds } = spec.drain;
  const { flags } = drainAgent;
  return [
    `${DRAIN_FOLDER}/${drainAgent.program}`,
    drainAgent.wait,
    ...drainedPorts(spec).flatMap((port) => [flags.port, String(port)]),
    ...[flags.mode, mode.toLowerCase()],
    ...[flags.quiet, `${quietSeconds}s`],
    ...[flags.deadline, `${deadlineSeconds}s`],
    ...(messagePath === undefined ? [] : [flags.message, messagePath]),
    ...(isApp ? [flags.live, `:${drainAgent.livePort}`, ...hookFlags(spec)] : []),
  ];
}

function hookFlags({ drain: { hook }, ports }: Spec): string[] {
  const port = ports.find(({ name }) => name === hook?.portName);
  return hook === undefined || port === undefined
    ? []
    : [drainAgent.flags.hook, `http://localhost:${port.containerPort}${hook.path}`];
}

/** Returns the drain agent's image from a previously rendered template. */
export function drainImageOf(template: { spec?: Partial<PodSpec> } | undefined): string | undefined {
  return template?.spec?.initContainers?.find(({ name }) => name === DRAIN_INSTALLER)?.image;
}
