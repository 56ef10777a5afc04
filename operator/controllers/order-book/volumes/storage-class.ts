import type { OrderBook } from '@sluice/api';
import { bookRequests, podRequests } from '@sluice/contract';
import type { Observed } from '../observed.ts';
import { claimsToExpand, claimTemplateOf } from './claims.ts';

type Input = Pick<Observed, 'book' | 'claims' | 'statefulSet'>;

/** Returns the StorageClass that a new claim would get. Undefined stands for the default class of the cluster. */
export function classOfNewClaims({ book, statefulSet }: Omit<Input, 'claims'>): string | undefined {
  return book.spec.storage.storageClassName ?? claimTemplateOf(statefulSet)?.spec?.storageClassName;
}

/** Returns the StorageClass of new claims if a volume may have to be provisioned, so that it must exist. */
export function classToVerify(input: Input & Pick<Observed, 'pods'>): string | undefined {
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

function mayReplaceData(book: OrderBook): boolean {
  const isRequested = (['restore', 'demote'] as const).some((request) => bookRequests.has(book, request));
  return isRequested || book.status?.transition !== undefined;
}
