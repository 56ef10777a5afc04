import { expect, onTestFinished } from 'vitest';
import { type ActionName, actions } from './actions.ts';
import { perform } from './play.ts';
import type { Site } from './site.ts';
import type { Setup } from './user.ts';

/** Starts a primary in the east. */
export async function startSites(setup: Partial<Setup> = {}) {
  const user = await perform({ setup: { replicas: 1, storageClass: 'fixed', publishes: false, ...setup }, steps: [] });
  const { world } = user;
  const { east, west, record } = world;
  onTestFinished(() => {
    expect(record.failure, record.trace.join('\n')).toBeUndefined();
  });
  const until = async (condition: () => boolean, limitS = 200) =>
    expect(await world.until(condition, limitS), record.trace.join('\n')).toBe(true);
  const act = (site: Site, action: ActionName, amount = 0) => actions[action](user, site, amount);
  const reaches = (site: Site, reason: string, type = 'Ready') => until(() => site.condition(type)?.reason === reason);
  const serves = (site: Site) => until(() => record.isServing(site) && site.book?.status?.phase === 'Serving');
  const wait = (seconds: number) => world.until(() => false, seconds);
  const promote = (site: Site) => user.forcePromotion(site);
  /** Waits until the Ready condition offers to continue an earlier history, which must no longer be live. */
  const offersRestore = (site: Site) => until(() => site.condition('Ready')?.message.includes('=restore/') === true);
  async function createStandby(): Promise<void> {
    await user.createStandby(west);
    await reaches(west, 'Standby');
  }
  async function switchOver(from: Site): Promise<void> {
    await act(from, 'switch over');
    await serves(world.other(from));
    await reaches(from, 'Standby');
  }
  return {
    user,
    world,
    east,
    west,
    record,
    until,
    act,
    promote,
    reaches,
    offersRestore,
    serves,
    wait,
    createStandby,
    switchOver,
  };
}
