import { hasHolder, type StoreSettings } from '@sluice/contract';
import { UsageError } from '@sluice/kit';
import type { Clock, Random } from '@sluice/runtime/clock';
import type { KubeClient } from '@sluice/runtime/kube';
import type { Logger } from '@sluice/runtime/telemetry';
import { Allocator, type Ordering } from './core/allocator.ts';
import type { Identity } from './core/identity.ts';
import { limitsForOutage, type PoolLimits } from './core/pool.ts';
import type { NumberRegister } from './gapless/register.ts';
import { createGaplessSource } from './gapless-source.ts';
import { createLeaseLedger, type LeaseLedger } from './ledger/lease-ledger.ts';
import type { ExternalLedgerStore, Ledger } from './ledger/ledger.ts';
import { MovableLedger } from './ledger/movable-ledger.ts';
import { NamedLedger } from './ledger/named-ledger.ts';
import { runReportLoop } from './ledger/report-loop.ts';
import { createWitness } from './ledger/witness.ts';
import type { NumberSource, SourceTelemetry } from './number-source.ts';
import { createGaplessCheck } from './ordering-check.ts';
import type { ReplicaConfig } from './replica-config.ts';
import { createSharedSource, type SharedSource } from './shared-source.ts';
import type { Peers } from './stream/peers.ts';
import { createTransitionSource } from './transition-source.ts';

/** Everything outside its process that a replica uses, so that a simulation can run the same code. */
export interface ReplicaEnvironment {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly random: Random;
  readonly log: Logger;
  readonly namespace: string;
  readonly identity: Identity;
  /** Returns a string that is unique across all writes of all processes. */
  readonly newNonce: () => string;
  readonly openStore: (store: StoreSettings) => ExternalLedgerStore;
  /** `key` returns the current key of the ledger. */
  readonly openRegister: (store: StoreSettings, key: () => string) => NumberRegister;
  readonly startPeers: () => Promise<Peers | undefined>;
}

export interface ReplicaParts {
  readonly peers: Peers | undefined;
  createSource(telemetry: SourceTelemetry): NumberSource;
  /** Migrates the ledger and reports to the operator until `signal` aborts. */
  runReports(source: NumberSource, signal: AbortSignal): Promise<void>;
  close(): Promise<void>;
}

/** Assembles the ledger and the source of numbers that `config` specifies. */
export async function assembleReplica(config: ReplicaConfig, environment: ReplicaEnvironment): Promise<ReplicaParts> {
  const { client, clock, random, log, namespace, identity, newNonce } = environment;
  const { name, store, counters, leaseMs } = config;
  const timeoutMs = Math.max(leaseMs / 3, 1_000);
  const witness = createWitness({ client, log, namespace, name, pod: identity.pod, timeoutMs });
  const lease = createLeaseLedger({ client, clock, witness, namespace, name, timeoutMs });
  const external = store && openExternalLedger(store, `${namespace}/${name}`, lease, environment);
  const ledger = external?.ledger ?? lease;
  const blockOrdering = await blockOrderingOf(config, lease);
  const peers = blockOrdering && hasHolder(blockOrdering) ? await environment.startPeers() : undefined;
  const isBecomingGapless = config.ordering === 'Gapless' ? async () => true : createGaplessCheck(clock, lease);

  function createBlocks(ordering: Ordering, from: Ledger, telemetry: SourceTelemetry): SharedSource {
    const allocator = new Allocator({
      ordering,
      identity,
      counters: counters.filter(({ series }) => series === undefined),
      leaseMs,
      // A replica that is changing to `Gapless` must not outlast the others' wait for its release.
      outageMs: hasHolder(config.ordering) ? config.outageBudgetSeconds * 1_000 : 0,
      pool: poolLimits(config),
      newNonce,
      // Log each block for audits, which may ask years later which replica issued a number and when.
      onBlock: (counter, { first, count }, epoch) =>
        log.info({ counter, first: String(first), count, epoch: String(epoch) }, 'numbers reserved'),
      ...(peers !== undefined && { endpoint: peers.endpoint }),
    });
    return createSharedSource(
      { clock, log, allocator, ledger: from, witness, storeTimeoutMs: timeoutMs, peers, isBecomingGapless },
      telemetry,
    );
  }

  function createSource(telemetry: SourceTelemetry): NumberSource {
    if (config.ordering !== 'Gapless') return createBlocks(config.ordering, ledger, telemetry);
    if (store?.type !== 'Postgres' || external === undefined) {
      throw new UsageError('Gapless ordering requires a PostgreSQL ledger store. Set spec.store.type to Postgres.');
    }
    const { named } = external;
    const opened = environment.openRegister(store, () => named.key);
    const register: NumberRegister = {
      ...opened,
      transact: (operations, decide) => named.checkUse().then(() => opened.transact(operations, decide)),
    };
    const absenceReason = (): string | undefined => external.ledger.absenceReason;
    const gapless = createGaplessSource(
      { clock, log, counters, register, readFloor: lease.readFloor, witness, absenceReason },
      telemetry,
    );
    if (blockOrdering === undefined) return gapless;
    return createTransitionSource({
      clock,
      leaseMs,
      ledger,
      gapless,
      createBlocks: (from) => createBlocks(blockOrdering, from, telemetry),
      isRolledOut: async (signal) => (await previousOrdering(lease, signal)) === undefined,
    });
  }

  return {
    peers,
    createSource,
    runReports: (source, signal) =>
      runReportLoop({ clock, random, ledger: external?.ledger, named: external?.named, witness, source }, signal),
    close: () => ledger.close(),
  };
}

function openExternalLedger(
  store: StoreSettings,
  defaultName: string,
  lease: LeaseLedger,
  { clock, log, openStore }: ReplicaEnvironment,
): { readonly ledger: MovableLedger; readonly named: NamedLedger } {
  const { place, ledger: key, ledgerName: name = defaultName } = store;
  const open = (ledger: string): ExternalLedgerStore => openStore({ ...store, ledger });
  const named = new NamedLedger({ clock, log, lease, place, name, key, open });
  const { home, away } = named;
  const ledger = new MovableLedger({
    clock,
    home,
    away,
    place,
    checkName: (found, signal) => named.tend(found, signal),
    withoutHome: (signal) => named.renewUse(signal),
  });
  return { ledger, named };
}

/**
 * Returns the ordering under which the replica reserves blocks. A `Gapless` replica does so only while the rollout from
 * another ordering is in progress. If it cannot tell, it assumes so until the API server responds, because a holder may
 * still have a block of lower numbers.
 */
async function blockOrderingOf({ ordering }: ReplicaConfig, lease: LeaseLedger): Promise<Ordering | undefined> {
  if (ordering !== 'Gapless') return ordering;
  const previous = await previousOrdering(lease, new AbortController().signal).catch(() => 'Confirmed' as const);
  // Only a holder can return all unused numbers.
  return previous === 'Unique' ? 'Strict' : previous;
}

/** Returns the ordering that the counter is changing from, or undefined if it is new or has reached `Gapless`. */
async function previousOrdering(lease: LeaseLedger, signal: AbortSignal): Promise<Ordering | undefined> {
  const { provided } = await lease.readOrdering(signal);
  return provided === 'Gapless' ? undefined : provided;
}

/** Returns the block size limits. The orderings that can serve without the store reserve for the outage budget. */
function poolLimits({ ordering, outageBudgetSeconds }: ReplicaConfig): PoolLimits {
  return limitsForOutage(ordering === 'Unique' || ordering === 'Strict' ? outageBudgetSeconds : 0);
}
