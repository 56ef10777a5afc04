import { DESTINATION_KEY, HIGH_PREFIX, HOME, ledgerName, originKeys } from '@sluice/contract';
import {
  canonicalJson,
  controllerOf,
  Event,
  type KubeObject,
  Lease,
  Namespace,
  Node,
  PersistentVolumeClaim,
  Pod,
  ReplicaSet,
  type Resource,
  StatefulSet,
} from '@sluice/runtime';
import { subjectKey } from './subject.ts';

/** Status fields that depend on timing or on the identity of a pod. */
const passing: ReadonlySet<string> = new Set([
  'lastTransitionTime',
  'message',
  'holder',
  'leader',
  'epoch',
  'highWater',
  'remaining',
  'ledgerUID',
  'sequence',
  'activity',
  'node',
  'connections',
  'from',
  'startTime',
  'completionTime',
  'durationSeconds',
  // Whether a revision completes before the next edit replaces it depends on timing.
  'completedRevisions',
]);

const ledger = ledgerName(subjectKey.name);

/** Annotations whose values depend on UIDs or on timing. */
const ownNotes: ReadonlySet<string> = new Set([
  'sluice.dev/applied',
  // These record history, and timing decides whether the operator observes an edit that the next one replaces.
  'sluice.dev/migrated-code',
  'sluice.dev/takeover',
  originKeys.ledgerUid,
  originKeys.counterUid,
  originKeys.storeKey,
]);

/** Returns the part of an object that must be the same in every run of a scenario. */
export function essenceOf(object: KubeObject, resource: Resource): unknown {
  const is = (other: Resource): boolean => other.plural === resource.plural && other.group === resource.group;
  const { status, ...rest } = object as KubeObject & { spec?: unknown; data?: unknown; status?: unknown };
  // Pod names are random. The scenario's `verdict` checks the number and revision of the pods.
  if (is(Pod) || is(Event) || is(Node) || is(Namespace)) return undefined;
  // ReplicaSets without pods are revision history, and a run that observed fewer revisions created fewer of them.
  if (is(ReplicaSet) && (rest as ReplicaSet).spec?.replicas === 0) return undefined;
  const essence = { ...rest, metadata: metadataOf(object, is(Lease)) };
  // A Lease's spec and the status of built-in kinds come from the simulated cluster, so they are not compared.
  if (is(Lease)) return { metadata: essence.metadata };
  if (is(PersistentVolumeClaim)) return { metadata: essence.metadata, spec: (rest as PersistentVolumeClaim).spec };
  if (is(StatefulSet)) return withoutOwnerUid(essence, object);
  return resource.group === 'sluice.dev' ? { ...essence, status: lasting(status) } : essence;
}

/** Masks the owner's UID, which differs between runs and which a backup pod has in its environment. Other UIDs remain. */
function withoutOwnerUid(essence: object, child: KubeObject): unknown {
  const uid = controllerOf(child)?.uid;
  return uid === undefined ? essence : JSON.parse(JSON.stringify(essence).replaceAll(uid, 'owner-uid'));
}

function metadataOf({ metadata }: KubeObject, isLease: boolean): unknown {
  const { name, labels, annotations = {}, finalizers, ownerReferences, deletionTimestamp } = metadata;
  // High-water marks are not compared, because timing decides which replica recorded one, and whether a retained ledger
  // has marks from an earlier spec.
  const isMark = (key: string): boolean => isLease && key.startsWith(HIGH_PREFIX);
  // A migration that was rolled back leaves the default destination behind, but only if the operator saw it in time.
  const isDefault = (key: string): boolean => key === DESTINATION_KEY && annotations[key] === HOME;
  const noted = Object.entries(annotations).filter(([key]) => !ownNotes.has(key) && !isMark(key) && !isDefault(key));
  return {
    name,
    labels,
    annotations: isLease ? noted.map(([key]) => key).sort() : Object.fromEntries(noted),
    finalizers,
    owners: ownerReferences?.map((owner) => `${owner.kind} ${owner.name}`),
    // A user's manual deletion of the ledger can race with its creation. `guardLedger` checks that no other client
    // deletes it.
    ...(name !== ledger && { isGoing: deletionTimestamp !== undefined }),
  };
}

/** A counter keeps this condition from the first external store that the operator saw, even after a rollback. */
function isLedgerInPlace(item: { readonly type?: string; readonly status?: string }): boolean {
  return item.type === 'LedgerPlaced' && item.status === 'True';
}

function lasting(value: unknown): unknown {
  if (Array.isArray(value)) {
    const items = value.filter((item) => !isLedgerInPlace(item));
    return items.map(lasting).sort((a, b) => (canonicalJson(a) < canonicalJson(b) ? -1 : 1));
  }
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(
    Object.entries(value)
      .filter(([name]) => !passing.has(name))
      // Whether a rollout starts before the next edit replaces it depends on timing, so only the latest is compared.
      .map(([name, field]) => [name, lasting(name === 'history' ? field.slice(0, 1) : field)]),
  );
}
