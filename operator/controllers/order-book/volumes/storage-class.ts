import type { OrderBook } from '@sluice/api';
import { bookRequests, podRequests } from '@sluice/contract';
import type { Effective, EffectiveBook } from '../observed.ts';
import { capacityBytes, isNeverBound } from './claim-state.ts';
import { claimsToExpand, claimTemplateOf, describeStorage, TEMPLATE_ANNOTATION } from './claims.ts';

type Input = Pick<Effective, 'book' | 'claims' | 'statefulSet'>;

/**
 * Returns the StorageClass that a new claim must get. Undefined stands for the default class of the cluster. A class that
 * is removed from the spec stays in use, unless it has provided no volume.
 */
export function classOfNewClaims({ book, claims, statefulSet }: Input): string | undefined {
  const { storage } = book.spec;
  if (storage.storageClassName !== undefined) return storage.storageClassName;
  const inherited = claimTemplateOf(statefulSet)?.spec?.storageClassName;
  if (inherited === undefined || wasRecreatedFor(storage, statefulSet)) return inherited;
  const provisioned = claims.filter((claim) => capacityBytes(claim) > 0).map(({ spec }) => spec?.storageClassName);
  if (provisioned.length > 0) return provisioned.includes(inherited) ? inherited : provisioned[0];
  // The claims are also Pending for a moment when they replace volumes that the class did provide.
  const isUnprovisioned = claims.length > 0 && claims.every(isNeverBound) && !hasHadData(book);
  return isUnprovisioned ? undefined : inherited;
}

/** Whether the claim template was requested for `storage`. An admission webhook may have changed it, and would do so again. */
export function wasRecreatedFor(storage: OrderBook['spec']['storage'], statefulSet: Input['statefulSet']): boolean {
  return statefulSet?.metadata.annotations?.[TEMPLATE_ANNOTATION] === describeStorage(storage);
}

function hasHadData({ status, state }: EffectiveBook): boolean {
  return state.step !== 'Steady' || (status?.sequence ?? status?.recovery?.sequence) !== undefined;
}

/** Returns the StorageClass of new claims if a volume may have to be provisioned, so that it must exist. */
export function classToVerify(input: Input & Pick<Effective, 'pods'>): string | undefined {
  const { book, claims } = input;
  const name = classOfNewClaims(input);
  if (name === undefined || name === '') return undefined;
  const isProvisioned =
    claims.length > 0 &&
    claims.every(({ spec, status }) => spec?.storageClassName === name && status?.phase === 'Bound') &&
    claimsToExpand(book, claims).length === 0;
  const isRecloning = input.pods.some((pod) => podRequests.read(pod).reclone);
  return isProvisioned && !isRecloning && !mayReplaceData(book) ? undefined : name;
}

function mayReplaceData(book: EffectiveBook): boolean {
  const isRequested = (['restore', 'demote'] as const).some((request) => bookRequests.has(book, request));
  return isRequested || book.state.step !== 'Steady';
}
