/** Performs the manual's procedures in the simulation, and prints the phases that each passes through as JSON. */
import { type ActionName, actions } from '../sites/actions.ts';
import { followRemedy } from '../sites/remedies.ts';
import { User } from '../sites/user.ts';
import { World } from '../sites/world.ts';

interface Procedure {
  readonly site: 'east' | 'west';
  readonly steps: readonly (ActionName | 'create' | 'follow the remedy')[];
  /** The titles under which the phases of each site are reported. */
  readonly titles: { readonly east?: string; readonly west?: string };
}

/** Each procedure starts where the one before it has ended. */
const procedures: readonly Procedure[] = [
  { site: 'east', steps: ['create'], titles: { east: 'Create an order book' } },
  { site: 'east', steps: ['mistype the version', 'correct the spec'], titles: { east: 'Correct an invalid spec' } },
  { site: 'east', steps: ['hibernate', 'wake'], titles: { east: 'Hibernate and wake' } },
  { site: 'east', steps: ['fill the volumes', 'expand the volumes'], titles: { east: 'Expand a full volume' } },
  { site: 'east', steps: ['restore in place'], titles: { east: 'Restore in place' } },
  { site: 'east', steps: ['lose a volume', 'follow the remedy'], titles: { east: 'Restore a lost volume' } },
  { site: 'west', steps: ['create the standby'], titles: { west: 'Create a standby' } },
  { site: 'east', steps: ['demote', 'withdraw all requests'], titles: { east: 'Withdraw a demotion' } },
  {
    site: 'east',
    steps: ['switch over'],
    titles: { east: 'Switch over: the primary', west: 'Switch over: the standby' },
  },
  { site: 'east', steps: ['force the promotion'], titles: { west: 'Force a promotion: the primary' } },
];

/** Long enough for each step to end in a phase that lasts. */
const STEP_S = 90;

const setup = { replicas: 1, storageClass: 'rounding', publishes: false };
const world = new World({});
const user = new User(world, setup);
const paths: Record<string, string[]> = {};
for (const { site, steps, titles } of procedures) {
  const unsubscribes = Object.entries(titles).map(([name, title]) => {
    const watched = name === 'east' ? world.east : world.west;
    const path: string[] = [];
    const record = (): void => {
      const phase = watched.book?.status?.phase;
      if (phase !== undefined && phase !== path.at(-1)) path.push(phase);
    };
    paths[title] = path;
    record();
    return watched.model.onWrite(record);
  });
  for (const step of steps) {
    if (step === 'create') await user.createPrimary(world[site]);
    else if (step === 'follow the remedy') await followRemedy(user, world[site]);
    else await actions[step](user, world[site], 0.99);
    await world.until(() => false, STEP_S);
  }
  for (const unsubscribe of unsubscribes) unsubscribe();
}
process.stdout.write(JSON.stringify(paths));
