import { BINARY_PORT, backupName, LOG_PORT, PEER_PORT, SERVICE_PORT } from '@sluice/contract';
import type { PlannedApply } from '@sluice/runtime';
import { isolationOf, networkPolicy } from '../../children/network-policy.ts';
import type { Observed } from '../observed.ts';
import { backupPodLabels, bookChild, bookLabels } from '../spec/names.ts';

export function memberPolicy({ book, platform }: Observed): PlannedApply[] {
  const { name } = book.metadata;
  const policy = networkPolicy({
    metadata: bookChild(book, name),
    name,
    version: book.spec.version,
    pods: bookLabels(name),
    clientPorts: book.spec.binary === undefined ? [SERVICE_PORT] : [SERVICE_PORT, BINARY_PORT],
    peerPorts: [LOG_PORT, PEER_PORT],
    reader: book.spec.backup && { pods: backupPodLabels(name), port: PEER_PORT },
    clients: book.spec.networkPolicy?.clients ?? [],
    scraperPeers: platform?.scraperPeers,
  });
  return isolationOf(book) === 'Managed' ? [policy] : [];
}

/** Only metrics scrapers may connect to the backup pod. */
export function backupPolicy({ book, platform }: Observed): PlannedApply[] {
  const name = backupName(book.metadata.name);
  const subject = { metadata: bookChild(book, name), name, pods: backupPodLabels(book.metadata.name) };
  const access = { clientPorts: [], peerPorts: [], clients: [], scraperPeers: platform?.scraperPeers };
  return isolationOf(book) === 'Managed' ? [networkPolicy({ ...subject, ...access, version: book.spec.version })] : [];
}
