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
import { type PlannedApply, PodDisruptionBudget, StatefulSet } from '@sluice/runtime';
import { type CertificateParts, certificateParts } from '../children/certificate.ts';
import { emptyLease, leaseRule, podIdentity } from '../children/identity.ts';
import { type Isolation, markedFor, networkPolicy } from '../children/network-policy.ts';
import { fromField, restrictedContainer, restrictedPod, USER } from '../children/pod-security.ts';
import { CONFIG_ANNOTATION, configMap, digest, httpService } from '../children/service.ts';
import { type WaysIn, wantedWays } from '../children/ways-in.ts';
import { counterChild, counterLabels } from './names.ts';
import { storeSettings, storeVolume } from './placement.ts';

const CONFIG_FOLDER = '/etc/sluice';
const CONFIG_FILE = 'config.json';

/** What the replicas are told. */
function configText(counter: SequenceCounter, outside: string | undefined): string {
  const { metadata, spec } = counter;
  const { ordering, counters, leaseDurationSeconds, outageBudgetSeconds, auth, limits } = spec;
  const settings: CounterSettings = {
    name: metadata.name,
    ordering,
    counters: counters.map(({ name, start, step, min = start, max, cycle, format, subjects, readers }) => ({
      ...{ name, start, step },
      ...(max !== undefined && { max }),
      ...(cycle && { cycle: { min } }),
      ...(format !== undefined && { format }),
      ...(subjects !== undefined && { subjects }),
      ...(readers !== undefined && { readers }),
    })),
    leaseDurationSeconds,
    outageBudgetSeconds,
    ...(auth?.jwt !== undefined && { auth: { jwt: auth.jwt } }),
    ...limits,
    ...(outside !== undefined && { store: storeSettings(counter, outside) }),
  };
  return JSON.stringify(settings);
}

function configDigest(counter: SequenceCounter, outside: string | undefined): string {
  const { tls } = counter.spec;
  const text = configText(counter, outside);
  return digest(tls === undefined ? text : `${text} ${tls.secretName}`);
}

/** Whether this StatefulSet has been told what the spec says now: image, configuration and size. */
export function isUpToDate(
  counter: SequenceCounter,
  statefulSet: StatefulSet,
  { image, outside }: Pick<ChildrenInput, 'image' | 'outside'>,
): boolean {
  const { replicas, template } = statefulSet.spec ?? {};
  return (
    replicas === counter.spec.replicas &&
    template?.metadata?.annotations?.[CONFIG_ANNOTATION] === configDigest(counter, outside) &&
    template.spec?.containers[0]?.image === image
  );
}

/** What decides over the children beside the resource itself. */
export interface ChildrenInput {
  readonly image: string;
  /** How many replicas there are or will be, whichever is more: a pod that is on its way out still uses its Lease. */
  readonly members: number;
  readonly isolation: Isolation;
  /** The store beside the Lease that the replicas need, see `Placement`. */
  readonly outside: string | undefined;
}

/** The children of a counter, in the order in which they are needed: nobody reaches a pod before the policy is there. */
export function childrenOf(counter: SequenceCounter, input: ChildrenInput): PlannedApply[] {
  const { members, isolation, outside } = input;
  const { name } = counter.metadata;
  const { tls } = counter.spec;
  const selector = counterLabels(name);
  const leases = Array.from({ length: members }, (_, ordinal) => memberName(name, ordinal));
  return [
    ...leases.map((lease) => emptyLease(counterChild(counter, lease))),
    configMap(counterChild(counter, name), { [CONFIG_FILE]: configText(counter, outside) }),
    ...podIdentity(counterChild(counter, name), [leaseRule([ledgerName(name), ...leases]), ownResourceRule(name)]),
    httpService(counterChild(counter, name), { selector }, { tls }),
    httpService(
      counterChild(counter, `${name}-peers`),
      { clusterIP: 'None', publishNotReadyAddresses: true, selector },
      { tls },
    ),
    disruptionBudget(counter),
    ...(isolation === 'Managed' ? [reachableBy(counter)] : []),
    statefulSet(counter, input),
  ];
}

/** What leads to the replicas from outside of the cluster. */
export function wayIn(counter: SequenceCounter, way: Expose | undefined, ways: Pick<WaysIn, 'hasGateways'>) {
  return wantedWays({ metadata: counterChild(counter, counter.metadata.name), port: SERVICE_PORT }, way, ways);
}

/** A replica compares the ledger with the high-water mark in the status before it takes it. */
function ownResourceRule(name: string) {
  return { apiGroups: ['sluice.dev'], resources: ['sequencecounters'], resourceNames: [name], verbs: ['get'] };
}

function reachableBy(counter: SequenceCounter): PlannedApply {
  const { name } = counter.metadata;
  return networkPolicy({
    metadata: counterChild(counter, name),
    name,
    pods: counterLabels(name),
    clientPorts: [SERVICE_PORT],
    peerPorts: [PEER_PORT],
    clients: counter.spec.networkPolicy?.clients ?? [],
  });
}

function disruptionBudget(counter: SequenceCounter): PlannedApply {
  const { name } = counter.metadata;
  const object: PodDisruptionBudget = {
    apiVersion: 'policy/v1',
    kind: 'PodDisruptionBudget',
    metadata: counterChild(counter, name),
    spec: { maxUnavailable: 1, selector: { matchLabels: counterLabels(name) } },
  };
  return { resource: PodDisruptionBudget, object };
}

function statefulSet(counter: SequenceCounter, { image, isolation, outside }: ChildrenInput): PlannedApply {
  const { name } = counter.metadata;
  const { replicas } = counter.spec;
  const object: StatefulSet = {
    apiVersion: 'apps/v1',
    kind: 'StatefulSet',
    metadata: markedFor(isolation, counterChild(counter, name)),
    spec: {
      replicas,
      serviceName: `${name}-peers`,
      // Replicas do not wait for each other: any of them can take the ledger.
      podManagementPolicy: 'Parallel',
      selector: { matchLabels: counterLabels(name) },
      template: {
        metadata: {
          labels: counterLabels(name),
          // A change of the configuration replaces the pods one by one, each with a clean hand-over.
          annotations: { [CONFIG_ANNOTATION]: configDigest(counter, outside) },
        },
        spec: podSpec(counter, image, outside),
      },
    },
  };
  return { resource: StatefulSet, object };
}

type PodSpec = NonNullable<NonNullable<StatefulSet['spec']>['template']['spec']>;

function podSpec(counter: SequenceCounter, image: string, outside: string | undefined): PodSpec {
  const { name } = counter.metadata;
  const certificate = certificateParts(counter.spec.tls);
  const store = storeVolume(outside);
  const hasSecrets = counter.spec.tls !== undefined || outside !== undefined;
  return {
    serviceAccountName: name,
    automountServiceAccountToken: true,
    terminationGracePeriodSeconds: 30,
    // A Secret belongs to root: its files are read by group.
    securityContext: { ...restrictedPod, runAsGroup: USER, ...(hasSecrets && { fsGroup: USER }) },
    topologySpreadConstraints: [
      {
        maxSkew: 1,
        topologyKey: 'kubernetes.io/hostname',
        whenUnsatisfiable: 'ScheduleAnyway',
        labelSelector: { matchLabels: counterLabels(name) },
      },
    ],
    containers: [container(image, certificate, store.volumeMounts)],
    volumes: [{ name: 'config', configMap: { name } }, ...certificate.volumes, ...store.volumes],
  };
}

function container(
  image: string,
  { env, volumeMounts }: CertificateParts,
  storeMounts: CertificateParts['volumeMounts'],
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
    resources: { requests: { cpu: '30m', memory: '80Mi' }, limits: { memory: '256Mi' } },
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    volumeMounts: [{ name: 'config', mountPath: CONFIG_FOLDER, readOnly: true }, ...volumeMounts, ...storeMounts],
  };
}
