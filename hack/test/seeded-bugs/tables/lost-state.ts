import type { SeededBug } from '../seeded-bug.ts';

const controller = 'operator/controllers/order-book';
const guard = 'workloads/order-book/service/data-guard';

export const lostStateBugs: readonly SeededBug[] = [
  {
    name: 'a follower waits for commands that were acknowledged after it started',
    guarantee: 'backups',
    file: `${guard}.ts`,
    edits: [['Math.min(required, this.required ?? required)', 'required']],
    caughtBy: {
      file: `${guard}.test.ts`,
      test: 'a follower catches up without an alarm, however far the leader advances',
    },
  },
  {
    name: 'one annotation accepts every later data loss',
    guarantee: 'backups',
    file: `${controller}/members/data-loss.ts`,
    edits: [['acceptDataLoss === incident && !isBeingReplaced', 'acceptDataLoss !== undefined && !isBeingReplaced']],
    caughtBy: {
      file: `${controller}/members/data-loss.test.ts`,
      test: 'one member > accepting a loss starts a timeline with separate backups, and does not apply to a later loss',
    },
  },
];
