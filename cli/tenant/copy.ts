import { OrderBook, SequenceCounter } from '@sluice/api';
import { originKeys } from '@sluice/contract';
import {
  ConfigMap,
  controllerOf,
  type KubeObject,
  keyOf,
  Namespace,
  PersistentVolumeClaim,
  type Resource,
  ServiceAccount,
} from '@sluice/runtime';
import { createRestored } from '../backup/restore.ts';
import { recoveryPoint } from '../backup/restore-plan.ts';
import { advance } from '../counter/advance.ts';
import { Secret } from '../inventory/resources.ts';
import { currentCondition, waitingOn } from '../plugin/readiness.ts';
import { getNamed } from '../plugin/references.ts';
import {
  activePods,
  backedUpBooks,
  isBackupOf,
  lastNumbers,
  listIn,
  remove,
  type Tenant,
  until,
  type Volume,
  volumesOf,
} from './source.ts';
import { copyVolume } from './volumes.ts';

// A copy leaves the new namespace as an uninstalled tenant leaves its own: with volumes and ledgers, which the next
// installation continues. A temporary order book and a temporary counter create them.

type Purpose = 'clone' | 'move';

const RELEASE_NAME = 'meta.helm.sh/release-name';
const RELEASE_NAMESPACE = 'meta.helm.sh/release-namespace';

export async function copyTenant(source: Tenant, target: Tenant, purpose: Purpose) {
  const { client } = target;
  const volumes = await volumesOf(source);
  const books = await backedUpBooks(source);
  const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
  const metadata = { name: target.namespace, labels };
  const namespace = await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata });
  // Pods are rejected until this exists, and Kubernetes may not have created it yet.
  const account = { namespace: target.namespace, name: 'default' };
  const manager = { fieldManager: 'kubectl-sluice' };
  await client.apply(ServiceAccount, { apiVersion: 'v1', kind: 'ServiceAccount', metadata: account }, manager);
  await copySettings(source, target, purpose);
  for (const volume of volumes.filter((one) => !books.some((book) => isBackupOf(book, one))))
    await copyClaim(source, volume, target, volume.claim.metadata.name);
  for (const book of books) {
    const backups = volumes.find((one) => isBackupOf(book, one));
    await restoreBook(source, book, backups, target);
  }
  // A running counter is read last, so that the clone continues above every number in its copied data.
  for (const { counter, numbers } of await lastNumbers(source)) {
    await client.create(SequenceCounter, temporaryCounter(counter, target.namespace, purpose));
    await continueCounter(target, counter.metadata.name, numbers, `${purpose} of tenant ${source.name}`);
  }
  // Until now, Helm has refused to install a tenant into the incomplete namespace.
  const original = await client.get(Namespace, { namespace: '', name: source.namespace });
  const releases = original?.metadata.annotations?.[RELEASE_NAMESPACE] ?? 'sluice-tenants';
  const annotations = { [RELEASE_NAME]: target.name, [RELEASE_NAMESPACE]: releases };
  const owned = { labels: { 'app.kubernetes.io/managed-by': 'Helm' }, annotations };
  await client.mergePatch(Namespace, keyOf(namespace), { metadata: owned });
  target.print(`Namespace ${target.namespace} has the data of ${source.name}. Install the tenant ${target.name}.`);
}

/** Returns the metadata of a copy, which the new release can adopt if the old one owns the original. */
function metadataIn({ namespace, name: release }: Tenant, { metadata }: KubeObject) {
  const kept = Object.entries(metadata.annotations ?? {}).filter(
    ([key]) => !/^(pv|volume)\..*kubernetes\.io\//.test(key),
  );
  const annotations = Object.fromEntries(kept.map(([key, value]) => [key, key === RELEASE_NAME ? release : value]));
  return { namespace, name: metadata.name, labels: metadata.labels ?? {}, annotations };
}

/** A clone gets only the pull secrets, because any other could let it write to the original's systems. */
async function copySettings(source: Tenant, target: Tenant, purpose: Purpose): Promise<void> {
  for (const secret of await listIn(source, Secret)) {
    const isPullSecret = secret.type === 'kubernetes.io/dockerconfigjson';
    const isMoved = purpose === 'move' && secret.type !== 'kubernetes.io/service-account-token';
    if (isPullSecret || isMoved)
      await target.client.create(Secret, { ...secret, metadata: metadataIn(target, secret) });
  }
  for (const map of purpose === 'move' ? await listIn(source, ConfigMap) : []) {
    const { name, ownerReferences, annotations } = map.metadata;
    const isGenerated = ownerReferences !== undefined || annotations?.[RELEASE_NAME] || name.endsWith('-ca.crt');
    if (!isGenerated) await target.client.create(ConfigMap, { ...map, metadata: metadataIn(target, map) });
  }
}

async function copyClaim(source: Tenant, volume: Volume, target: Tenant, name: string) {
  const { apiVersion, kind, spec: original } = volume.claim;
  const { volumeName: _, dataSource: __, dataSourceRef: ___, ...spec } = original ?? {};
  const metadata = { ...metadataIn(target, volume.claim), name };
  const claim = await target.client.create(PersistentVolumeClaim, { apiVersion, kind, metadata, spec });
  await copyVolume(source, volume, target, claim);
  return claim;
}

/** Returns a book that only reads the backups of `source`. It has one member, from which any larger book can grow. */
export function temporaryBook(source: OrderBook, namespace: string, claimName: string | undefined): OrderBook {
  const { apiVersion, kind, metadata, spec, status } = source;
  const { symbols, delistedSymbols, balances, accounts, limits, journal, auth, pod, serviceAccount } = spec;
  const { target, encryption, previousKeys } = spec.backup ?? {};
  const recovery = {
    ...{ orderBookName: metadata.name, namespace: metadata.namespace, encryption, previousKeys },
    ...recoveryPoint(source, {}),
    target: claimName === undefined ? target : { volume: { claimName } },
  };
  const copied = { symbols, delistedSymbols, balances, accounts, limits, journal, auth, pod, serviceAccount };
  const storage = { ...spec.storage, size: status?.volumeSize ?? spec.storage.size };
  const version = status?.selectedVersion ?? spec.version;
  const own = { replicas: 1, deletionPolicy: 'Retain', storage, version, bootstrap: { recovery } };
  return { apiVersion, kind, metadata: { namespace, name: metadata.name }, spec: { ...copied, ...own } } as OrderBook;
}

async function restoreBook(source: Tenant, original: OrderBook, backups: Volume | undefined, target: Tenant) {
  const { client } = target;
  const { name } = original.metadata;
  const claim = backups && (await copyClaim(source, backups, target, `${name}-restore-${target.clock.now()}`));
  const temporary = temporaryBook(original, target.namespace, claim?.metadata.name);
  const borrowed: Secret[] = [];
  for (const secret of await listIn(source, Secret)) {
    const copy = { ...secret, metadata: metadataIn(target, secret) };
    const isNeeded = JSON.stringify(temporary.spec.bootstrap).includes(`"secretName":"${secret.metadata.name}"`);
    if (isNeeded && !(await client.get(Secret, keyOf(copy)))) borrowed.push(await client.create(Secret, copy));
  }
  try {
    await createRestored(target, temporary, target.timeout);
  } finally {
    for (const secret of borrowed) await remove(target, Secret, secret);
  }
  await retire(target, OrderBook, name);
  if (claim !== undefined) await remove(target, PersistentVolumeClaim, claim);
}

/**
 * Returns a counter that stops like one from a cluster backup, until it is advanced. A moved one keeps the ledger in its
 * external store. A clone does not learn the key of that ledger.
 */
function temporaryCounter(source: SequenceCounter, namespace: string, purpose: Purpose): SequenceCounter {
  const { apiVersion, kind, metadata, spec, status } = source;
  const inherited: string[] =
    purpose === 'move' ? [originKeys.storeKey, originKeys.store, originKeys.fixedSettings] : [];
  const origin = Object.entries(metadata.annotations ?? {}).filter(([key]) => inherited.includes(key));
  const annotations = { ...Object.fromEntries(origin), [originKeys.counterUid]: metadata.uid ?? '' };
  const { counters, ordering, store, auth, leaseDurationSeconds, outageBudgetSeconds } = spec;
  const own = { replicas: 0, deletionPolicy: 'Retain', version: status?.selectedVersion ?? spec.version };
  const copy = { counters, ordering, store, auth, leaseDurationSeconds, outageBudgetSeconds, ...own };
  return { apiVersion, kind, metadata: { namespace, name: metadata.name, annotations }, spec: copy } as SequenceCounter;
}

async function continueCounter(target: Tenant, name: string, numbers: Record<string, string>, reason: string) {
  await until<true>(target, `seqc/${name}`, async () => {
    const regressed = currentCondition(await getNamed(target, SequenceCounter, name), 'LedgerRegressed');
    return regressed?.status === 'True' ? { done: true } : waitingOn(regressed);
  });
  const pairs = Object.entries(numbers).map((pair) => pair.join('='));
  await advance(target, name, pairs, { reason, timeout: target.timeout });
  await retire(target, SequenceCounter, name);
}

/** Deletes a temporary resource, and waits until its successor can have the name. */
async function retire(target: Tenant, resource: Resource, name: string): Promise<void> {
  const object = await getNamed(target, resource, name);
  await remove(target, resource, object);
  await until(target, `${name} to be deleted`, async () => {
    const isGone = !(await target.client.get(resource, keyOf(object))) && (await activePods(target)).length === 0;
    // The garbage collector can be late, and the successor would stall on a child that remains.
    const hasChild = (await listIn(target, ConfigMap)).some((map) => controllerOf(map)?.uid === object.metadata.uid);
    return isGone && !hasChild ? { done: true } : { waiting: 'Its data is being retained.' };
  });
}
