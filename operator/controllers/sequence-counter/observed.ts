import type { ImageCatalog, SequenceCounter } from '@sluice/api';
import type { Lease, NetworkPolicy, StatefulSet } from '@sluice/runtime';
import type { Platform } from '../children/platform.ts';
import type { ObservedRoutes } from '../children/routes.ts';
import type { FleetView } from '../framework/fleet-permit.ts';
import type { WithPredecessor } from '../framework/remember-issued.ts';

/** The observed state from which a SequenceCounter's plan is computed. */
export interface Observed extends ObservedRoutes, WithPredecessor {
  readonly counter: SequenceCounter;
  /** The counter's own ledger, or one that was retained or restored for its name. */
  readonly ledger: Lease | undefined;
  /** Whether a foreign Lease has the ledger's name. */
  readonly isLedgerNameTaken?: boolean;
  /** The replicas' own Leases, in which they publish the fingerprints of their authentication keys. */
  readonly members: readonly Lease[];
  readonly statefulSet: StatefulSet | undefined;
  readonly networkPolicy: NetworkPolicy | undefined;
  /** Names of the pods with ordinals beyond `spec.replicas`. They are listed only while such replicas have Leases. */
  readonly surplusPods: readonly string[];
  readonly images: ImageCatalog['sequenceCounter'];
  readonly platform?: Platform;
  readonly fleet?: FleetView | undefined;
  /** Milliseconds until the high-water marks in the status may be updated again. Zero or less means now. */
  readonly highWaterDueInMs: number;
}
