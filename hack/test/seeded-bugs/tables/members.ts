import type { SeededBug } from '../seeded-bug.ts';

const members = 'workloads/order-book/members';
const replicated = 'workloads/order-book/log/replicated';
const service = 'workloads/order-book/service';
const controller = 'operator/controllers/order-book';

export const membersBugs: readonly SeededBug[] = [
  {
    name: 'a follower forwards an order without a client order ID to the leader twice',
    guarantee: 'high availability',
    file: `${members}/forwarding/retries.ts`,
    edits: [['(isLate || !mayRepeat())', 'isLate']],
    caughtBy: {
      file: `${members}/members.integration.test.ts`,
      test: 'a member that loses the response from the leader retries only idempotent requests',
    },
  },
  {
    name: 'the leader trusts an API key that a lagging follower has verified',
    guarantee: 'high availability',
    file: `${members}/forwarding/command-handlers.ts`,
    edits: [['return apiKeys.get(id);', 'return undefined;']],
    caughtBy: {
      file: `${service}/forwarded-commands.integration.test.ts`,
      test: 'the leader refuses a revoked key that a lagging follower has verified',
    },
  },
  {
    name: 'a follower keeps waiting for an unresponsive leader after a new one is elected',
    guarantee: 'high availability',
    file: `${members}/forwarding/retries.ts`,
    edits: [['=> !isSent() || mayRepeat();', '=> !isSent();']],
    caughtBy: {
      file: `${members}/forwarding/forwarding.test.ts`,
      test: 'retryable requests go to a new leader immediately, and other requests wait for their response',
    },
  },
  {
    name: 'a follower does not reload the member keys when a member joins',
    guarantee: 'high availability',
    file: `${members}/agent.ts`,
    edits: [['!(await this.hasMembershipChanged(store.log))', 'true']],
    caughtBy: {
      file: `${members}/agent.test.ts`,
      test: 'a follower reads the keys every ten seconds, and immediately when the membership changes',
    },
  },
  {
    name: 'a member that lost its volume bootstraps the replicated log again',
    guarantee: 'high availability',
    file: `${members}/membership.ts`,
    edits: [['(first !== undefined && first !== self)', 'false']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the replicated log is bootstrapped only once > not by a member that lost its volume',
    },
  },
  {
    name: 'the number of log entries does not trigger a snapshot',
    guarantee: 'high availability',
    file: `${replicated}/snapshot-pace.ts`,
    edits: [[' + entry / SNAPSHOT_ENTRIES', '']],
    caughtBy: {
      file: `${replicated}/snapshot-pace.test.ts`,
      test: 'a snapshot is due after a fixed number of entries, however few commands they hold',
    },
  },
  {
    name: 'a new leader serves before it has applied all committed entries',
    guarantee: 'high availability',
    file: `${replicated}/replicated-log.ts`,
    edits: [["if (message.role !== 'Leader') this.setLeads(false);", "this.setLeads(message.role === 'Leader');"]],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'an elected member leads only after it has applied all earlier commits',
    },
  },
  {
    name: 'a follower serves stale order reads',
    guarantee: 'high availability',
    file: 'workloads/order-book/api/fresh-reads.ts',
    edits: [['await barrier();', 'void barrier;']],
    caughtBy: {
      file: `${service}/replicated-book.integration.test.ts`,
      test: 'an order that the leader accepts is replicated to every member',
    },
  },
  {
    name: "a forwarded response has the follower's sequence number",
    guarantee: 'high availability',
    file: 'workloads/order-book/api/fresh-reads.ts',
    edits: [['if (!reply.hasHeader(SEQUENCE_HEADER)) reply', 'reply']],
    caughtBy: {
      file: 'workloads/order-book/members/session-reads.integration.test.ts',
      test: 'a client reads its own write from the lagging follower that forwarded it',
    },
  },
  {
    name: 'the pods of current Raft members are removed',
    guarantee: 'high availability',
    file: `${controller}/members/replication.ts`,
    edits: [['Math.max(replicas, reported)', 'replicas']],
    caughtBy: {
      file: `${controller}/members/replication.test.ts`,
      test: 'the desired number of members and pods > a member of the Raft group keeps its pod',
    },
  },
  {
    name: 'a rolling update replaces two members at a time',
    guarantee: 'high availability',
    file: `${controller}/members/rolling-update.ts`,
    edits: [
      ['if (unavailable.length > 0)', 'if (false)'],
      ['pods.every(isServing)', 'true'],
    ],
    caughtBy: { file: `${controller}/members/rolling-update.test.ts`, test: 'replaces nothing while a member starts' },
  },
];
