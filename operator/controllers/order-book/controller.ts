import { Backup, type ImageCatalog, OrderBook, type OrderBookStatus } from '@sluice/api';
import { backupDirectives, backupReport, leaderDirectives, leaderReport, memberReport } from '@sluice/contract';
import {
  ConfigMap,
  type Controller,
  controller,
  keyText,
  Lease,
  NetworkPolicy,
  type ObjectKey,
  PersistentVolumeClaim,
  Pod,
  PodDisruptionBudget,
  Role,
  RoleBinding,
  Service,
  ServiceAccount,
  StatefulSet,
} from '@sluice/runtime';
import { type Clock, systemClock } from '@sluice/runtime/clock';
import { isPendingRequest } from '../children/backup-report.ts';
import { readFaults } from '../children/degraded.ts';
import { childrenOfKind, ourChildren, ownerByLabels } from '../children/labels.ts';
import type { WorkloadOptions } from '../children/platform.ts';
import { observeRoutes, watchingRoutes } from '../children/routes.ts';
import { createFleet } from '../framework/fleet-permit.ts';
import { type Kind, reconcileKind } from '../framework/reconcile-kind.ts';
import { releaseOversized } from '../framework/release-oversized.ts';
import { rememberIssued } from '../framework/remember-issued.ts';
import { createHighWaterThrottle, reportChanged } from '../framework/status-throttle.ts';
import { type BookEffect, perform } from './effects.ts';
import { bookIssuer } from './members/deleted-namespace.ts';
import { readReport } from './members/leader-report.ts';
import { readNodeSignals } from './members/node-signals.ts';
import { BY_ORDER_BOOK, observe } from './observe.ts';
import type { Observed } from './observed.ts';
import { plan } from './plan.ts';

export interface OrderBookOptions extends WorkloadOptions {
  readonly catalog: Pick<ImageCatalog, 'orderBook' | 'imagePullSecrets'>;
  readonly clock?: Clock;
}

/** Orders never depend on this controller: the members' journal is the source of truth. */
export function orderBookController({
  catalog,
  podSecurityIds,
  scraperPeers,
  highWaterEveryMs = 10_000,
  excluded = new Set(),
  fleetUpgrades = false,
  homeNamespace,
  clock = systemClock,
}: OrderBookOptions): Controller {
  const throttle = createHighWaterThrottle(highWaterEveryMs);
  const fleet = fleetUpgrades ? createFleet(OrderBook) : undefined;
  const platform = { imagePullSecrets: catalog.imagePullSecrets, podSecurityIds, scraperPeers };
  const kind: Kind<OrderBook, Observed, OrderBookStatus, BookEffect> = {
    resource: OrderBook,
    observe: async (ctx, book) => ({
      ...(await observe(ctx, book, catalog.orderBook, throttle.dueInMs(book, ctx.nowMs))),
      platform,
      routes: observeRoutes(ctx, book),
      fleet: await fleet?.observe(ctx, book),
    }),
    plan,
    perform: (ctx, book, effect) => perform(ctx, book, effect, { throttle, clock }),
  };
  const children = controller(OrderBook, { release: (key, ctx) => releaseOversized(ctx, OrderBook, key) })
    .owns(StatefulSet, ourChildren)
    .owns(Lease, { ...ourChildren, predicate: reportChanged(leaseContent) })
    .owns(Service, ourChildren)
    .owns(NetworkPolicy, ourChildren)
    .owns(PodDisruptionBudget, ourChildren)
    .owns(ConfigMap, { ...ourChildren, metadataOnly: true })
    .owns(ServiceAccount, { ...ourChildren, metadataOnly: true })
    .owns(Role, { ...ourChildren, metadataOnly: true })
    .owns(RoleBinding, { ...ourChildren, metadataOnly: true })
    .watches(Pod, ownerByLabels('order-book'), childrenOfKind('order-book'))
    .watches(PersistentVolumeClaim, ownerByLabels('order-book'), childrenOfKind('order-book'))
    .watches(Backup, bookOf, {
      indexes: { [BY_ORDER_BOOK]: (backup) => bookOf(backup).map(keyText) },
      predicate: (backup, previous) =>
        previous === undefined || isPendingRequest(backup) !== isPendingRequest(previous),
    });
  const sources = watchingRoutes(children);
  const reconcile = reconcileKind(rememberIssued(kind, bookIssuer, homeNamespace), excluded);
  return (fleet?.watch(sources) ?? sources).concurrency(4).reconcile(reconcile);
}

/** An object that exceeds the size limit is cached without its spec, and names no book. */
function bookOf({ metadata: { namespace = '' }, spec }: Backup): ObjectKey[] {
  return spec === undefined ? [] : [{ namespace, name: spec.orderBookName }];
}

const codecs = [leaderReport, leaderDirectives, memberReport, backupReport, backupDirectives];

/** Returns the content of an OrderBook's Lease whose change causes a reconcile. */
export function leaseContent(lease: Lease): unknown {
  return [
    codecs.map((codec) => codec.stableContent(lease)),
    // Of the volatile fields, only the leader's sequence number and the latency of a slow disk count.
    readReport(lease),
    readNodeSignals(lease),
    readFaults(lease),
  ];
}
