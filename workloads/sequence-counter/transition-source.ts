import { type Clock, pause } from '@sluice/runtime/clock';
import type { Ledger } from './ledger/ledger.ts';
import type { NumberSource } from './number-source.ts';
import { notGaplessYet, type SharedSource } from './shared-source.ts';

export interface TransitionOptions {
  readonly clock: Clock;
  readonly leaseMs: number;
  readonly ledger: Ledger;
  /** Creates the source of the previous ordering. */
  readonly createBlocks: (ledger: Ledger) => SharedSource;
  readonly gapless: NumberSource;
  /** Resolves to whether all replicas are configured for `Gapless` and the ledger is in its store. */
  readonly isRolledOut: (signal: AbortSignal) => Promise<boolean>;
}

const POLL_MS = 250;

/**
 * Creates the source of a `Gapless` replica that starts while others still reserve blocks. It takes part in their lease
 * until the rollout is complete. The holder then returns its unused numbers, and all replicas continue with the first of
 * them, so the change rejects no request and leaves no gap.
 */
export function createTransitionSource(options: TransitionOptions): NumberSource {
  const { clock, leaseMs, ledger, createBlocks, gapless, isRolledOut } = options;
  const retired = new Error('The replica no longer issues numbers from blocks.');
  const stopped = new AbortController();
  let switching: Promise<void> | undefined;
  let isSwitched = false;

  async function switchIfRolledOut(signal: AbortSignal): Promise<void> {
    if (switching !== undefined || !(await isRolledOut(signal))) return;
    switching ??= blocks.retire(leaseMs, retired).then(() => {
      isSwitched = true;
    });
  }

  const blocks = createBlocks({
    read: (signal) => ledger.read(signal),
    write: (record, over, signal) => ledger.write(record, over, signal),
    // The floor is read before every takeover, so no replica acquires the ledger that another has released for good.
    readFloor: async (signal) => {
      await switchIfRolledOut(signal);
      return ledger.readFloor(signal);
    },
    close: async () => undefined,
  });

  async function watchRollout(): Promise<void> {
    while (switching === undefined && !stopped.signal.aborted) {
      // Wait until the database is verified, so that requests do not have to.
      if (gapless.view().record !== undefined) await switchIfRolledOut(stopped.signal).catch(() => undefined);
      await pause(clock, POLL_MS, stopped.signal).catch(() => undefined);
    }
  }

  /** The register is not changed while a holder has a block, because it does not know which numbers were issued. */
  function afterSwitch<Argument, Result>(
    call: (argument: Argument) => Promise<Result>,
  ): (argument: Argument) => Promise<Result> {
    return async (argument) => {
      if (isSwitched) return call(argument);
      throw notGaplessYet();
    };
  }

  const current = (): NumberSource => (isSwitched ? gapless : blocks);
  const { book } = gapless;
  return {
    get waiting() {
      return blocks.waiting + gapless.waiting;
    },
    get hasReadLedger() {
      return current().hasReadLedger;
    },
    get isConnecting() {
      return current().isConnecting === true;
    },
    get storeError() {
      return current().storeError;
    },
    get isChangingOrdering() {
      return !isSwitched;
    },
    book: book && { ...book, settle: afterSwitch(book.settle), updateSeries: afterSwitch(book.updateSeries) },
    start: () => {
      blocks.start();
      gapless.start();
      void watchRollout();
    },
    next: async (request) => {
      if (isSwitched) return gapless.next(request);
      return blocks.next(request).catch((error: unknown) => {
        if (error !== retired) throw error;
        return gapless.next(request);
      });
    },
    view: () => current().view(),
    stopSteps: (service, lameDuck) => {
      const nothing = { name: 'service', run: () => undefined };
      return [
        { name: 'ordering change', run: () => stopped.abort() },
        ...blocks.stopSteps(service, (isAlone) => lameDuck(isAlone && !isSwitched)),
        ...gapless.stopSteps(nothing, () => nothing),
      ];
    },
  };
}
