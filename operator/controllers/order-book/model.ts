import type { BookPhase } from '@sluice/api';
import type { Pod } from '@sluice/runtime';
import type { Exposure } from '../children/exposure.ts';
import type { PodTemplate } from '../children/pod-settings.ts';
import type { StatefulModel } from '../framework/stateful-kind.ts';
import type { Recovery } from './backup/recovery.ts';
import type { StandbyState } from './backup/standby.ts';
import type { Idleness } from './hibernation.ts';
import type { Explanation } from './lifecycle/explanation.ts';
import type { ClaimRecords } from './lifecycle/records.ts';
import type { DataState } from './members/data-loss.ts';
import type { Report } from './members/members.ts';
import type { ThrottledStatus } from './members/throttled-status.ts';
import type { NodeHealth } from './nodes/suspects.ts';
import type { Step } from './transition/step.ts';

/** The facts derived from an OrderBook's observed state. Each is computed once. */
export interface Facts extends StatefulModel {
  /** The leader's latest report, and its pod if that is ready. */
  readonly report: Report | undefined;
  readonly leader: Pod | undefined;
  /** Whether all pods run the current spec and are ready. */
  readonly complete: boolean;
  /** Whether the members or the backup pod are being replaced, or are about to be. */
  readonly isRollingOut: boolean;
  /** The pod template of a member that keeps running with a file journal. */
  readonly keptTemplate: PodTemplate | undefined;
  /** Whether the file journal is to be converted to the replicated log. */
  readonly isConverting: boolean;
  readonly recovery: Recovery;
  /** Undefined unless the OrderBook is a standby that has not been promoted. */
  readonly standby: StandbyState | undefined;
  /** Why a fence stops the order book, if one does. */
  readonly fence: Explanation | undefined;
  readonly transition: Step;
  readonly exposure: Exposure;
  readonly nodes: NodeHealth;
  readonly data: DataState;
  readonly claimRecords: ClaimRecords;
  /** Whether the OrderBook is hibernating, or when it will be. Undefined if hibernation does not apply. */
  readonly idleness: Idleness | undefined;
  /** The parts of the status that can change with every order. */
  readonly throttled: ThrottledStatus;
}

/** The facts and the phase that follows from them. The phase summarizes them for the status. */
export interface Model extends Facts {
  readonly lifecycle: Lifecycle;
}

export interface Lifecycle extends Explanation {
  readonly phase: BookPhase;
}
