import { type ImageCatalog, SequenceCounter, type SequenceCounterStatus } from '@sluice/api';
import { activityKeys, ledgerKeys, originKeys, wordKeys } from '@sluice/contract';
import {
  assertNewest,
  ConfigMap,
  type Controller,
  controller,
  keyOf,
  Lease,
  NetworkPolicy,
  type ObjectKey,
  PodDisruptionBudget,
  type ReconcileContext,
  type Result,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { readFaults } from '../children/degraded.ts';
import { ourChildren } from '../children/labels.ts';
import type { WorkloadOptions } from '../children/platform.ts';
import { watchingRoutes } from '../children/routes.ts';
import { createFleet } from '../framework/fleet-permit.ts';
import { type Kind, reconcileKind } from '../framework/reconcile-kind.ts';
import { releaseOversized } from '../framework/release-oversized.ts';
import { rememberIssued } from '../framework/remember-issued.ts';
import { createHighWaterThrottle, reportChanged } from '../framework/status-throttle.ts';
import { hasFinalizer, isBound } from './binding.ts';
import { readLedger } from './ledger.ts';
import {
  applyRecordedPolicy,
  bindLedger,
  createRetained,
  ledgerKey,
  releaseLedger,
  releaseLeftovers,
  retainLedger,
} from './ledger-writes.ts';
import { type Observed, observe } from './observe.ts';
import { type CounterEffect, type LedgerChange, plan } from './plan.ts';
import { applyPredecessorChange, counterIssuer } from './predecessor.ts';

export interface SequenceCounterOptions extends WorkloadOptions {
  readonly catalog: Pick<ImageCatalog, 'sequenceCounter' | 'imagePullSecrets'>;
}

/**
 * Creates the SequenceCounter controller. Issuing numbers does not depend on it, because the replicas share the ledger
 * without the operator.
 */
export function sequenceCounterController({
  catalog,
  podSecurityIds,
  scraperPeers,
  highWaterEveryMs = 10_000,
  excluded = new Set(),
  fleetUpgrades = false,
  homeNamespace,
}: SequenceCounterOptions): Controller {
  const throttle = createHighWaterThrottle(highWaterEveryMs);
  const fleet = fleetUpgrades ? createFleet(SequenceCounter) : undefined;
  const platform = { imagePullSecrets: catalog.imagePullSecrets, podSecurityIds, scraperPeers };
  const kind: Kind<SequenceCounter, Observed, SequenceCounterStatus, CounterEffect> = {
    resource: SequenceCounter,
    releaseLeftovers,
    observe: async (ctx, counter) => ({
      ...(await observe(ctx, counter, catalog.sequenceCounter, throttle.dueInMs(counter, ctx.nowMs))),
      platform,
      fleet: await fleet?.observe(ctx, counter),
    }),
    plan,
    async perform(ctx, counter, effect) {
      if (effect.kind === 'HighWaterWritten') throttle.written(counter, ctx.nowMs);
      else if (effect.kind === 'RecreateLedger' || effect.kind === 'DiscardLedger')
        await applyPredecessorChange(ctx, counter, effect);
      else await changeLedger(ctx, counter, effect);
    },
  };
  const sources = controller(SequenceCounter, { release: releaseWithLedger })
    .owns(StatefulSet, ourChildren)
    .owns(Lease, { ...ourChildren, predicate: reportChanged(highWaterOf) })
    .owns(PodDisruptionBudget, ourChildren)
    .owns(NetworkPolicy, ourChildren)
    .owns(Service, ourChildren)
    .owns(ConfigMap, { ...ourChildren, metadataOnly: true })
    .owns(ServiceAccount, { ...ourChildren, metadataOnly: true })
    .owns(Role, { ...ourChildren, metadataOnly: true })
    .owns(RoleBinding, { ...ourChildren, metadataOnly: true });
  return watchingRoutes(fleet?.watch(sources) ?? sources)
    .concurrency(4)
    .reconcile(reconcileKind(rememberIssued(kind, counterIssuer, homeNamespace), excluded));
}

function highWaterOf(lease: Lease): unknown {
  const ledger = readLedger(lease);
  const numbers = ledger && [ledger.holder, String(ledger.epoch), [...ledger.highs].map(String)];
  const others = [
    ledgerKeys.successor,
    originKeys.ledgerUid,
    originKeys.deletionPolicy,
    ...Object.values(wordKeys),
    ...Object.values(activityKeys),
  ].map((key) => lease.metadata.annotations?.[key]);
  return [numbers, others, readFaults(lease)];
}

async function changeLedger(ctx: ReconcileContext, counter: SequenceCounter, change: LedgerChange): Promise<void> {
  const { kind, lease } = change;
  // A stale cache may still show the previous SequenceCounter of this name, or an earlier deletionPolicy.
  await assertNewest(ctx, SequenceCounter, counter);
  if (kind === 'ReplaceLedger') await ctx.client.replace(Lease, lease, { signal: ctx.signal });
  else if (kind === 'BindLedger') await bindLedger(ctx, counter, lease);
  else if (kind === 'ReleaseLedger') await releaseLedger(ctx, lease);
  else if (kind === 'RetainLedger') await retainLedger(ctx, lease, change.retention);
  else if (kind === 'CreatePlaceholder') await createRetained(ctx, lease);
  else await patchLedger(ctx, lease);
}

/**
 * Patches the ledger's labels and annotations. The precondition is the UID and not the resourceVersion, which changes
 * with every renewal. The patch is valid for any version.
 */
async function patchLedger({ client, signal }: ReconcileContext, lease: Lease): Promise<void> {
  const { uid, labels, annotations } = lease.metadata;
  await client.mergePatch(Lease, keyOf(lease), { metadata: { uid, labels, annotations } }, { signal });
}

/** Finalizes a counter whose spec is too large to read. Its ledger follows the last deletionPolicy that was accepted. */
async function releaseWithLedger(key: ObjectKey, ctx: ReconcileContext): Promise<Result> {
  const counter = ctx.cache.get(SequenceCounter, key);
  const ledger = await ctx.client.get(Lease, ledgerKey(key), { signal: ctx.signal });
  if (counter !== undefined && ledger !== undefined && isBound(counter, ledger) && hasFinalizer(ledger)) {
    await applyRecordedPolicy(ctx, key.name, ledger);
  }
  return releaseOversized(ctx, SequenceCounter, key);
}
