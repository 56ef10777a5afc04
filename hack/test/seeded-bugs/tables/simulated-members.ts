import type { SeededBug } from '../seeded-bug.ts';

const replicated = 'workloads/order-book/log/replicated';
const caughtBy = {
  file: 'workloads/order-book-verification/members/simulation.test.ts',
  test: 'responses match the final state under any log, network and process faults',
};

/** Bugs that an order book member can have even when the underlying Raft log is correct. */
export const simulatedMembersBugs: readonly SeededBug[] = [
  {
    name: 'a client is acknowledged before its batch is committed',
    guarantee: 'high availability',
    file: `${replicated}/replicated-log.ts`,
    edits: [
      [
        'this.proposals.add({ number, frame, bytes: proposal(number, ...parts), committed, rejected });',
        'this.proposals.add({ number, frame, bytes: proposal(number, ...parts), committed: () => undefined, rejected });\n    committed();',
      ],
    ],
    caughtBy,
  },
];
