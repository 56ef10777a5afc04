import type { ExternalStore } from '../ledger/location.ts';
import type { Observed } from '../observed.ts';

/** Everything that determines the children. */
export interface ChildrenInput extends Pick<Observed, 'counter' | 'statefulSet' | 'platform'> {
  /** The version to run, which a release channel may have selected. */
  readonly version: string;
  readonly image: string;
  /** The number of pods to run. See `desiredReplicas`. */
  readonly replicas: number;
  /** The number of replicas that need a Lease. See `countMembers`. */
  readonly memberCount: number;
  /** The external store that the replicas need, and the key of the ledger in it. */
  readonly externalStore: ExternalStore | undefined;
  readonly storeKey: string;
  /** The counter that serves requests without a name. */
  readonly defaultCounter: string;
}
