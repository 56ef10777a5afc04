import { ledgerName, memberName, PEER_PORT, SERVICE_PORT } from '@sluice/contract';
import type { PlannedApply } from '@sluice/runtime';
import { emptyLease, leaseRule, podIdentity } from '../../children/identity.ts';
import { isolationOf, networkPolicy } from '../../children/network-policy.ts';
import { accountPullSecrets } from '../../children/platform.ts';
import { configMap, disruptionBudget, httpService, peerPort } from '../../children/service.ts';
import { counterChild, counterLabels } from '../spec/labels.ts';
import { CONFIG_FILE, configText } from './config.ts';
import type { ChildrenInput } from './input.ts';
import { statefulSetOf } from './stateful-set.ts';

/**
 * Returns the children of a SequenceCounter in dependency order. The NetworkPolicy precedes the StatefulSet, so that no
 * pod is reachable before the policy exists.
 */
export function childrenOf(input: ChildrenInput): PlannedApply[] {
  const { counter, memberCount, platform } = input;
  const { name } = counter.metadata;
  const { tls, service, serviceAccount, pod } = counter.spec;
  const metadata = counterChild(counter, name);
  const selector = counterLabels(name);
  const leases = Array.from({ length: memberCount }, (_, ordinal) => memberName(name, ordinal));
  const rules = [
    leaseRule([ledgerName(name), ...leases]),
    // A replica compares the ledger with the status before it acquires the ledger.
    { apiGroups: ['sluice.dev'], resources: ['sequencecounters'], resourceNames: [name], verbs: ['get'] },
  ];
  return [
    ...leases.map((lease) => emptyLease(counterChild(counter, lease))),
    configMap(metadata, { [CONFIG_FILE]: configText(input) }),
    ...podIdentity(metadata, rules, serviceAccount, accountPullSecrets(pod, platform)),
    httpService(metadata, { selector }, { tls, settings: service }),
    httpService(
      counterChild(counter, `${name}-peers`),
      { clusterIP: 'None', publishNotReadyAddresses: true, selector },
      { tls, more: [peerPort('peers', PEER_PORT)] },
    ),
    disruptionBudget(metadata, selector, { evictsUnready: true }),
    ...(isolationOf(counter) === 'Managed' ? [networkPolicyOf(input)] : []),
    statefulSetOf(input),
  ];
}

function networkPolicyOf({ counter, version, platform }: ChildrenInput): PlannedApply {
  const { name } = counter.metadata;
  return networkPolicy({
    metadata: counterChild(counter, name),
    name,
    version,
    pods: counterLabels(name),
    clientPorts: [SERVICE_PORT],
    peerPorts: [PEER_PORT],
    clients: counter.spec.networkPolicy?.clients ?? [],
    scraperPeers: platform?.scraperPeers,
  });
}
