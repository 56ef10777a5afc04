import type { OrderBook } from '@sluice/api';
import { BINARY_PORT, bookVariables, METRICS_PORT, paths, SERVICE_PORT, variables } from '@sluice/contract';
import { certificateParts } from '../../children/certificate.ts';
import { settingsAnnotations } from '../../children/platform.ts';
import { fromField } from '../../children/pod-security.ts';
import {
  type Container,
  evictableVolumes,
  type PodSpec,
  type PodTemplate,
  withPodSettings,
} from '../../children/pod-settings.ts';
import { CONFIG_ANNOTATION } from '../../children/service.ts';
import { roleAnnotation, withIdentityLabel } from '../backup/target.ts';
import { antiAffinityOf, spreadOf, TOPOLOGY_LABELS } from '../members/spread.ts';
import type { Effective } from '../observed.ts';
import { bookLabels, leaseName } from '../spec/names.ts';
import { previousReleaseAnnotations } from '../spec/previous-release.ts';
import { bookResources } from '../spec/resources.ts';
import { apiKeysVolume, brokerVolume } from '../spec/secret-mounts.ts';
import { environment, settingsDigest, variablesOf } from '../spec/settings.ts';
import { KEYS_FOLDER, LOG_SOCKET, membersDomain, raftSidecar, socketMount } from './raft-sidecar.ts';
import { recoverParts } from './recover-container.ts';
import {
  BOOK_FOLDER,
  containerSecurity,
  dataMount,
  httpProbe,
  platformOf,
  podNamespaceVariable,
  podNameVariable,
  podSecurity,
  tcpPort,
  type Workload,
} from './workload.ts';

const CONFIG_FOLDER = '/etc/sluice';
export const CONFIG_FILE = 'symbols.yaml';

export function memberPodTemplate(observed: Effective, workload: Workload): PodTemplate {
  const { book, statefulSet } = observed;
  const platform = platformOf(observed, workload.image);
  const spec = podSpec(observed, workload);
  const annotations = {
    // The digest makes a configuration change replace the pods.
    [CONFIG_ANNOTATION]: settingsDigest(book),
    ...roleAnnotation(workload.restorePlace),
    ...previousReleaseAnnotations(book, statefulSet, workload.image),
    ...settingsAnnotations(book.spec.pod, platform),
    ...evictableVolumes(spec),
  };
  const metadata = { labels: bookLabels(book.metadata.name), annotations };
  return withIdentityLabel(withPodSettings({ metadata, spec }, book.spec.pod, platform), workload.restorePlace);
}

function podSpec(observed: Effective, { image, restorePlace: place, mayShareNodes }: Workload): PodSpec {
  const { book } = observed;
  const { name } = book.metadata;
  const recovery = place && recoverParts(observed, place, image);
  const sidecar = raftSidecar(observed, image);
  const secrets = [brokerVolume(book), certificateParts(book.spec.tls), apiKeysVolume(book)];
  const secretMounts = secrets.flatMap(({ volumeMounts }) => [...volumeMounts]);
  const affinity = { ...recovery?.affinity, ...antiAffinityOf(book) };
  return {
    serviceAccountName: name,
    automountServiceAccountToken: true,
    terminationGracePeriodSeconds: 30,
    securityContext: podSecurity,
    initContainers: recovery === undefined ? [sidecar] : [recovery.container, sidecar],
    ...(Object.keys(affinity).length > 0 && { affinity }),
    topologySpreadConstraints: spreadOf(book, mayShareNodes),
    containers: [bookContainer(book, image, secretMounts)],
    volumes: [
      { name: 'config', configMap: { name } },
      ...secrets.flatMap(({ volumes }) => [...volumes]),
      { name: socketMount.name, emptyDir: { sizeLimit: '1Mi' } },
      ...(recovery?.volumes ?? []),
    ],
  };
}

function bookContainer(book: OrderBook, image: string, secretMounts: Container['volumeMounts'] = []): Container {
  const configMount = { name: 'config', mountPath: CONFIG_FOLDER, readOnly: true };
  const ports = [tcpPort('http', SERVICE_PORT), tcpPort('metrics', METRICS_PORT)];
  if (book.spec.binary !== undefined) ports.push(tcpPort('binary', BINARY_PORT));
  return {
    name: 'order-book',
    image,
    imagePullPolicy: 'IfNotPresent',
    env: bookEnvironment(book),
    ports,
    // Copies the program's exit message to the pod status, from which the operator reports it in the OrderBook status.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    // Replaying a long journal can take minutes. The liveness probe starts only after that.
    startupProbe: { ...httpProbe(paths.ready), periodSeconds: 1, failureThreshold: 600 },
    readinessProbe: { ...httpProbe(paths.ready), periodSeconds: 2 },
    livenessProbe: { ...httpProbe(paths.live), periodSeconds: 10, failureThreshold: 6 },
    resources: bookResources(book),
    securityContext: containerSecurity,
    volumeMounts: [configMount, dataMount, ...secretMounts, socketMount],
  };
}

function bookEnvironment(book: OrderBook): NonNullable<Container['env']> {
  const fixed = variablesOf({
    [bookVariables.symbols]: `${CONFIG_FOLDER}/${CONFIG_FILE}`,
    [variables.data]: BOOK_FOLDER,
    [variables.host]: '0.0.0.0',
    [variables.port]: SERVICE_PORT,
    [variables.metricsPort]: METRICS_PORT,
    [bookVariables.lease]: leaseName(book.metadata.name),
    [variables.logLevel]: 'info',
  });
  const connections = variablesOf({
    // The socket is the only administrative access to an order book without token authentication.
    [variables.adminSocket]: book.spec.auth?.allowAnonymous && `${socketMount.mountPath}/admin.sock`,
    [bookVariables.logSocket]: LOG_SOCKET,
    [bookVariables.keys]: KEYS_FOLDER,
    [bookVariables.membersDomain]: membersDomain(book),
  });
  // Kubernetes 1.35 and later set this label on pods. Without the label, the variable is empty.
  const region = fromField(bookVariables.region, `metadata.labels['${TOPOLOGY_LABELS.region}']`);
  return [podNameVariable, podNamespaceVariable, ...fixed, ...environment(book), ...connections, region];
}
