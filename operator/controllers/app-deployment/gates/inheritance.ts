/** Decides which parts of a revision's pod template a gate's pod inherits. Fields that these tables do not know are inherited. */
import type { Gate } from '@sluice/api';
import { REVISION_LABEL } from '@sluice/contract';
import type { Container, PodSpec } from '@sluice/drain';
import { APP_CONTAINER } from '../names.ts';
import type { PodTemplate } from '../template/pod-template.ts';

/** Whether each field is inherited. The compiler requires a decision for every field that Kubernetes adds. */
type Inherits<T> = Readonly<Record<keyof T, boolean>>;

const podFields: Inherits<PodSpec> = {
  // Identity and privileges, so that a gate has exactly the application's rights.
  automountServiceAccountToken: true,
  hostIPC: true,
  hostNetwork: true,
  hostPID: true,
  hostUsers: true,
  imagePullSecrets: true,
  securityContext: true,
  serviceAccount: true,
  serviceAccountName: true,
  shareProcessNamespace: true,
  // The environment, so that a gate reaches what the application reaches.
  dnsConfig: true,
  dnsPolicy: true,
  enableServiceLinks: true,
  hostAliases: true,
  resourceClaims: true,
  resources: true,
  // The nodes on which the image can run. `inheritedPod` removes the pod anti-affinity.
  affinity: true,
  nodeName: true,
  nodeSelector: true,
  os: true,
  overhead: true,
  preemptionPolicy: true,
  priority: true,
  priorityClassName: true,
  runtimeClassName: true,
  schedulerName: true,
  schedulingGates: true,
  tolerations: true,
  // `inheritedPod` selects from these lists.
  containers: true,
  initContainers: true,
  volumes: true,
  // A gate is not a replica: it is not spread or scheduled with them, and must not take their DNS name.
  hostname: false,
  hostnameOverride: false,
  schedulingGroup: false,
  setHostnameAsFQDN: false,
  subdomain: false,
  topologySpreadConstraints: false,
  // A gate runs once, and has its own lifecycle.
  activeDeadlineSeconds: false,
  ephemeralContainers: false,
  readinessGates: false,
  restartPolicy: false,
  terminationGracePeriodSeconds: false,
};

const appFields: Inherits<Container> = {
  command: true,
  env: true,
  envFrom: true,
  image: true,
  imagePullPolicy: true,
  name: true,
  resources: true,
  securityContext: true,
  terminationMessagePath: true,
  volumeDevices: true,
  volumeMounts: true,
  workingDir: true,
  // These describe the server, which the gate does not start.
  args: false,
  lifecycle: false,
  livenessProbe: false,
  ports: false,
  readinessProbe: false,
  startupProbe: false,
  // A prompt would wait for input until the timeout.
  stdin: false,
  stdinOnce: false,
  tty: false,
  // The container never restarts, and the API server rejects a Job that says otherwise.
  resizePolicy: false,
  restartPolicy: false,
  restartPolicyRules: false,
  terminationMessagePolicy: false,
};

function inherited<T extends object>(value: T, fields: Partial<Inherits<T>>): T {
  return Object.fromEntries(Object.entries(value).filter(([key]) => fields[key as keyof T] !== false)) as T;
}

/** Returns the template with the app container alone, because any other would keep the Job from completing. */
export function inheritedPod({ metadata, spec }: PodTemplate, { omit = {} }: Gate) {
  const [own = { name: APP_CONTAINER }] = spec.containers;
  const initContainers = spec.initContainers
    ?.filter(({ name }) => !omit.initContainers?.includes(name))
    .map(inheritedInitContainer);
  const kept = [own, ...(initContainers ?? [])];
  const keptNames = kept.map(({ name }) => name);
  const removed = [...spec.containers, ...(spec.initContainers ?? [])].filter(({ name }) => !keptNames.includes(name));
  // A claim that only a removed container mounts could keep the pod from being scheduled.
  const unused = volumeNames(removed).filter((name) => !volumeNames(kept).includes(name));
  const volumes = spec.volumes?.filter(({ name }) => !unused.includes(name));
  const { podAntiAffinity: _, ...affinity } = spec.affinity ?? {};
  const labels = Object.entries(metadata.labels).filter(
    ([key]) => key !== REVISION_LABEL && !omit.labels?.includes(key),
  );
  const annotations = Object.entries(metadata.annotations).filter(([key]) => appliesToGate(key, keptNames));
  return {
    labels: Object.fromEntries(labels),
    annotations: Object.fromEntries(annotations),
    app: inherited(own, appFields),
    pod: {
      ...inherited(spec, podFields),
      affinity,
      ...(initContainers && { initContainers }),
      ...(volumes && { volumes }),
    },
  };
}

/** A sidecar's ports stay, because its probes may name them. Its host ports belong to the application's pods. */
function inheritedInitContainer(container: Container): Container {
  const ports = container.ports?.map(({ hostPort, hostIP, ...port }) => port);
  return { ...inherited(container, { resizePolicy: false }), ...(ports && { ports }) };
}

function volumeNames(containers: readonly Container[]): string[] {
  return containers
    .flatMap(({ volumeMounts, volumeDevices }) => [...(volumeMounts ?? []), ...(volumeDevices ?? [])])
    .map(({ name }) => name);
}

/** The API server rejects an annotation with this prefix if it names a container that the pod lacks. */
const APPARMOR_PREFIX = 'container.apparmor.security.beta.kubernetes.io/';

function appliesToGate(annotation: string, containers: readonly string[]): boolean {
  if (annotation.startsWith(APPARMOR_PREFIX)) return containers.includes(annotation.slice(APPARMOR_PREFIX.length));
  return !annotation.startsWith('prometheus.io/') && annotation !== 'kubectl.kubernetes.io/default-container';
}
