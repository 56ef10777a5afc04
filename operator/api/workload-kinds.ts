import type { Resource } from '@sluice/runtime';
import { appDeploymentKind } from './app-deployment.ts';
import type { KindDefinition, ObjectOf } from './kind.ts';
import { orderBookKind } from './order-book.ts';
import { sequenceCounterKind } from './sequence-counter.ts';

/** The kinds that run an image from the operator's catalog. Shared code derives its tables from this one and `kinds`. */
const catalogKinds = { SequenceCounter: sequenceCounterKind, OrderBook: orderBookKind } as const;

/** The kinds that run pods. */
export const kinds = { AppDeployment: appDeploymentKind, ...catalogKinds } as const satisfies Record<
  string,
  KindDefinition
>;

export type KindName = keyof typeof kinds;
export type CatalogKindName = keyof typeof catalogKinds;
export type Workload<K extends KindName = KindName> = ObjectOf<(typeof kinds)[K]>;

export const kindNames = Object.keys(kinds) as readonly KindName[];
export const catalogKindNames = Object.keys(catalogKinds).toSorted() as readonly CatalogKindName[];
export const workloadResources: readonly Resource<Workload>[] = kindNames.map((kind) => kinds[kind].resource);
