import type { AppDeployment } from '@sluice/api';
import {
  APP_GRACE_SECONDS,
  analyzeApp,
  type Container,
  DRAIN_NAME,
  MIN_APP_GRACE_SECONDS,
  type PodSpec,
  preStopProblem,
  withDrainAgent,
  withProbeGrace,
} from '@sluice/drain';
import type { PodSecurityIds } from '../../children/pod-security.ts';
import { APP_CONTAINER, ENDPOINT_LABEL, POD_FINALIZER, SERVING_CONDITION } from '../names.ts';
import { type PodDefaults, podDefaultsOf, rootRejection } from './pod-defaults.ts';
import { metadataRejection, podLabelsOf } from './pod-labels.ts';
import { wrongTypeMessage } from './validate-shape.ts';

type Spec = AppDeployment['spec'];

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
  /** Whether a crash of the app container leaves the end of its log in the pod's status, unless it has its own policy. */
  readonly keepsLastLines?: boolean;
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
  const hookProblem = hooked.map(preStopProblem).find((one) => one !== undefined);
  const invalid = hookProblem === undefined ? rootRejection(template) : `template.spec.${hookProblem}`;
  if (invalid !== undefined) return invalid;
  const reserved = [...(spec.initContainers ?? []), ...(spec.volumes ?? [])].find(({ name }) => name === DRAIN_NAME);
  if (reserved !== undefined)
    return `template.spec: the name ${DRAIN_NAME} is reserved for the drain agent. Rename the init container or volume`;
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
  const template = templateWithoutAgent(name, revision, spec, options);
  // A worker has no connections to drain.
  if (spec.ports.length === 0) return template;
  const { mode, quietSeconds, deadlineSeconds, hook } = spec.drain;
  const hookPort = spec.ports.find((port) => port.name === hook?.portName);
  return withDrainAgent(
    { ...template, spec: withPullSecrets(template.spec, options) },
    {
      image: drainImage,
      container: APP_CONTAINER,
      plan: analyzeApp(spec),
      ...{ mode, quietSeconds, deadlineSeconds },
      hookUrl: hook && hookPort && `http://localhost:${hookPort.containerPort}${hook.path}`,
      graceSeconds: Math.max(MIN_APP_GRACE_SECONDS, template.spec.terminationGracePeriodSeconds ?? APP_GRACE_SECONDS),
    },
  );
}

/** Renders a revision's pod template as it is before the drain agent is added. */
export function templateWithoutAgent(
  name: string,
  revision: string,
  spec: Spec,
  options: TemplateOptions,
): PodTemplate {
  const { readinessDelaySeconds = 0, isHidden = false } = options;
  const { metadata, spec: user = {} } = spec.template ?? {};
  const defaults = podDefaultsOf(spec.template, options.podSecurityIds);
  const withDefaults = <C extends Container>(container: C): C => ({
    ...withProbeGrace(container, defaults.probeGraceSeconds),
    securityContext: { ...defaults.containerSecurity, ...container.securityContext },
  });
  const [app, ...others] = containersOf(spec);
  const probed = withReadinessDelay(withReadinessProbe(app, spec, defaults), readinessDelaySeconds);
  const logPolicy = options.keepsLastLines === true ? { terminationMessagePolicy: 'FallbackToLogsOnError' } : {};
  return {
    metadata: {
      labels: { ...podLabelsOf(name, revision, spec), [ENDPOINT_LABEL]: 'true' },
      annotations: { ...metadata?.annotations },
      finalizers: [POD_FINALIZER],
    },
    spec: {
      ...defaults.pod,
      ...user,
      ...(isHidden && { readinessGates: [...(user.readinessGates ?? []), { conditionType: SERVING_CONDITION }] }),
      securityContext: { ...defaults.podSecurity, ...user.securityContext },
      ...(user.initContainers && { initContainers: user.initContainers.map(withDefaults) }),
      containers: [{ ...logPolicy, ...probed }, ...others].map(withDefaults),
    },
  };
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

/** Adds the pull secrets that the drain agent's image needs. */
export function withPullSecrets(pod: PodSpec, { imagePullSecrets = [] }: PlatformSettings): PodSpec {
  const own = pod.imagePullSecrets ?? [];
  const added = imagePullSecrets.filter(({ name }) => !own.some((one) => one.name === name));
  return added.length === 0 ? pod : { ...pod, imagePullSecrets: [...own, ...added] };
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
