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
    name: 'a follower sends an abandoned request to the old leader',
    guarantee: 'high availability',
    file: `${members}/forwarding/http-request.ts`,
    edits: [["'not taken'); outgoing.destroy();", "'not taken');"]],
    caughtBy: {
      file: `${members}/forwarding/forwarding.test.ts`,
      test: 'an order that waited for a connection goes to the next leader, and never to the old one',
    },
  },
  {
    name: 'a binary client of a follower keeps waiting for a former leader',
    guarantee: 'high availability',
    file: `${members}/forwarding/tunnel.ts`,
    edits: [['return closeOnLeaderChange(route, id, socket);', 'return socket;']],
    caughtBy: {
      file: `${members}/forwarding/forwarding.test.ts`,
      test: 'a binary tunnel to an unresponsive leader closes after a failover, once the received results are delivered',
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
    name: 'the second member becomes a voter while the third is still catching up',
    guarantee: 'high availability',
    file: `${members}/membership.ts`,
    edits: [['(others.length > 0 || !shouldDelayPromotion(self, known, rest))', 'voters.size > 0']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the leader > delays the promotion of one new member until the second has copied the log',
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
    name: 'all members write a snapshot at the same time',
    guarantee: 'high availability',
    file: `${replicated}/snapshot-pace.ts`,
    edits: [[' + this.offset)', ')']],
    caughtBy: {
      file: `${replicated}/snapshot-pace.test.ts`,
      test: 'members stagger their snapshots, even when one started from the snapshot of another',
    },
  },
  {
    name: 'a member whose Raft sidecar has exited makes its clients wait for the restart',
    guarantee: 'high availability',
    file: `${replicated}/replicated-log.ts`,
    edits: [['othersIn(message.status)', '[]']],
    caughtBy: {
      file: `${members}/members.integration.test.ts`,
      test: 'members discover each other, each accepts orders even during a leader change, and the group scales down to one',
    },
  },
  {
    name: 'a second replicated log is bootstrapped although a member already has one',
    guarantee: 'high availability',
    file: `${members}/membership.ts`,
    edits: [['present.length === wanted && members.every(({ hasLog }) => !hasLog)', 'present.length === wanted']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the replicated log is bootstrapped only once > not if another member has a log',
    },
  },
  {
    name: 'a member becomes a voter before it has caught up',
    guarantee: 'high availability',
    file: `${members}/membership.ts`,
    edits: [['known.get(id) === true || (known.get(id) === false && follows)', 'known.has(id)']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the leader > does not promote a member that has not copied the log',
    },
  },
  {
    name: 'a member that the quorum needs is removed',
    guarantee: 'high availability',
    file: `${members}/membership.ts`,
    edits: [['left.filter(([other]) => present.has(other)).length * 2 > left.length', 'left.length > 0']],
    caughtBy: { file: `${members}/membership.test.ts`, test: 'the leader > removes no member that the quorum needs' },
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
    name: 'a member continues after a batch that it could not apply',
    guarantee: 'high availability',
    file: `${replicated}/replicated-log.ts`,
    edits: [["      this.fail('A committed batch could not be applied', cause);\n      throw cause;\n", '']],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'a member stops and reports the failure when a batch is only partly applied',
    },
  },
  {
    name: 'a snapshot replaces state that clients are already reading',
    guarantee: 'high availability',
    file: `${replicated}/replicated-log.ts`,
    edits: [
      ['if (!this.options.replica.isOpen) return false;', 'if (this.options.replica !== undefined) return false;'],
    ],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'a state that is serving clients is not replaced by a snapshot',
    },
  },
  {
    name: 'the log position is not updated after a snapshot is restored',
    guarantee: 'high availability',
    file: `${replicated}/replicated-log.ts`,
    edits: [['await replica.restore(content);\n      this.position = position;', 'await replica.restore(content);']],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'every pending batch is settled when a snapshot replaces log entries',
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
    name: 'the two members that agree are reported as diverged',
    guarantee: 'high availability',
    file: `${members}/membership.ts`,
    edits: [['.filter(([one]) => one !== value)', '']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'a diverged member > is not a member of the majority',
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
    name: 'new members start before the journal is imported into the replicated log',
    guarantee: 'high availability',
    file: `${controller}/members/replication.ts`,
    edits: [['const members = running === 1 ? 1 : replicas;', 'const members = replicas;']],
    caughtBy: {
      file: `${controller}/members/replication.test.ts`,
      test: 'the desired number of members and pods > a single member imports its journal first',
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
  {
    name: 'a rolling update replaces the leader first',
    guarantee: 'high availability',
    file: `${controller}/members/rolling-update.ts`,
    edits: [['metadata.name !== leader', 'metadata.name === leader']],
    caughtBy: { file: `${controller}/members/rolling-update.test.ts`, test: 'replaces the followers first' },
  },
  {
    name: 'the volume of a member is deleted while another member is unavailable',
    guarantee: 'high availability',
    file: `${controller}/members/rolling-update.ts`,
    edits: [['pods.length > 1 && unavailable.every((pod) => pod === toReclone)', 'pods.length > 1']],
    caughtBy: {
      file: `${controller}/members/rolling-update.test.ts`,
      test: 'replaces no member to be recloned while another is unavailable',
    },
  },
  {
    name: 'foreign pods are treated as members',
    guarantee: 'high availability',
    file: `${controller}/lifecycle/changes.ts`,
    edits: [['uid !== undefined && controllerOf(pod)?.uid === uid', 'pod !== undefined']],
    caughtBy: {
      file: `${controller}/members/replication.test.ts`,
      test: 'only pods that the StatefulSet controls are labeled and replaced, regardless of their names',
    },
  },
  {
    name: 'voters are not moved out of a failed region',
    guarantee: 'high availability',
    file: `${members}/membership.ts`,
    edits: [['isLost ? 1 : 0,', '0,']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'with nine members in three regions > voters move out of a lost region, and return when it recovers',
    },
  },
];
