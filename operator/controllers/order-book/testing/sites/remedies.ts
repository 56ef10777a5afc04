import { bookRequestKeys, standbyKeys, transitionKeys } from '@sluice/contract';
import type { Site } from './site.ts';
import type { User } from './user.ts';

/** What a user does after reading a message that matches. */
type Remedy = readonly [RegExp, (user: User, site: Site, match: RegExpExecArray) => Promise<unknown>];

async function recreateAsStandby(user: User, site: Site): Promise<void> {
  if (await user.remove(site, { withVolumes: true })) await user.createStandby(site);
}

/** The user acts only on what a message says. A stop whose message matches nothing here has no way out. */
const remedies: readonly Remedy[] = [
  [/kubectl sluice book wake/, (user, site) => user.annotate(site, { [bookRequestKeys.hibernate]: null })],
  [/Promote the standby now/, (user, site) => user.request(user.world.other(site), standbyKeys.promote)],
  [
    /[Rr]emove (the|one of the) annotation/,
    (user, site) => user.annotate(site, { [transitionKeys.restore]: null, [transitionKeys.demote]: null }),
  ],
  [/recreate (it|this one) as (a|its) standby/, recreateAsStandby],
  [/kubectl sluice book demote/, (user, site) => user.request(site, transitionKeys.demote)],
  [
    /Set spec\.bootstrap\.recovery\.uid to ([\w-]+)/,
    (user, site, [, uid = '']) =>
      user.edit(site, (spec) => ({
        ...spec,
        ...(spec.bootstrap !== undefined && { bootstrap: { recovery: { ...spec.bootstrap.recovery, uid } } }),
      })),
  ],
  [/remove spec\.bootstrap/, (user, site) => user.edit(site, ({ bootstrap: _, ...spec }) => spec)],
  [
    /annotate ob \S+ (sluice\.dev\/accept-data-loss)=(\S+)/,
    (user, site, [, key = '', incident = '']) => {
      user.world.record.acceptedLoss(site);
      return user.annotate(site, { [key]: incident });
    },
  ],
  [
    /StorageClass \S+ does not exist|SLUICE_(SYMBOL|BALANCES)_CHANGED|spec\.(balances|symbols)/,
    (user, site) => user.correct(site),
  ],
];

/** Follows the first remedy that the conditions of the site's OrderBook give. Resolves to whether there was one. */
export async function followRemedy(user: User, site: Site): Promise<boolean> {
  for (const type of ['Transitioning', 'Ready', 'VolumeSized']) {
    const message = site.condition(type)?.message ?? '';
    for (const [pattern, act] of remedies) {
      const match = pattern.exec(message);
      if (match === null) continue;
      user.world.record.note(`the user follows "${match[0]}" at ${site.name}`);
      await act(user, site, match);
      return true;
    }
  }
  return false;
}
