import { setTimeout as pause } from 'node:timers/promises';
import { HIGH_PREFIX } from '@sluice/contract';
import { Lease, retryOnConflict } from '@sluice/runtime';
import { larger, parseValue } from '../../core/value.ts';
import { leaseWith, recordOf } from '../../ledger/lease-record.ts';
import type { ReplicaSet } from '../replicas.ts';
import type { SteadyLoad } from './steady-load.ts';

/** The margin for the mark that counts a Gapless ledger's writes. Other marks are raised by 1, so that no margin hides a duplicate. */
const REVISION_MARGIN = 1_000_000n;
/** How long an advance may take to reach every replica before the ledger is advanced again. */
const PATIENCE_MS = 10_000;
const POLL_MS = 20;

/**
 * Acts as the administrator and the operator of a counter whose ledger is in an external store: advances the ledger
 * when a request is rejected with SLUICE_LEDGER_REGRESSED.
 */
export class Administrator {
  advances = 0;
  /** Rejections of requests that were sent before this time are attributed to the stop that was last remedied. */
  private patientUntil = 0;

  /** Reports a new fault, so that the next rejection counts as a new stop. */
  alert(): void {
    this.patientUntil = performance.now();
  }

  /** Watches the load until `signal` aborts. */
  async run(replicas: ReplicaSet, load: SteadyLoad, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      if (load.regressedAt > this.patientUntil) {
        this.patientUntil = performance.now() + PATIENCE_MS;
        const issued = load.history.reduce((top, { value, count = 1 }) => larger(top, value + BigInt(count)), 0n);
        await advanceLedger(replicas, issued);
        this.advances++;
      }
      await pause(POLL_MS);
    }
  }
}

/**
 * Raises the marks in the ledger Lease above those in every Lease and above `issued`, the clients' own record of the
 * default counter. The replicas then apply them to the store.
 */
function advanceLedger({ cluster: { client }, ledgerKey }: ReplicaSet, issued: bigint): Promise<void> {
  return retryOnConflict(async () => {
    const { items } = await client.list(Lease, { namespace: ledgerKey.namespace });
    const lease = items.find(({ metadata }) => metadata.name === ledgerKey.name);
    if (lease === undefined) throw new Error(`The ledger Lease ${ledgerKey.name} does not exist.`);
    const highs = new Map([['default', issued]]);
    for (const [key, text] of items.flatMap(({ metadata }) => Object.entries(metadata.annotations ?? {}))) {
      if (!key.startsWith(HIGH_PREFIX)) continue;
      const name = key.slice(HIGH_PREFIX.length);
      highs.set(name, larger(parseValue(text), highs.get(name) ?? 0n));
    }
    const marks = new Map(
      [...highs].map(([name, high]) => [name, { high: high + (name === 'Revision' ? REVISION_MARGIN : 1n) }]),
    );
    const { endpoint: _gone, ...closed } = recordOf(lease);
    // An empty nonce in a closed record tells the replicas that the operator has advanced it.
    const record = { ...closed, epoch: closed.epoch + 1_000n, holder: '', nonce: '', marks };
    await client.replace(Lease, leaseWith(record, lease, Date.now()));
  });
}
