import { bookRequestKeys } from '@sluice/contract';
import { rfc3339 } from '@sluice/runtime';
import { expect, test } from 'vitest';
import { specOf, World } from '../testing/world.ts';

const DAY_MS = 86_400_000;

/** Lets `ms` pass, and then runs the pod and the operator until they have settled. */
function settle(world: World, ms = 0): void {
  world.nowMs += ms;
  for (let round = 0; round < 6; round++) {
    world.runPod();
    world.reconcile();
    world.controlStatefulSet();
  }
}

function started(): World {
  const world = new World();
  world.create(specOf());
  settle(world);
  return world;
}

const conditionOf = ({ book }: World, type: string) => book?.status?.conditions?.find((one) => one.type === type);
const idle = (world: World) => conditionOf(world, 'Idle')?.status;
const activity = ({ book }: World) => book?.status?.activity;

test('a book that was never used becomes idle after seven days, stays ready and records no event', () => {
  const world = started();
  const observedSince = rfc3339(world.nowMs);
  const { writes } = world;
  settle(world, 7 * DAY_MS - 5_000);
  expect([idle(world), world.writes, world.reconcile()?.requeueAfterMs]).toEqual(['False', writes, 5_000]);
  world.nowMs += 5_000;
  world.runPod();
  expect(world.reconcile()?.events).toEqual([]);
  expect([idle(world), activity(world)]).toEqual(['True', { observedSince }]);
  expect([conditionOf(world, 'Ready')?.status, conditionOf(world, 'Reconciling')]).toEqual(['True', undefined]);
});

test('a restart and an upgrade neither count as activity nor erase it, and the next order does count', () => {
  const world = started();
  world.nowMs += DAY_MS;
  world.trade();
  const lastTime = rfc3339(world.nowMs);
  settle(world);
  settle(world, 8 * DAY_MS);
  world.killPod();
  settle(world, 60_000);
  world.edit({ version: '1.1.0' });
  settle(world, 60_000);
  expect([world.book?.status?.version, idle(world), activity(world)?.lastTime]).toEqual(['1.1.0', 'True', lastTime]);
  world.trade();
  settle(world);
  expect([idle(world), activity(world)?.lastTime]).toEqual(['False', rfc3339(world.nowMs)]);
});

test('an order that arrives while the operator is down keeps its own time', () => {
  const world = started();
  world.nowMs += DAY_MS;
  world.trade();
  const lastTime = rfc3339(world.nowMs);
  settle(world, 2 * DAY_MS);
  expect(activity(world)?.lastTime).toBe(lastTime);
});

test('the activity of a busy book is written only together with its sequence number', () => {
  const world = started();
  const { writes } = world;
  const sequences = new Set<string | undefined>();
  for (let second = 0; second < 60; second++) {
    world.trade();
    settle(world, 1_000);
    sequences.add(world.book?.status?.sequence);
  }
  expect([world.writes - writes, sequences.size]).toEqual([6, 6]);
});

test('a leader that cannot renew its Lease makes the state unknown, and its orders count afterward', () => {
  const world = started();
  world.trade();
  world.nowMs += 8 * DAY_MS;
  world.reconcile();
  expect(conditionOf(world, 'Idle')).toMatchObject({ status: 'Unknown', reason: 'ActivityNotReported' });
  world.trade();
  settle(world);
  expect(idle(world)).toBe('False');
});

test('a hibernated book becomes idle although nothing reports, and waking it is not activity', () => {
  const world = started();
  world.annotate(bookRequestKeys.hibernate, 'true');
  settle(world);
  settle(world, 8 * DAY_MS);
  expect([world.pod, idle(world)]).toEqual([undefined, 'True']);
  world.annotate(bookRequestKeys.hibernate, 'false');
  settle(world);
  expect([conditionOf(world, 'Ready')?.status, idle(world)]).toEqual(['True', 'True']);
});
