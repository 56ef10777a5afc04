import { pick, seededRandom } from '@sluice/runtime/testing';
import { type ActionName, actions } from './actions.ts';
import { storageClasses } from './storage-classes.ts';
import type { Setup } from './user.ts';

interface Step {
  readonly action: ActionName;
  /** `primary` is the site that acknowledged the latest order, and `standby` is the other one. */
  readonly at: 'primary' | 'standby';
  readonly amount?: number;
  /** The seconds until the next step. */
  readonly waitS: number;
}

/** A whole run as data, so that a failing one can be shortened and kept as a test. */
export interface Script {
  readonly setup: Setup;
  readonly steps: readonly Step[];
}

const MAX_STEPS = 6;
const WAITS_S = [0, 1, 2, 4, 7, 12, 20, 30, 50];
const ofPrimary: readonly ActionName[] = [
  'restore in place',
  'demote',
  'switch over',
  'hibernate',
  'power off',
  'restore in place, and promote meanwhile',
  'demote, and withdraw it',
  'change the backup prefix',
  'remove spec.backup',
  'cut off the backup target, and promote',
  'restore the volumes from snapshots',
  'restore to a new book of the same name',
  'rebuild the cluster',
  'rebuild the cluster, and choose a history',
  'lose the cluster, promote, and rebuild it',
];
const ofStandby: readonly ActionName[] = [
  'promote',
  'force the promotion',
  'force the promotion',
  'delete and reapply',
  'promote',
  'delete the ownership record',
  'expire old objects',
];
const ofSecondStandby: readonly ActionName[] = [
  'promote the second standby',
  'lose the power, and promote both standbys',
  'force the promotion of both standbys',
];
const names = (Object.keys(actions) as ActionName[]).filter((name) => !/second standby|both standbys/.test(name));

/** Half of the steps move the order book between sites or timelines, and the others disturb those moves. */
export function scriptOf(seed: number): Script {
  const random = seededRandom(seed);
  const setup = {
    replicas: random() < 0.3 ? 3 : 1,
    storageClass: pick(random, Object.keys(storageClasses)),
    publishes: random() < 0.3,
    usesKafka: seed % 2 === 0,
    operatorDelayMs: random() < 0.1 ? 0 : 2_000,
    sharesNamespace: random() < 0.75,
    hasBalances: random() < 0.6,
  };
  const step = (action: ActionName, at: Step['at']): Step => ({
    action,
    at,
    amount: Math.round(100 * random()) / 100,
    waitS: pick(random, WAITS_S),
  });
  const drawStep = (): Step => {
    const kind = random();
    if (kind < 0.25) return step(pick(random, ofPrimary), 'primary');
    if (kind < 0.45) return step(pick(random, ofStandby), 'standby');
    return step(pick(random, names), random() < 0.65 ? 'primary' : 'standby');
  };
  const first = step(random() < 0.08 ? 'create the standby on a replica bucket' : 'create the standby', 'standby');
  const steps = [first, ...Array.from({ length: 2 + Math.floor(random() * (MAX_STEPS - 1)) }, drawStep)];
  if (random() < 0.2) {
    steps.splice(1 + Math.floor(random() * steps.length), 0, step(pick(random, ofSecondStandby), 'primary'));
    steps.splice(1, 0, { ...step('create a second standby', 'standby'), waitS: 30 });
  }
  // Only the backups can show that volumes from snapshots are outdated.
  const needsBackups = steps.some(({ action }) => action === 'restore the volumes from snapshots');
  return { setup, steps: steps.filter(({ action }) => !needsBackups || !/expire|prefix|remove spec/.test(action)) };
}

/** Removes steps and simplifies the setup for as long as the script still fails. */
export async function shrink(script: Script, fails: (script: Script) => Promise<boolean>): Promise<Script> {
  const { setup, steps } = script;
  const simpler: Script[] = [
    ...steps.map((_, index) => ({ setup, steps: steps.toSpliced(index, 1) })),
    ...(setup.replicas > 1 ? [{ setup: { ...setup, replicas: 1 }, steps }] : []),
    ...(setup.publishes ? [{ setup: { ...setup, publishes: false }, steps }] : []),
  ];
  for (const candidate of simpler) {
    if (await fails(candidate)) return shrink(candidate, fails);
  }
  return script;
}

export function describeScript({ setup, steps }: Script): string {
  const lines = steps.map(({ action, at, amount = 0, waitS }) => `${at}: ${action} (${amount}), wait ${waitS} s`);
  return `${JSON.stringify(setup)}\n${lines.map((line) => `  ${line}`).join('\n')}`;
}
