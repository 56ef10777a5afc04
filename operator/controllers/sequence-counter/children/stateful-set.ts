import { CA_KEY, STORE_KEY } from '@sluice/api';
import { counterVariables, METRICS_PORT, PEER_PORT, paths, SERVICE_PORT, variables } from '@sluice/contract';
import { type PlannedApply, StatefulSet } from '@sluice/runtime';
import { certificateParts } from '../../children/certificate.ts';
import { containerResources } from '../../children/container-resources.ts';
import { ISOLATION_ANNOTATION, isolationOf } from '../../children/network-policy.ts';
import { hasPodSettings, settingsAnnotations, templatePlatform } from '../../children/platform.ts';
import { fromField, restrictedContainer, restrictedPod, USER } from '../../children/pod-security.ts';
import { type Container, type PodSpec, type PodTemplate, withPodSettings } from '../../children/pod-settings.ts';
import { CONFIG_ANNOTATION } from '../../children/service.ts';
import { isUpdating } from '../../children/stateful-set-update.ts';
import { tracingEnvironment } from '../../children/tracing.ts';
import { IMAGE_ANNOTATION, requestedImage } from '../../children/workload-container.ts';
import type { ExternalStore } from '../ledger/location.ts';
import { counterChild, counterLabels } from '../spec/labels.ts';
import { CONFIG_FILE, CONFIG_FOLDER, configDigest, STORE_FOLDER } from './config.ts';
import type { ChildrenInput } from './input.ts';

/** On the pod template: the generation of the StatefulSet whose rollout a later configuration interrupted. */
const INTERRUPTION_ANNOTATION = 'sluice.dev/interrupted-generation';
/** Kubernetes updates only the pods from this ordinal on, which no counter has. */
const pausedUpdate = { type: 'RollingUpdate', rollingUpdate: { partition: 1_000 } };
const defaultResources = { requests: { cpu: '100m', memory: '128Mi' }, limits: { memory: '256Mi' } };

export function statefulSetOf(input: ChildrenInput): PlannedApply {
  const { counter, replicas } = input;
  const { name } = counter.metadata;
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
      ...(counter.spec.paused && { updateStrategy: pausedUpdate }),
      selector: { matchLabels: counterLabels(name) },
      template: podTemplate(input),
    },
  };
  return { resource: StatefulSet, object };
}

/** Whether the existing StatefulSet has the pod template of the current spec. */
export function hasCurrentTemplate(input: ChildrenInput): boolean {
  const { counter, statefulSet, image } = input;
  return (
    statefulSet?.spec?.template.metadata?.annotations?.[CONFIG_ANNOTATION] === configDigest(input) &&
    requestedImage(statefulSet) === image &&
    hasPodSettings(statefulSet, counter.spec.pod)
  );
}

function podTemplate(input: ChildrenInput): PodTemplate {
  const { counter, statefulSet } = input;
  const { pod } = counter.spec;
  const platform = templatePlatform(statefulSet, pod, input.platform, hasCurrentTemplate(input));
  const digest = configDigest(input);
  const annotations = {
    // A configuration change triggers a rolling update, in which each pod hands over the ledger gracefully.
    [CONFIG_ANNOTATION]: digest,
    ...interruptionAnnotation(statefulSet, digest),
    ...settingsAnnotations(pod, platform),
  };
  const metadata = { labels: counterLabels(counter.metadata.name), annotations };
  return withPodSettings({ metadata, spec: podSpec(input) }, pod, platform);
}

/**
 * A container that starts during a rollout reads the new ConfigMap, even in a pod of the old revision. If the
 * configuration is then reverted, that pod would look up to date. A change that interrupts a rollout therefore makes the
 * template differ from every earlier one.
 */
function interruptionAnnotation(live: StatefulSet | undefined, digest: string): Record<string, string> {
  const annotations = live?.spec?.template.metadata?.annotations ?? {};
  const isChanging = annotations[CONFIG_ANNOTATION] !== digest;
  if (isChanging && isUpdating(live)) return { [INTERRUPTION_ANNOTATION]: String(live?.metadata.generation) };
  const kept = annotations[INTERRUPTION_ANNOTATION];
  return kept === undefined ? {} : { [INTERRUPTION_ANNOTATION]: kept };
}

function podSpec(input: ChildrenInput): PodSpec {
  const { counter, externalStore } = input;
  const { name } = counter.metadata;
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
    containers: [container(input)],
    volumes: [
      { name: 'config', configMap: { name } },
      ...certificateParts(counter.spec.tls).volumes,
      ...(externalStore === undefined ? [] : [storeVolume(externalStore)]),
    ],
  };
}

/**
 * The Secret is optional, so that a missing one blocks a migration but does not keep the pods from starting. Replicas
 * connect only if the Secret has `STORE_KEY`, with which its author explicitly allows this use.
 */
function storeVolume({ secretName }: ExternalStore) {
  const items = [{ key: STORE_KEY, path: 'url' }, ...[CA_KEY, 'tls.crt', 'tls.key'].map((key) => ({ key, path: key }))];
  return { name: 'ledger', secret: { secretName, optional: true, defaultMode: 0o440, items } };
}

function container({ counter, image, externalStore }: ChildrenInput): Container {
  const { tls, accessLog, pod } = counter.spec;
  const certificate = certificateParts(tls);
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
      ...certificate.env,
      ...(accessLog === true ? [{ name: variables.accessLog, value: 'true' }] : []),
      ...tracingEnvironment(counter),
    ],
    ports: [
      { name: 'http', containerPort: SERVICE_PORT, protocol: 'TCP' },
      { name: 'metrics', containerPort: METRICS_PORT, protocol: 'TCP' },
      { name: 'peers', containerPort: PEER_PORT, protocol: 'TCP' },
    ],
    readinessProbe: { ...probe(paths.ready), periodSeconds: 2, timeoutSeconds: 2 },
    livenessProbe: { ...probe(paths.live), periodSeconds: 10, timeoutSeconds: 5, failureThreshold: 6 },
    resources: containerResources(defaultResources, pod?.resources),
    securityContext: { ...restrictedContainer, readOnlyRootFilesystem: true },
    volumeMounts: [
      { name: 'config', mountPath: CONFIG_FOLDER, readOnly: true },
      ...certificate.volumeMounts,
      ...(externalStore === undefined ? [] : [{ name: 'ledger', mountPath: STORE_FOLDER, readOnly: true }]),
    ],
  };
}
