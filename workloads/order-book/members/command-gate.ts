import { randomUUID } from 'node:crypto';
import { CodedError } from '@sluice/kit';
import type { Logger } from '@sluice/runtime/telemetry';
import { errors } from '../errors.ts';
import { FenceLatch, type FenceReport } from './fence-latch.ts';
import { Lineage, type LineageView } from './lineage.ts';
import type { OpenText, StoredText } from './volume-file.ts';

/** What the Leases require of the gate. */
export interface GateView extends LineageView {
  readonly fence: FenceReport | undefined;
  /** The ID of the transition for which the operator has paused the order book. */
  readonly pause: string | undefined;
}

/** The gate's part of the member's Lease. */
export interface GateReport {
  readonly lineage: readonly string[];
  /** Set while this member waits for a check of the fences. */
  readonly checkRequest: string | undefined;
  /** The transition and the last command, once this member rejects commands and has none in flight. */
  readonly paused: { readonly id: string; readonly sequence: bigint } | undefined;
}

/** Decides whether this member may accept commands. Every reason to reject them survives a restart. */
export class CommandGate {
  readonly fence: FenceLatch;
  readonly lineage: Lineage;
  private readonly pause: StoredText;
  private storedPause: string | undefined;
  private sequencer: { readonly pending: number } | undefined;

  constructor(open: OpenText, log: Logger, nonce: string = randomUUID()) {
    this.fence = new FenceLatch(open('fenced'), log);
    this.lineage = new Lineage(open('lineage'), nonce);
    this.pause = open('paused');
    this.storedPause = this.pause.text;
  }

  attach(sequencer: { readonly pending: number }): void {
    this.sequencer = sequencer;
  }

  rejection(): CodedError | undefined {
    const fenced = this.fence.rejection();
    if (fenced !== undefined || (this.pause.text === undefined && this.lineage.isCleared)) return fenced;
    const message =
      this.pause.text === undefined
        ? 'The command was rejected because the order book is checking that no standby has replaced it. Retry in a few seconds.'
        : 'The command was rejected because the order book is stopping for a restore or a switchover. Retry later.';
    return new CodedError(errors.stopping, message);
  }

  /** `sequence` is the last command that this member has applied. */
  report(sequence: number): GateReport {
    const id = this.storedPause;
    const isPaused = id !== undefined && id === this.pause.text && this.sequencer?.pending === 0;
    return {
      lineage: [...this.lineage.folders],
      checkRequest: this.lineage.request || undefined,
      paused: isPaused ? { id, sequence: BigInt(sequence) } : undefined,
    };
  }

  async observe(view: GateView): Promise<void> {
    await this.fence.observe(view.fence);
    await this.pause.set(view.pause);
    this.storedPause = view.pause;
    await this.lineage.observe(view);
  }
}
