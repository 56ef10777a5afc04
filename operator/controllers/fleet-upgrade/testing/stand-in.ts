import { OrderBook, SequenceCounter } from '@sluice/api';
import {
  type Controller,
  controller,
  done,
  executePlan,
  type Resource,
  requeueAfter,
  type StatefulSet,
} from '@sluice/runtime';
import { IMAGE_ANNOTATION } from '../../children/workload-container.ts';
import { createFleet, type Upgradable } from '../../framework/fleet-permit.ts';
import { followChannel } from '../../framework/release-channel.ts';
import { type Member, NEW_VERSION, OLD_VERSION } from './population.ts';

export const images = { [OLD_VERSION]: 'old', [NEW_VERSION]: 'new' } as const;
export const resourceOf: Readonly<Record<Member['kind'], Resource<Upgradable>>> = { OrderBook, SequenceCounter };

/** The pods of the fleet. They outlive the operator. */
export interface Pods {
  /** Returns when the pods of a resource are ready on the new version, or undefined if they run the old one. */
  readyTimeOf(name: string): number | undefined;
  upgrade(name: string): void;
}

/**
 * Returns a controller that selects versions with the code of the real ones, but replaces the child objects with `pods`.
 * Simulating ten children and the pods for each of 10,000 resources would take hours.
 */
export function standInController(kind: Member['kind'], pods: Pods): Controller {
  const resource = resourceOf[kind];
  const upgrades = createFleet(resource);
  return upgrades.watch(controller(resource)).reconcile(async (key, ctx) => {
    const primary = ctx.cache.get(resource, key);
    if (primary === undefined) return done();
    const isUpgraded = pods.readyTimeOf(key.name) !== undefined;
    const annotations = { [IMAGE_ANNOTATION]: images[isUpgraded ? NEW_VERSION : OLD_VERSION] };
    const statefulSet: StatefulSet = { apiVersion: 'apps/v1', kind: 'StatefulSet', metadata: { ...key, annotations } };
    const fleet = await upgrades.observe(ctx, primary);
    const selectedVersion = followChannel(primary, { statefulSet, images, fleet }, ctx.nowMs)?.version;
    const version = selectedVersion ?? primary.spec.version;
    if (version === NEW_VERSION && !isUpgraded) pods.upgrade(key.name);
    const leftMs = (pods.readyTimeOf(key.name) ?? 0) - ctx.nowMs;
    const isReady = leftMs <= 0;
    const conditions = ctx.conditions(primary, [
      { type: 'Ready', status: isReady ? 'True' : 'False', reason: isReady ? 'Serving' : 'Progressing', message: '' },
    ]);
    const status = {
      observedGeneration: primary.metadata.generation,
      conditions,
      ...(selectedVersion !== undefined && { selectedVersion }),
      ...(isReady && { version }),
    };
    await executePlan(ctx, resource, primary, { apply: [], delete: [], status, events: [] });
    return isReady || leftMs === Number.POSITIVE_INFINITY ? done() : requeueAfter(leftMs);
  });
}
