import type { Backup, ImageCatalog, OrderBook } from '@sluice/api';
import type { Lease, NetworkPolicy, PersistentVolumeClaim, Pod, StatefulSet } from '@sluice/runtime';
import type { Platform } from '../children/platform.ts';
import type { ObservedRoutes } from '../children/routes.ts';
import type { FleetView } from '../framework/fleet-permit.ts';
import type { ChannelState } from '../framework/release-channel.ts';
import type { WithPredecessor } from '../framework/remember-issued.ts';
import type { ResourceQuota } from './file-journal/quota.ts';
import type { Transition } from './transition/transition.ts';

/** The observed state from which an OrderBook's plan is computed. */
export interface Observed extends WithPredecessor {
  readonly book: OrderBook;
  readonly statefulSet: StatefulSet | undefined;
  readonly networkPolicy: NetworkPolicy | undefined;
  readonly pods: readonly Pod[];
  readonly claims: readonly PersistentVolumeClaim[];
  readonly lease: Lease | undefined;
  /** The per-member Leases. */
  readonly members: readonly Lease[];
  /** Names of the StorageClasses that allow volume expansion, among those whose claims need to be expanded. */
  readonly expandableClasses: ReadonlySet<string>;
  /** Whether the StorageClass of new claims is known not to exist. It is checked only if a new volume may be needed. */
  readonly isClassMissing?: boolean;
  /** The ResourceQuotas of the namespace. They are read only before a file journal is converted. */
  readonly quotas?: readonly ResourceQuota[];
  readonly images: ImageCatalog['orderBook'];
  readonly platform?: Platform;
  readonly routes?: ObservedRoutes;
  readonly fleet?: FleetView | undefined;
  /** Why the API server rejected a member's pod. */
  readonly podRejection?: string | undefined;
  readonly backup: ObservedBackup;
  readonly backupClaim?: BackupClaimState;
  /** The value of `spec.spread.topologyKey` on the node of each pod, if it is known. */
  readonly domains?: ReadonlyMap<string, string>;
  /** The OrderBook that `spec.bootstrap` restores from, if it exists. */
  readonly source: OrderBook | undefined;
  /** During a restore from a ReadWriteOnce volume: the OrderBook whose backup pod has that volume attached. */
  readonly claimHolder?: string | undefined;
  /** Milliseconds until the sequence number in the status may be updated again. Zero or less means now. */
  readonly highWaterDueInMs: number;
}

/** What the plan acts on. `effectiveOf` computes it, and keeps only the pods and claims of members. */
export interface Effective extends Observed {
  readonly book: EffectiveBook;
  /** The OrderBook as the API server stores it, with the spec that the user wrote. */
  readonly written: OrderBook;
  /** The state of the release channel. Undefined if the version comes from `spec.version`. */
  readonly channelState: ChannelState | undefined;
}

/** An OrderBook with the spec that its pods must run now, and the status that applies to their data. */
export interface EffectiveBook extends OrderBook {
  /** The stored step of a restore in place or a demotion. */
  readonly transition: Transition | undefined;
  /** The backups from which the first member gets its data. Undefined if it starts empty. */
  readonly restoreFrom: RestoreSource | undefined;
}

export type RestoreSource = NonNullable<OrderBook['spec']['bootstrap']>['recovery'];

/** The observed objects that belong to an OrderBook's backups. */
export interface ObservedBackup {
  readonly statefulSet: StatefulSet | undefined;
  readonly lease: Lease | undefined;
  readonly networkPolicy: NetworkPolicy | undefined;
  /** The backup pod. It is read only while it is neither ready nor up to date, and is undefined otherwise. */
  readonly pod: Pod | undefined;
  /** Why the API server rejected the backup pod. */
  readonly podRejection: string | undefined;
  /** The Backup resources that name the book, in name order. */
  readonly resources: readonly Backup[];
}

/** `missing` is reported only if the operator is to create the claim of the backup target. */
type BackupClaimState = 'missing' | 'member' | undefined;
