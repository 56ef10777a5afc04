import type { OrderBook } from '@sluice/api';
import { keyFiles, LOG_PORT, variables } from '@sluice/contract';
import type { Container } from '../../children/pod-settings.ts';
import type { Observed } from '../observed.ts';
import { RAFT_SIDECAR } from '../spec/previous-release.ts';
import { MEBIBYTE, quantityBytes } from '../spec/quantity.ts';
import { sidecarResources } from '../spec/resources.ts';
import { containerSecurity, dataMount, podNamespaceVariable, podNameVariable, tcpPort } from './workload.ts';

// Each member runs a Raft sidecar next to the order-book container, and the sidecars agree on one replicated log.
// See docs/development/decisions/0020-replicated-log.md.

export const socketMount = { name: 'run', mountPath: '/run/sluice' };
export const LOG_SOCKET = `${socketMount.mountPath}/log.sock`;
export const KEYS_FOLDER = `${dataMount.mountPath}/keys`;
/** Size of one segment file of the replicated log. The smallest volume has room for a few segments. */
const SEGMENT_MIB = 16;
/** The share of the sidecar's memory limit at which Go's garbage collector starts to work harder. */
const GO_MEMORY_SHARE = 400 / 512;

/** Returns the DNS domain of the headless Service that gives each pod a hostname. */
export function membersDomain({ metadata: { name, namespace = '' } }: OrderBook): string {
  return `${name}-members.${namespace}.svc`;
}

/** The sidecar uses the order book's image, so both always run the same version. */
export function raftSidecar({ book, statefulSet }: Observed, image: string): Container {
  const resources = sidecarResources(book, statefulSet, image);
  const limitMib = (quantityBytes(resources.limits.memory ?? '') ?? 0) / MEBIBYTE;
  const memoryVariable = { name: 'GOMEMLIMIT', value: `${Math.floor(limitMib * GO_MEMORY_SHARE)}MiB` };
  const flags = {
    book: `$(${variables.podNamespace})/${book.metadata.name}`,
    name: `$(${variables.podName})`,
    data: `${dataMount.mountPath}/log`,
    socket: LOG_SOCKET,
    listen: `:${LOG_PORT}`,
    advertise: `$(${variables.podName}).${membersDomain(book)}:${LOG_PORT}`,
    cert: `${KEYS_FOLDER}/${keyFiles.certificate}`,
    key: `${KEYS_FOLDER}/${keyFiles.key}`,
    pins: `${KEYS_FOLDER}/${keyFiles.pins}`,
    'segment-mib': String(SEGMENT_MIB),
  };
  return {
    name: RAFT_SIDECAR,
    image,
    imagePullPolicy: 'IfNotPresent',
    // As a native sidecar, it starts before the order-book container and stops after it.
    restartPolicy: 'Always',
    command: ['/app/order-book-log'],
    args: Object.entries(flags).flatMap(([flag, value]) => [`--${flag}`, value]),
    env: [podNameVariable, podNamespaceVariable, memoryVariable],
    ports: [tcpPort('log', LOG_PORT)],
    resources,
    securityContext: containerSecurity,
    volumeMounts: [dataMount, socketMount],
  };
}
