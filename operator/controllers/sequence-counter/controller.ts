import { type ImageCatalog, SequenceCounter, type SequenceCounterStatus } from '@sluice/api';
import { activityKeys, ledgerKeys, originKeys, wordKeys } from '@sluice/contract';
import {
  ConfigMap,
  type Controller,
  controller,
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
import { hasFinalizer, isBound } from './ledger/binding.ts';
import { readLedger } from './ledger/marks.ts';
import { applyRecordedPolicy, changeLedger, ledgerKey, releaseLeftovers } from './ledger/writes.ts';
import { observe } from './observe.ts';
import type { Observed } from './observed.ts';
import { type CounterEffect, plan } from './plan.ts';
import { counterIssuer } from './state/deleted-namespace.ts';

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

/** Finalizes a counter whose spec is too large to read. Its ledger follows the last deletionPolicy that was accepted. */
async function releaseWithLedger(key: ObjectKey, ctx: ReconcileContext): Promise<Result> {
  const counter = ctx.cache.get(SequenceCounter, key);
  const ledger = await ctx.client.get(Lease, ledgerKey(key), { signal: ctx.signal });
  if (counter !== undefined && ledger !== undefined && isBound(counter, ledger) && hasFinalizer(ledger)) {
    await applyRecordedPolicy(ctx, key.name, ledger);
  }
  return releaseOversized(ctx, SequenceCounter, key);
}
