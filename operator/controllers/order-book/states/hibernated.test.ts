import { bookRequestKeys } from '@sluice/contract';
import { describe, expect, it } from 'vitest';
import { specOf, World } from '../testing/world.ts';

const AFTER = { afterIdleSeconds: 600 };

/**
 * Runs the operator, the StatefulSet controller and the pod for some rounds. The pod reports when it was last active.
 */
function settle(world: World, rounds = 6): void {
  for (let round = 0; round < rounds; round++) {
    world.reconcile();
    world.controlStatefulSet();
    world.runPod();
    world.nowMs += 1_000;
  }
}
const ready = (world: World) => world.book?.status?.conditions?.find(({ type }) => type === 'Ready');
const pods = (world: World) => world.statefulSet?.spec?.replicas;

describe('hibernation', () => {
  it('stops the pods after the idle period, keeps the volume, and resumes on the wake annotation', () => {
    const world = new World();
    world.create(specOf({ hibernation: AFTER }));
    settle(world);
    expect([ready(world)?.reason, pods(world)]).toEqual(['LeaderServes', 1]);
    const wait = world.reconcile()?.requeueAfterMs ?? 0;
    expect(wait).toBeGreaterThan(500_000);
    expect(wait).toBeLessThanOrEqual(600_000);

    world.nowMs += 580_000;
    world.trade();
    settle(world);
    world.nowMs += 580_000;
    settle(world);
    expect(pods(world)).toBe(1);

    world.nowMs += 30_000;
    settle(world);
    expect([ready(world)?.reason, pods(world), world.pod]).toEqual(['Hibernated', 0, undefined]);
    expect(ready(world)?.message).toMatch(
      /^The order book is hibernated .* idle since 2026-01-01T00:09:\d\dZ\. .* kubectl sluice book wake spot /,
    );
    expect(world.claim).toBeDefined();
    settle(world);
    expect(pods(world)).toBe(0);

    world.annotate(bookRequestKeys.wake, 'true');
    settle(world);
    expect(ready(world)?.message).toContain('sluice.dev/wake annotation has no effect');

    world.annotate(bookRequestKeys.wake, new Date(world.nowMs).toISOString());
    settle(world);
    expect([ready(world)?.reason, pods(world)]).toEqual(['LeaderServes', 1]);
  });

  it.each([{}, { hibernation: AFTER }])('hibernates an active book while the annotation is true: %j', (spec) => {
    const world = new World();
    const hibernated = () => world.book?.status?.conditions?.find(({ type }) => type === 'Hibernated');
    world.create(specOf(spec));
    settle(world);
    world.annotate(bookRequestKeys.hibernate, 'true');
    settle(world);
    expect([ready(world)?.reason, hibernated()?.reason, pods(world)]).toEqual(['Hibernated', 'Requested', 0]);
    expect(world.claim).toBeDefined();

    world.annotate(bookRequestKeys.hibernate, 'false');
    settle(world);
    expect([ready(world)?.reason, pods(world)]).toEqual(['LeaderServes', 1]);
    expect(hibernated()?.status).not.toBe('True');
  });

  it('resumes and removes the condition when spec.hibernation is removed', () => {
    const world = new World();
    world.create(specOf({ hibernation: AFTER }));
    settle(world);
    world.nowMs += 700_000;
    settle(world);
    expect(pods(world)).toBe(0);
    world.remove('hibernation');
    settle(world);
    expect([ready(world)?.reason, pods(world)]).toEqual(['LeaderServes', 1]);
    expect(world.book?.status?.conditions?.map(({ type }) => type)).not.toContain('Hibernated');
  });
});
