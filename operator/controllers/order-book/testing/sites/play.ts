import { standbyKeys } from '@sluice/contract';
import { actions } from './actions.ts';
import { followRemedy } from './remedies.ts';
import type { Script } from './script.ts';
import type { Site } from './site.ts';
import { User } from './user.ts';
import { World } from './world.ts';

/** The user acts on a status that has not changed for this many seconds, and gives up after `PATIENCE_S` without a remedy. */
const READ_AFTER_S = 12;
const PATIENCE_S = 400;
const MAX_REMEDIES = 16;
const HASTY_REMEDIES = 8;

/** Starts a primary in the east, and performs the steps of `script`. */
export async function perform({ setup, steps }: Script): Promise<User> {
  const world = new World(setup);
  const { east, record } = world;
  const user = new User(world, setup);
  await user.createPrimary(east);
  if (!(await world.until(() => isPrimary(world, east) && east.book?.status?.backup !== undefined, 120)))
    record.fail('the primary did not start');
  for (const { action, at, amount = 0, waitS } of steps) {
    if (record.failure !== undefined) break;
    const site = at === 'primary' ? world.primary : world.other(world.primary);
    record.note(`> ${site.name}: ${action}`);
    await actions[action](user, site, amount);
    await world.until(() => false, waitS);
  }
  return user;
}

/**
 * Performs `script`, ends all outages, and lets the user follow the status until one site serves and the other is a
 * healthy standby. Finally, the user promotes that standby.
 */
export async function play(script: Script): Promise<World> {
  const user = await perform(script);
  const { world } = user;
  world.record.note('> all outages end');
  for (const site of world.sites) site.endOutages();
  await recover(user);
  await promoteStandby(user);
  return world;
}

function isPrimary({ record }: World, site: Site): boolean {
  const isTransitioning = site.condition('Transitioning')?.status === 'True';
  return record.isServing(site) && site.condition('Ready')?.status === 'True' && !isTransitioning;
}

function isStandby(site: Site): boolean {
  return site.condition('Ready')?.reason === 'Standby';
}

function isSettled(world: World): boolean {
  const isSecondary = (site: Site): boolean => site.book === undefined || isStandby(site);
  return world.pair.some((site) => isPrimary(world, site) && isSecondary(world.other(site)));
}

/** A standby reads the backups every 15 seconds, so its status shows a change of the primary that much later. */
async function staysSettled(world: World): Promise<boolean> {
  const standbys = world.sites.filter(isStandby);
  return standbys.length === 0 || !(await world.until(() => !isSettled(world) || !standbys.every(isStandby), 20));
}

function statusText({ sites }: World): string {
  const conditions = (site: Site): string[] =>
    ['Ready', 'Transitioning'].flatMap((type) => {
      const { reason, message } = site.condition(type) ?? {};
      return reason === undefined ? [] : `${reason} (${message})`;
    });
  return sites.map((site) => `${site.name}: ${conditions(site).join(' | ')}`).join('; ');
}

/** Resolves when the status has not changed for `seconds`, or after `PATIENCE_S`. */
async function untilSteady(world: World, seconds: number): Promise<void> {
  let last = { text: '', sinceMs: 0 };
  await world.until(() => {
    // A message that gives the time of the last backup changes with each one.
    const text = statusText(world).replaceAll(/\d{4}-\d\d-\d\dT[\d:.]+Z/g, '');
    if (text !== last.text) last = { text, sinceMs: world.clock.monotonic() };
    return world.clock.monotonic() - last.sinceMs >= 1_000 * seconds;
  }, PATIENCE_S);
}

/** No status can report that the two sites serve unrelated order books. The user deletes one, and resolves to true. */
async function retireUnrelated(user: User): Promise<boolean> {
  const { world } = user;
  const { pair, record } = world;
  const areUnrelated = record.lineages.ofSite(pair[0]) !== record.lineages.ofSite(pair[1]);
  if (!areUnrelated || !pair.every((site) => isPrimary(world, site))) return false;
  record.note(`the user deletes the unrelated order book at ${pair[0].name}`);
  return user.remove(pair[0], { withVolumes: true });
}

/** Whether the status of the third site says that its promotion cannot be withdrawn. */
function isSparePromoting({ spare }: World): boolean {
  return spare?.condition('Ready')?.message.includes('The primary is fenced') === true;
}

/** The user keeps the third site only as a healthy standby. Resolves to whether its order book was deleted. */
async function retireSpare(user: User): Promise<boolean> {
  const { spare, record } = user.world;
  if (spare?.book === undefined || isStandby(spare) || isSparePromoting(user.world)) return false;
  record.note(`the user deletes the order book at ${spare.name}`);
  return user.remove(spare, { withVolumes: true });
}

async function recover(user: User): Promise<void> {
  const { world } = user;
  const { record, clock } = world;
  let actedMs = clock.monotonic();
  for (let remedies = 0; record.failure === undefined;) {
    await untilSteady(world, READ_AFTER_S);
    // The remedies of the other sites assume that no successor is about to start.
    if (isSparePromoting(world) && (await world.until(() => !isSparePromoting(world), 150))) continue;
    if (await retireSpare(user)) continue;
    if (isSettled(world)) {
      if (await staysSettled(world)) return;
      continue;
    }
    if (remedies === MAX_REMEDIES || clock.monotonic() - actedMs > 1_000 * PATIENCE_S)
      return record.fail(`no way out: ${statusText(world)}`);
    // Start with each site in turn, because the remedy at one site may have to wait for the other.
    const first = remedies % 2 === 0 ? world.primary : world.other(world.primary);
    const second = world.other(first);
    if ((await retireUnrelated(user)) || (await followRemedy(user, first)) || (await followRemedy(user, second))) {
      remedies++;
      // A user whose remedies keep failing tries again less often.
      if (remedies > HASTY_REMEDIES) await world.until(() => isSettled(world), 60);
      actedMs = clock.monotonic();
    }
  }
}

/** The primary is cut off from the backup target meanwhile. */
async function promoteStandby(user: User): Promise<void> {
  const { world } = user;
  const { record } = world;
  const standby = world.sites.findLast(isStandby);
  if (standby === undefined || record.failure !== undefined) return;
  world.pairUp(standby);
  record.note(`> ${standby.name}: promote the healthy standby`);
  world.other(standby).startOutage('target', 150_000);
  await user.request(standby, standbyKeys.promote);
  if (!(await world.until(() => record.isServing(standby), 150)))
    return record.fail(`a healthy standby could not be promoted: ${statusText(world)}`);
  world.other(standby).endOutages();
  // The record fails the run if the former primary accepts another order.
  await world.until(() => false, 30);
}
