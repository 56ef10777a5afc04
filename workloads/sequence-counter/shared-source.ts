import { CodedError } from '@sluice/kit';
import { type Clock, pause } from '@sluice/runtime/clock';
import { countRejected } from '@sluice/runtime/serve';
import type { Logger } from '@sluice/runtime/telemetry';
import type { Allocator } from './core/allocator.ts';
import { counterErrors } from './errors.ts';
import { Dispenser } from './gateway/dispenser.ts';
import { Driver, type DriverOptions } from './ledger/driver.ts';
import type { Ledger } from './ledger/ledger.ts';
import { type NumberSource, type SourceTelemetry, waitingLimits } from './number-source.ts';
import { DRAIN_MS } from './stream/holder-link.ts';
import type { PeerLink, Peers } from './stream/peers.ts';

export interface SharedSourceOptions {
  readonly clock: Clock;
  readonly log: Logger;
  readonly allocator: Allocator;
  readonly ledger: Ledger;
  readonly witness?: DriverOptions['witness'];
  /** The timeout of a store call in ms. A call that times out has an unknown outcome. */
  readonly storeTimeoutMs: number;
  /** The other replicas. If it is absent, this process issues all numbers itself. */
  readonly peers?: Peers | undefined;
  /** Resolves to whether the counter is changing to `Gapless`, so that its clients must already send keys. */
  readonly isBecomingGapless?: () => Promise<boolean>;
}

export interface SharedSource extends NumberSource {
  /**
   * Ends the use of blocks without a gap. Resolves when no replica holds the ledger, or after `limitMs` if its holder
   * has crashed. Requests that have no numbers by then are rejected with `reason`.
   */
  retire(limitMs: number, reason: Error): Promise<void>;
}

const HAND_OVER_MS = 3_000;
const RETIRE_POLL_MS = 20;

/**
 * Creates a source that issues numbers from blocks that this process has reserved, or forwards requests to the holder.
 */
export function createSharedSource(options: SharedSourceOptions, { registry, metrics }: SourceTelemetry): SharedSource {
  const { clock, log, allocator, ledger, peers } = options;
  for (const result of ['granted', 'retried']) metrics.forwarded.inc({ result }, 0);
  const changed = (): void => {
    link?.follow();
    dispenser.changed();
  };
  const driver = new Driver({
    clock,
    log,
    allocator,
    ledger,
    witness: options.witness,
    timeoutMs: options.storeTimeoutMs,
    onChange: changed,
    onCall: (operation, outcome, seconds) => metrics.storeSeconds.observe({ operation, outcome }, seconds),
  });
  const link = peers?.join({
    allocator,
    driver,
    changed,
    serve: (name, count) => dispenser.nextLocal(name, count),
    onRejected: countRejected(registry, 'peers'),
  });
  const dispenser = new Dispenser({
    clock,
    local: driver,
    ...(link !== undefined && { remote: link }),
    ...waitingLimits,
    onForwarded: (result) => metrics.forwarded.inc({ result }),
  });
  const view = () => allocator.view(driver.now());
  return {
    get waiting() {
      return dispenser.waiting;
    },
    get hasReadLedger() {
      const { refusalReason, record } = view();
      return refusalReason !== undefined || record !== undefined;
    },
    get storeError() {
      return driver.storeError;
    },
    get isConnecting() {
      return link?.isConnecting === true;
    },
    start: () => driver.advance(),
    next: ({ counter, count, series, key, mayIgnoreKey }) => {
      if (series !== undefined) return Promise.reject(notGaplessYet());
      if (key === undefined || mayIgnoreKey === true) return dispenser.next(counter, count);
      return rejectKey(options).then(() => dispenser.next(counter, count));
    },
    view,
    retire: async (limitMs, reason) => {
      await handOver(driver, link, log);
      const deadline = clock.monotonic() + limitMs;
      while (view().record?.holder !== '' && clock.monotonic() < deadline) await pause(clock, RETIRE_POLL_MS);
      dispenser.close(reason);
      driver.halt();
    },
    stopSteps: (service, lameDuck) => {
      // If another replica is connected, hand over the ledger first and then forward requests. A lone replica releases
      // the ledger last, because no other replica could serve its requests in flight.
      const hasNoPeers = (): boolean => link?.hasNoPeers ?? true;
      let handedOver = false;
      const releaseFirst = async (): Promise<void> => {
        handedOver = !hasNoPeers();
        if (handedOver) await handOver(driver, link, log);
      };
      const releaseLast = async (): Promise<void> => {
        if (handedOver) return;
        const hasPeers = !hasNoPeers();
        await handOver(driver, link, log);
        // A replica that has connected in the meantime may not have received its last numbers yet.
        if (hasPeers) await pause(clock, DRAIN_MS);
      };
      return [
        { name: 'hand over lease', run: releaseFirst },
        { name: 'wait for endpoint removal', run: () => lameDuck(hasNoPeers()).run() },
        service,
        { name: 'release ledger', run: releaseLast },
        { name: 'peers', run: () => link?.close() },
        { name: 'ledger', run: () => driver.close() },
      ];
    },
  };
}

async function rejectKey({ isBecomingGapless }: SharedSourceOptions): Promise<void> {
  if (await isBecomingGapless?.()) return;
  const message =
    'This counter would issue new numbers for a repeated Idempotency-Key, because its ordering is not Gapless. Set ordering: Gapless, or omit the header.';
  throw new CodedError(counterErrors.keyUnsupported, message);
}

/** The error for a request that only a `Gapless` replica can serve, while the change to that ordering is in progress. */
export function notGaplessYet(): CodedError {
  const message = 'The counter is still changing to Gapless ordering. Retry when it is ready.';
  return new CodedError(counterErrors.noNumbers, message, { retryAfterSeconds: 1 });
}

async function handOver(driver: Driver, link: PeerLink | undefined, log: Logger): Promise<void> {
  if (await driver.release(HAND_OVER_MS)) link?.announceRelease();
  else
    log.warn(
      'Timed out releasing the ledger during shutdown. Another replica can take over only after the lease expires.',
    );
}
