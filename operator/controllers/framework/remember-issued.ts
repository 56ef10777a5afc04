import { assertNewest, type Conditioned, defaultPlanSettings } from '@sluice/runtime';
import { isDenied } from './acceptance.ts';
import { entryKey, type IssuedRecord, readRecord, writeRecord } from './issued-records.ts';
import { isOrphaning } from './orphaning.ts';
import type { Kind } from './reconcile-kind.ts';

// Keeps a resource from starting over because its data was deleted together with an earlier resource of its name.
// See docs/development/decisions/0052-issued-records.md.

type Stateful = Conditioned & { readonly spec: { readonly deletionPolicy?: 'Retain' | 'Delete' } };

export interface WithPredecessor {
  /** The record of an earlier resource with this name. It is read only while this one has no data of its own. */
  readonly predecessor?: IssuedRecord | undefined;
}

/** The kind-specific parts of the record. Both functions are pure. */
export interface Issuer<Observed> {
  /** Whether the resource has data of its own, from which it may have issued numbers or IDs. */
  readonly hasData: (observed: Observed) => boolean;
  /** What a successor needs to know. `isFinal` means that the resource is being deleted. */
  readonly factsOf: (observed: Observed, isFinal: boolean) => IssuedRecord['facts'];
}

interface RecordIssued {
  readonly kind: 'RecordIssued';
  /** Undefined removes the record. */
  readonly record: IssuedRecord | undefined;
}

/**
 * Extends `kind` so that it keeps its resources' records in the namespace `home`, and observes their predecessors. Without
 * `home`, nothing is recorded.
 */
export function rememberIssued<
  Primary extends Stateful,
  Observed extends WithPredecessor,
  Status,
  Effect extends { readonly kind: string },
>(
  kind: Kind<Primary, Observed, Status, Effect>,
  issuer: Issuer<Observed>,
  home: string | undefined,
): Kind<Primary, Observed & { readonly primary: Primary }, Status, Effect | RecordIssued> {
  // What this process has read and written for each existing resource, so that a steady one costs no request.
  const found = new Map<string, WithPredecessor & { readonly uid: string | undefined }>();
  const written = new Map<string, string>();
  return {
    ...kind,
    async observe(ctx, primary) {
      const observed = { ...(await kind.observe(ctx, primary)), primary };
      const key = entryKey(primary);
      const { uid } = primary.metadata;
      if (home === undefined || issuer.hasData(observed) || isDeleted(primary)) {
        found.delete(key);
        return observed;
      }
      if (found.get(key)?.uid !== uid) {
        const record = await readRecord(ctx, home, primary);
        found.set(key, { uid, predecessor: record?.uid === uid ? undefined : record });
      }
      return { ...observed, predecessor: found.get(key)?.predecessor };
    },
    plan(observed, nowMs, rejection) {
      const planned = kind.plan(observed, nowMs, rejection);
      const change = isDenied(rejection) ? undefined : recordChange(observed.primary, observed, issuer);
      return change === undefined ? planned : { ...planned, before: [change, ...planned.before] };
    },
    async perform(ctx, primary, effect) {
      if (!isRecordIssued(effect)) return kind.perform(ctx, primary, effect);
      const key = entryKey(primary);
      const write = `${primary.metadata.uid} ${effect.record?.isFinal}`;
      if (home !== undefined && written.get(key) !== write) {
        // A stale cache may still show the predecessor, or an earlier deletionPolicy.
        await assertNewest(ctx, kind.resource, primary);
        await writeRecord(ctx, home, primary, effect.record);
      }
      if (isDeleted(primary)) written.delete(key);
      else written.set(key, write);
    },
  };
}

/** A resource without data of its own leaves the record of its predecessor, unless it is deleted under the policy Delete. */
function recordChange<Observed>(
  primary: Stateful,
  observed: Observed,
  { hasData, factsOf }: Issuer<Observed>,
): RecordIssued | undefined {
  const { uid = '', finalizers = [] } = primary.metadata;
  const isFinal = isDeleted(primary);
  if (isFinal && !finalizers.includes(defaultPlanSettings.finalizer)) return undefined;
  if (primary.spec.deletionPolicy === 'Delete' && !isOrphaning(primary))
    return isFinal || hasData(observed) ? { kind: 'RecordIssued', record: undefined } : undefined;
  if (!hasData(observed)) return undefined;
  return { kind: 'RecordIssued', record: { uid, isFinal, facts: factsOf(observed, isFinal) } };
}

function isDeleted({ metadata }: Stateful): boolean {
  return metadata.deletionTimestamp !== undefined;
}

function isRecordIssued(effect: { readonly kind: string }): effect is RecordIssued {
  return effect.kind === 'RecordIssued';
}
