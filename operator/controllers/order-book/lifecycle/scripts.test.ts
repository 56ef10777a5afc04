import { expect, test } from 'vitest';
import { play } from '../testing/sites/play.ts';

// The shortest scripts with which the simulation has shown a fault. A step is a site, an action, the amount that selects
// its variant, and the seconds until the next step.

const defaults = {
  replicas: 1,
  storageClass: 'fixed',
  publishes: false,
  operatorDelayMs: 2_000,
  sharesNamespace: true,
};

const scripts = [
  {
    name: 'a standby finds the history of a promoted book that was recreated before its first check',
    setup: { storageClass: 'rounding', hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.76, 20],
      ['standby', 'delete the ownership record', 0, 20],
      ['primary', 'lose the cluster, promote, and rebuild it', 0.78, 2],
      ['standby', 'delete and reapply', 0, 7],
      ['primary', 'switch over', 0.76, 0],
      ['primary', 'rebuild the cluster', 0.52, 20],
    ],
  },
  {
    name: 'a takeover does not mistake a writer that has no backups yet for a stopped one',
    setup: { replicas: 3, hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.32, 2],
      ['primary', 'restore in place', 0.74, 50],
      ['primary', 'lose the cluster, promote, and rebuild it', 0.92, 30],
    ],
  },
  {
    name: 'a promotion from a target that the primary has left repeats no payout',
    setup: { storageClass: 'offline', sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.64, 2],
      ['primary', 'change the backup prefix', 0.29, 30],
      ['primary', 'rebuild the cluster', 0.12, 7],
    ],
  },
  {
    name: 'a forced promotion from a target that has lost the ownership record repeats no payout',
    setup: { storageClass: 'offline', sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.23, 4],
      ['primary', 'change the backup prefix', 0.7, 7],
      ['standby', 'delete the ownership record', 0.47, 12],
      ['standby', 'lose two volumes', 0.21, 4],
      ['primary', 'restore to a new book of the same name', 0.2, 2],
    ],
  },
  {
    name: 'a standby whose spec is edited while its StatefulSet is recreated keeps its own claim',
    setup: { replicas: 3, storageClass: 'rounding', sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.16, 2],
      ['standby', 'mistype the size', 0.11, 2],
      ['standby', 'change the storage class', 0.67, 1],
    ],
  },
  {
    name: 'a restore under the same name waits until a promoted book has written the lost record again',
    setup: { storageClass: 'rounding', hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.63, 0],
      ['standby', 'create a second standby', 0.3, 30],
      ['primary', 'force the promotion of both standbys', 0.37, 50],
      ['standby', 'force the promotion', 0.96, 12],
      ['primary', 'restore to a new book of the same name', 1, 7],
      ['standby', 'delete the ownership record', 0.51, 20],
    ],
  },
  {
    name: 'a lost history and an unrelated one can be decided one after the other',
    setup: { storageClass: 'rounding', hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.39, 20],
      ['primary', 'power off', 0.87, 0],
      ['primary', 'lose a volume', 0.04, 30],
      ['primary', 'hibernate', 0.29, 12],
      ['standby', 'expire old objects', 0.05, 12],
    ],
  },
  {
    name: 'a rebuilt standby without the record is not promoted past later backups of its own name',
    setup: { storageClass: 'offline', sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.43, 12],
      ['primary', 'switch over', 0.67, 50],
      ['primary', 'lose the cluster, promote, and rebuild it', 0.16, 0],
      ['standby', 'delete the ownership record', 0.29, 0],
    ],
  },
  {
    name: 'a primary that has seen its fence does not write a lost record again without it',
    setup: { storageClass: 'offline', sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.86, 30],
      ['standby', 'create a second standby', 0.89, 30],
      ['primary', 'restore in place, and promote meanwhile', 0.58, 0],
      ['primary', 'demote', 0.46, 1],
      ['primary', 'restore to a mistyped sequence number', 0.02, 4],
      ['primary', 'promote the second standby', 0.08, 1],
      ['primary', 'demote, and withdraw it', 0.05, 2],
      ['primary', 'delete the ownership record', 0.53, 0],
    ],
  },
  {
    name: 'a standby without the record is not promoted past a later timeline',
    setup: { sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create a second standby', 0.76, 30],
      ['primary', 'restore in place', 0.75, 30],
      ['standby', 'rebuild the cluster', 0.06, 7],
      ['primary', 'hibernate', 0.18, 7],
      ['standby', 'delete the ownership record', 0.9, 2],
      ['primary', 'promote the second standby', 0.49, 50],
    ],
  },
  {
    name: 'outdated volumes are recognized while the history is lost',
    setup: { storageClass: 'rounding', sharesNamespace: false },
    steps: [
      ['standby', 'create the standby', 0.1, 20],
      ['primary', 'restore the volumes from snapshots', 0.12, 0],
      ['primary', 'cut off the API server', 0.56, 4],
      ['standby', 'delete the ownership record', 0.88, 30],
    ],
  },
  {
    name: 'a standby follows a restored book once its own promotion is no longer requested',
    setup: { storageClass: 'standard', sharesNamespace: false },
    steps: [
      ['standby', 'create the standby', 0.22, 1],
      ['standby', 'stop the operator', 0.87, 12],
      ['primary', 'demote, and withdraw it', 0.13, 50],
      ['primary', 'restore to a new book of the same name', 0.32, 20],
      ['primary', 'enable balances', 0.96, 4],
      ['primary', 'restore in place, and promote meanwhile', 0.97, 12],
    ],
  },
  {
    name: 'a restore under the same name does not start because the record of a promotion is lost',
    setup: { storageClass: 'rounding', sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create a second standby', 0.24, 30],
      ['primary', 'lose the power, and promote both standbys', 0.66, 50],
      ['primary', 'restore to a new book of the same name', 0.56, 4],
      ['primary', 'remove spec.backup', 0.33, 4],
      ['standby', 'delete the ownership record', 0.37, 4],
    ],
  },
  {
    name: 'a standby is not promoted from a fenced primary that keeps writing watermarks',
    setup: { hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.97, 7],
      ['standby', 'create a second standby', 0.2, 30],
      ['primary', 'promote the second standby', 0.59, 30],
      ['standby', 'force the promotion', 0.99, 1],
      ['standby', 'cut off the backup target, and promote', 0.96, 50],
      ['primary', 'demote', 0.11, 20],
      ['standby', 'expire old objects', 0.66, 30],
    ],
  },
  {
    name: 'a survivor on a volume from a snapshot is compared with the backups',
    setup: { replicas: 3, hasBalances: true },
    steps: [
      ['primary', 'restore the volumes from snapshots', 0.87, 2],
      ['primary', 'lose two volumes', 0.98, 0],
    ],
  },
  {
    name: 'a target that has lost its record is not trusted when the book returns without its data',
    setup: { storageClass: 'offline', sharesNamespace: false, hasBalances: true },
    steps: [
      ['primary', 'retire the standby, and change the backup prefix', 0.85, 50],
      ['primary', 'mistype the version', 0.42, 4],
      ['standby', 'delete the ownership record', 0.81, 50],
      ['primary', 'lose two volumes', 0.43, 30],
    ],
  },
  {
    name: 'outdated volumes do not continue a history that was promoted to another name',
    setup: { storageClass: 'offline', sharesNamespace: false },
    steps: [
      ['standby', 'create the standby', 0.68, 20],
      ['primary', 'lose a Lease', 0.2, 7],
      ['primary', 'switch over', 0.81, 12],
      ['primary', 'restore the volumes from snapshots', 0.62, 50],
      ['standby', 'force the promotion', 0.35, 50],
    ],
  },
  {
    name: 'a promotion repeats no ID of an earlier one that has left neither backups nor a record',
    setup: { storageClass: 'standard', hasBalances: true },
    steps: [
      ['standby', 'create the standby', 0.96, 4],
      ['standby', 'restore in place, and promote meanwhile', 0.55, 50],
      ['primary', 'lose the cluster, promote, and rebuild it', 0.6, 20],
      ['primary', 'lose the cluster, promote, and rebuild it', 0.08, 50],
      ['standby', 'delete the ownership record', 0.32, 4],
    ],
  },
  {
    name: 'a promotion from a replica of the bucket is recorded in the bucket, where a second standby finds it',
    setup: { sharesNamespace: false, hasBalances: true },
    steps: [
      ['standby', 'create the standby on a replica bucket', 0.27, 7],
      ['standby', 'create a second standby', 0.18, 30],
      ['primary', 'rebuild the cluster', 0.74, 4],
    ],
  },
  {
    name: 'volumes from before the first check of a promoted book are not admitted when the record is lost',
    setup: { storageClass: 'rounding', sharesNamespace: false },
    steps: [
      ['standby', 'create the standby', 0, 20],
      ['standby', 'create a second standby', 0.36, 30],
      ['primary', 'force the promotion of both standbys', 0.47, 0],
      ['primary', 'restore in place', 0.59, 20],
      ['primary', 'delete the resource and the first volume, and reapply it with one member', 0.87, 50],
      ['primary', 'restore the volumes from snapshots', 0.09, 30],
      ['standby', 'delete the ownership record', 0.58, 50],
    ],
  },
] as const;

test.for(scripts)('$name', async ({ setup, steps }) => {
  const { record } = await play({
    setup: { ...defaults, ...setup },
    steps: steps.map(([at, action, amount, waitS]) => ({ at, action, amount, waitS })),
  });
  expect(record.failure, record.trace.join('\n')).toBeUndefined();
});
