import type { OrderBook } from '@sluice/api';
import { LOG_PORT, memberName, PEER_PORT } from '@sluice/contract';
import { type PlannedApply, Pod } from '@sluice/runtime';
import { httpService, peerPort } from '../../children/service.ts';
import type { Model } from '../assess.ts';
import { controlledPods, isTerminating } from '../members/pods.ts';
import type { Size } from '../members/scaling.ts';
import { bookChild, bookLabels, leaseName } from '../spec/names.ts';

/** Pod label that holds the member's role. The read-only Service selects on it. */
const ROLE_LABEL = 'sluice.dev/role';

/** Returns the Service of all members, that of the leader, and the headless one that gives each pod a hostname. */
export function services({ book, report }: Model): PlannedApply[] {
  const { name } = book.metadata;
  const { tls, binary, service: settings } = book.spec;
  const selector = bookLabels(name);
  const leader = { ...selector, 'statefulset.kubernetes.io/pod-name': report?.holder || memberName(name, 0) };
  const headless = { clusterIP: 'None', publishNotReadyAddresses: true, selector };
  const more = binary ? [{ name: 'binary', port: binary.port, targetPort: 'binary', protocol: 'TCP' as const }] : [];
  const peerPorts = [peerPort('raft', LOG_PORT), peerPort('peers', PEER_PORT)];
  return [
    httpService(bookChild(book, name), { selector }, { tls, more, settings }),
    httpService(bookChild(book, leaseName(name)), { selector: leader }, { tls, more }),
    httpService(bookChild(book, `${name}-members`), headless, { tls, more: peerPorts }),
  ];
}

/** Returns the read-only Service, which selects the followers, or the leader if it is the only pod. */
export function readService(book: OrderBook, { pods }: Size): PlannedApply {
  const { name } = book.metadata;
  const selector = { ...bookLabels(name), ...(pods > 1 && { [ROLE_LABEL]: 'follower' }) };
  return httpService(bookChild(book, `${name}-read`), { selector }, { tls: book.spec.tls });
}

/** Plans the role labels of the members' pods. */
export function roleLabels(model: Model): PlannedApply[] {
  const { statefulSet, report } = model;
  if (statefulSet === undefined || !report?.holder) return [];
  // A terminating pod may be gone when the plan is executed, and the apply would then try to create it.
  const remaining = controlledPods(model).filter((pod) => !isTerminating(pod));
  return remaining.map(({ metadata: { name, namespace = '' } }) => {
    const labels = { [ROLE_LABEL]: name === report.holder ? 'leader' : 'follower' };
    const object: Pod = { apiVersion: 'v1', kind: 'Pod', metadata: { name, namespace, labels } };
    return { resource: Pod, object, belongs: { through: statefulSet } };
  });
}
