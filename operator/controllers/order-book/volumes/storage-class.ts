import type { OrderBook } from '@sluice/api';
import { transitionKeys } from '@sluice/contract';
import type { Observed } from '../observed.ts';
import { claimsToExpand, claimTemplateOf } from './claims.ts';

type Input = Pick<Observed, 'book' | 'claims' | 'statefulSet'>;

/** Returns the StorageClass that a new claim would get. Undefined stands for the default class of the cluster. */
export function classOfNewClaims({ book, statefulSet }: Omit<Input, 'claims'>): string | undefined {
  return book.spec.storage.storageClassName ?? claimTemplateOf(statefulSet)?.spec?.storageClassName;
}

/** Returns the StorageClass of new claims if a volume may have to be provisioned, so that it must exist. */
export function classToVerify(input: Input): string | undefined {
  const { book, claims } = input;
  const name = classOfNewClaims(input);
  if (name === undefined || name === '') return undefined;
  const isProvisioned =
    claims.length > 0 &&
    claims.every(({ spec, status }) => spec?.storageClassName === name && status?.phase === 'Bound') &&
    claimsToExpand(book, claims).length === 0;
  return isProvisioned && !mayReplaceData(book) ? undefined : name;
}

function mayReplaceData({ metadata: { annotations = {} }, status }: OrderBook): boolean {
  const isRequested = transitionKeys.restore in annotations || transitionKeys.demote in annotations;
  return isRequested || status?.transition !== undefined;
}
