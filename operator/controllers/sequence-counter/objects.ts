import type { Expose, SequenceCounter } from '@sluice/api';
import {
  type CounterSettings,
  counterVariables,
  ledgerName,
  METRICS_PORT,
  memberName,
  PEER_PORT,
  paths,
  SERVICE_PORT,
  variables,
} from '@sluice/contract';
import { type PlannedApply, StatefulSet } from '@sluice/runtime';
import { type CertificateParts, certificateParts } from '../children/certificate.ts';
import { type ContainerResources, containerResources } from '../children/container-resources.ts';
import { emptyLease, leaseRule, podIdentity } from '../children/identity.ts';
import { ISOLATION_ANNOTATION, isolationOf, networkPolicy } from '../children/network-policy.ts';
import {
  accountPullSecrets,
  hasPodSettings,
  type Platform,
  settingsAnnotations,
  templatePlatform,
} from '../children/platform.ts';
import { fromField, restrictedContainer, restrictedPod, USER } from '../children/pod-security.ts';
import { type PodTemplate, withPodSettings } from '../children/pod-settings.ts';
import { desiredRoutes, type ObservedRoutes } from '../children/routes.ts';
import { CONFIG_ANNOTATION, configMap, digest, disruptionBudget, httpService, peerPort } from '../children/service.ts';
import { isUpdating } from '../children/stateful-set-update.ts';
import { tracingEnvironment } from '../children/tracing.ts';
import { IMAGE_ANNOTATION, requestedImage } from '../children/workload-container.ts';
import { counterChild, counterLabels } from './names.ts';
import { storeSettings, storeVolume } from './placement.ts';

const CONFIG_FOLDER = '/etc/sluice';
const CONFIG_FILE = 'config.json';
/** On the pod template: the generation of the StatefulSet whose rollout a later configuration interrupted. */
const INTERRUPTION_ANNOTATION = 'sluice.dev/interrupted-generation';

/** The external store that the replicas need, if any, and what the ledger records for their configuration. */
export interface StoreInput {
  readonly externalStore: string | undefined;
  readonly storeKey: string;
  readonly defaultCounter: string;
}

/** Returns the replicas' configuration file. */
function configText(counter: SequenceCounter, { externalStore, storeKey, defaultCounter }: StoreInput): string {
  const { metadata, spec } = counter;
  // A ledger in Redis or etcd must first be migrated, and a Gapless replica cannot open those stores.
  const isMigrating = spec.ordering === 'Gapless' && externalStore?.startsWith('Postgres/') === false;
  const ordering = isMigrating ? 'Confirmed' : spec.ordering;
  const counters = spec.counters.toSorted(
    (a, b) => Number(b.name === defaultCounter) - Number(a.name === defaultCounter),
  );
  const { leaseDurationSeconds, outageBudgetSeconds, auth, limits } = spec;
  const settings: CounterSettings = {
    name: metadata.name,
    ordering,
    counters: counters.map(
      ({ name, start, step, min = start, max, cycle, format, subjects, readers, administrators, series }) => ({
        ...{ name, start, step },
        ...(max !== undefined && { max }),
        ...(cycle && { cycle: { min } }),
        ...(format !== undefined && { format }),
        ...(subjects !== undefined && { subjects }),
        ...(readers !== undefined && { readers }),
        ...(administrators !== undefined && { administrators }),
        ...(series !== undefined && { series }),
      }),
    ),
    ...(counters[0]?.name !== defaultCounter && { defaultCounter }),
    leaseDurationSeconds,
    outageBudgetSeconds,
    ...(auth?.jwt !== undefined && { auth: { jwt: auth.jwt } }),
    ...limits,
    ...(externalStore !== undefined && { store: storeSettings(externalStore, storeKey, spec.store.ledgerName) }),
  };
  return JSON.stringify(settings);
}

function configDigest(counter: SequenceCounter, store: StoreInput): string {
  const { tls, accessLog } = counter.spec;
  const tracing = tracingEnvironment(counter).map(({ value }) => ` ${value}`);
  const text = `${configText(counter, store)}${accessLog === true ? ' accessLog' : ''}${tracing.join('')}`;
  return digest(tls === undefined ? text : `${text} ${tls.secretName}`);
}

type TemplateInput = StoreInput & Pick<ChildrenInput, 'image'>;

/** Reports whether the StatefulSet has the pod template and replica count of the current spec. */
export function isUpToDate(counter: SequenceCounter, statefulSet: StatefulSet, input: TemplateInput): boolean {
  return statefulSet.spec?.replicas === counter.spec.replicas && hasCurrentTemplate(counter, statefulSet, input);
}

function hasCurrentTemplate(
  counter: SequenceCounter,
  statefulSet: StatefulSet | undefined,
  { image, ...store }: TemplateInput,
): boolean {
  const template = statefulSet?.spec?.template;
  return (
    template?.metadata?.annotations?.[CONFIG_ANNOTATION] === configDigest(counter, store) &&
    requestedImage(statefulSet) === image &&
    hasPodSettings(statefulSet, counter.spec.pod)
  );
}

/** The inputs that determine the children, in addition to the SequenceCounter itself. */
export interface ChildrenInput extends StoreInput {
  readonly image: string;
  readonly platform?: Platform | undefined;
  /** The existing StatefulSet. */
  readonly live?: StatefulSet | undefined;
  /** The current or the desired number of replicas, whichever is larger. A terminating pod still uses its Lease. */
  readonly members: number;
}

/**
 * Returns the children of a SequenceCounter in dependency order. The NetworkPolicy precedes the StatefulSet, so that no
 * pod is reachable before the policy exists.
 */
export function childrenOf(counter: SequenceCounter, input: ChildrenInput): PlannedApply[] {
  const { members } = input;
  const { name } = counter.metadata;
  const { tls, service, serviceAccount } = counter.spec;
  const selector = counterLabels(name);
  const leases = Array.from({ length: members }, (_, ordinal) => memberName(name, ordinal));
  const rules = [leaseRule([ledgerName(name), ...leases]), ownResourceRule(name)];
  return [
    ...leases.map((lease) => emptyLease(counterChild(counter, lease))),
    configMap(counterChild(counter, name), { [CONFIG_FILE]: configText(counter, input) }),
    ...podIdentity(
      counterChild(counter, name),
      rules,
      serviceAccount,
      accountPullSecrets(counter.spec.pod, input.platform),
    ),
    httpService(counterChild(counter, name), { selector }, { tls, settings: service }),
    httpService(
      counterChild(counter, `${name}-peers`),
      { clusterIP: 'None', publishNotReadyAddresses: true, selector },
      { tls, more: [peerPort('peers', PEER_PORT)] },
    ),
    disruptionBudget(counterChild(counter, name), selector),
    ...(isolationOf(counter) === 'Managed' ? [networkPolicyOf(counter, input.platform)] : []),
    statefulSet(counter, input),
  ];
}

/** Returns the Ingress or route that exposes the replicas outside the cluster. */
export function routesOf(
  counter: SequenceCounter,
  expose: Expose | undefined,
  observed: Pick<ObservedRoutes, 'hasGateways'>,
) {
  return desiredRoutes(
    { metadata: counterChild(counter, counter.metadata.name), port: SERVICE_PORT },
    expose,
    observed,
  );
}

/** Lets a replica read its SequenceCounter, to compare the ledger with the status before it acquires the ledger. */
function ownResourceRule(name: string) {
  return { apiGroups: ['sluice.dev'], resources: ['sequencecounters'], resourceNames: [name], verbs: ['get'] };
}

function networkPolicyOf(counter: SequenceCounter, platform: Platform | undefined): PlannedApply {
  const { name } = counter.metadata;
  return networkPolicy({
    metadata: counterChild(counter, name),
    name,
    version: counter.spec.version,
    pods: counterLabels(name),
    clientPorts: [SERVICE_PORT],
    peerPorts: [PEER_PORT],
    clients: counter.spec.networkPolicy?.clients ?? [],
    scraperPeers: platform?.scraperPeers,
  });
}

/** The StatefulSet of a counter that must not run any pod. */
export function stoppedStatefulSet(counter: SequenceCounter, input: ChildrenInput): PlannedApply {
  return statefulSet({ ...counter, spec: { ...counter.spec, replicas: 0 } }, input);
}

function statefulSet(counter: SequenceCounter, input: ChildrenInput): PlannedApply {
  const { name } = counter.metadata;
  const { replicas } = counter.spec;
  const annotations = { [ISOLATION_ANNOTATION]: isolationOf(counter), [IMAGE_ANNOTATION]: input.image };
  const object: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: { ...counterChild(counter, name), annotations },
    spec: {
      replicas,
      serviceName: `${name}-peers`,
      // Replicas start in parallel, because any of them can acquire the ledger.
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: counterLabels(name) },
      template: podTemplate(counter, input),
    },
  };
  return { resource: StatefulSet, object };
}

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

function podTemplate(counter: SequenceCounter, input: ChildrenInput): PodTemplate {
  const { live } = input;
  const { pod } = counter.spec;
  const isUnchanged = hasCurrentTemplate(counter, live, input);
  const platform = templatePlatform(live, pod, input.platform, isUnchanged);
  const defaults = { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '256Mi' } };
  const resources = containerResources(defaults, pod?.resources);
  const annotations = {
    // A configuration change triggers a rolling update, in which each pod hands over the ledger gracefully.
    [CONFIG_ANNOTATION]: configDigest(counter, input),
    ...interruptionAnnotation(counter, input),
    ...settingsAnnotations(pod, platform),
  };
  const metadata = { labels: counterLabels(counter.metadata.name), annotations };
  return withPodSettings({ metadata, spec: podSpec(counter, input, resources) }, pod, platform);
}

/**
 * A container that starts during a rollout reads the new ConfigMap, even in a pod of the old revision. If the
 * configuration is then reverted, that pod would look up to date. A change that interrupts a rollout therefore makes the
 * template differ from every earlier one.
 */
function interruptionAnnotation(counter: SequenceCounter, input: ChildrenInput): Record<string, string> {
  const { live } = input;
  const annotations = live?.spec?.template.metadata?.annotations ?? {};
  const isChanging = annotations[CONFIG_ANNOTATION] !== configDigest(counter, input);
  if (isChanging && isUpdating(live)) return { [INTERRUPTION_ANNOTATION]: String(live?.metadata.generation) };
  const kept = annotations[INTERRUPTION_ANNOTATION];
  return kept === undefined ? {} : { [INTERRUPTION_ANNOTATION]: kept };
}

function podSpec(
  counter: SequenceCounter,
  { image, externalStore }: ChildrenInput,
  resources: ContainerResources,
): PodSpec {
  const { name } = counter.metadata;
  const certificate = certificateParts(counter.spec.tls);
  const store = storeVolume(externalStore);
  const logging = counter.spec.accessLog === true ? [{ name: variables.accessLog, value: 'true' }] : [];
  const env = [...certificate.env, ...logging, ...tracingEnvironment(counter)];
  const hasSecrets = counter.spec.tls !== undefined || externalStore !== undefined;
  return {
    serviceAccountName: name,
    automountServiceAccountToken: true,
    terminationGracePeriodSeconds: 30,
    // Files from a Secret are owned by root, so the process reads them through `fsGroup`.
    securityContext: { ...restrictedPod, runAsGroup: USER, ...(hasSecrets && { fsGroup: USER }) },
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'kubernetes.io/hostname',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: counterLabels(name) },
      },
    ],
    containers: [container(image, { ...certificate, env }, store.volumeMounts, resources)],
    volumes: [{ name: 'config', configMap: { name } }, ...certificate.volumes, ...store.volumes],
  };
}

function container(
  image: string,
  { env, volumeMounts }: CertificateParts,
  storeMounts: CertificateParts['volumeMounts'],
  resources: ContainerResources,
): PodSpec['containers'][number] {
  const probe = (path: string) => ({ httpGet: { path, port: 'metrics' } });
  return {
    name: 'sequence-counter',
    image,
    imagePullPolicy: 'IfNotPresent',
    env: [
      fromField(variables.podName, 'metadata.name'),
      fromField(variables.podUid, 'metadata.uid'),
      fromField(variables.podNamespace, 'metadata.namespace'),
      fromField(variables.podIp, 'status.podIP'),
      { name: counterVariables.config, value: `${CONFIG_FOLDER}/${CONFIG_FILE}` },
      { name: variables.host, value: '0.0.0.0' },
      { name: variables.port, value: String(SERVICE_PORT) },
      { name: variables.metricsPort, value: String(METRICS_PORT) },
      { name: counterVariables.peerPort, value: String(PEER_PORT) },
      ...env,
    ],
    ports: [
      { name: 'http', containerPort: SERVICE_PORT, protocol: 'TCP' },
      { name: 'metrics', containerPort: METRICS_PORT, protocol: 'TCP' },
      { name: 'peers', containerPort: PEER_PORT, protocol: 'TCP' },
    ],
    readinessProbe: { ...probe(paths.ready), periodSeconds: 2, timeoutSeconds: 2 },
    livenessProbe: { ...probe(paths.live), periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
    resources,
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    volumeMounts: [{ name: 'config', mountPath: CONFIG_FOLDER, readOnly: true }, ...volumeMounts, ...storeMounts],
  };
}
