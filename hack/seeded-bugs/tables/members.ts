import type { SeededBug } from '../seeded-bug.ts';

const members = 'workloads/order-book/members';
const replicated = 'workloads/order-book/log/replicated';
const service = 'workloads/order-book/service';
const controller = 'operator/controllers/order-book';

export const membersBugs: readonly SeededBug[] = [
  {
    name: 'a follower sends an order without an id to the leader twice',
    guarantee: 'members',
    file: `${members}/forwarding.ts`,
    edits: [['(isLate || !mayRepeat())', 'isLate']],
    caughtBy: {
      file: `${members}/members.integration.test.ts`,
      test: 'a member that misses the answer of the leader sends again only what cannot be done twice',
    },
  },
  {
    name: 'a follower keeps a body of any length',
    guarantee: 'members',
    file: `${members}/forwarding.ts`,
    edits: [['bytes += chunk.length;', '']],
    caughtBy: {
      file: `${members}/forwarding.test.ts`,
      test: 'a body that does not say its length is rejected at the limit, and not at its end',
    },
  },
  {
    name: 'a follower waits for a silent leader while another one leads',
    guarantee: 'members',
    file: `${members}/forwarding.ts`,
    edits: [['if (!isSent() || mayRepeat())', 'if (!isSent())']],
    caughtBy: {
      file: `${members}/forwarding.test.ts`,
      test: 'what may be sent again goes to the next leader as soon as there is one, and the rest waits for its answer',
    },
  },
  {
    name: 'a follower sends an order that it gave up to the old leader all the same',
    guarantee: 'members',
    file: `${members}/forwarding.ts`,
    edits: [["'not taken'); outgoing.destroy();", "'not taken');"]],
    caughtBy: {
      file: `${members}/forwarding.test.ts`,
      test: 'an order that waited for a connection goes to the next leader, and never to the old one',
    },
  },
  {
    name: 'a binary client of a follower waits for a leader that is gone',
    guarantee: 'members',
    file: `${members}/forwarding.ts`,
    edits: [['return endingWithLeader(route, id, socket);', 'return socket;']],
    caughtBy: {
      file: `${members}/forwarding.test.ts`,
      test: 'the way of a binary client to a silent leader ends when another one leads, behind the results that came',
    },
  },
  {
    name: 'a follower learns the key of a new member when it happens to look',
    guarantee: 'members',
    file: `${members}/agent.ts`,
    edits: [['!(await this.hasOthers(store.log))', 'true']],
    caughtBy: {
      file: `${members}/agent.test.ts`,
      test: 'a follower reads the keys every ten seconds, and as soon as the log has another member',
    },
  },
  {
    name: 'a member that lost its volume begins the log again',
    guarantee: 'members',
    file: `${members}/membership.ts`,
    edits: [['(first !== undefined && first !== self)', 'false']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the log of a book is begun once > not by a member that lost its volume',
    },
  },
  {
    name: 'orders wait for two members while the third copies the book from them',
    guarantee: 'members',
    file: `${members}/membership.ts`,
    edits: [['(others.length > 0 || !isAnotherComing(self, known, rest))', 'voters.size > 0']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the leader > has the first of two that copy the log wait for the second',
    },
  },
  {
    name: 'a start replays as many entries as there are, when each holds one order',
    guarantee: 'members',
    file: `${replicated}/snapshot-pace.ts`,
    edits: [[' + entry / SNAPSHOT_ENTRIES', '']],
    caughtBy: {
      file: `${replicated}/snapshot-pace.test.ts`,
      test: 'and after so many entries, however few commands they hold',
    },
  },
  {
    name: 'all members write a snapshot at the same time',
    guarantee: 'members',
    file: `${replicated}/snapshot-pace.ts`,
    edits: [[' + this.turn)', ')']],
    caughtBy: {
      file: `${replicated}/snapshot-pace.test.ts`,
      test: 'members take turns, also when one of them began with the snapshot of another',
    },
  },
  {
    name: 'a member whose log has died has its clients wait for that',
    guarantee: 'members',
    file: `${replicated}/replicated-log.ts`,
    edits: [['othersIn(message.status)', '[]']],
    caughtBy: {
      file: `${members}/members.integration.test.ts`,
      test: 'members find each other, any of them takes any order also while the leader changes, and all but one can go',
    },
  },
  {
    name: 'a new log beside that of others',
    guarantee: 'members',
    file: `${members}/membership.ts`,
    edits: [['present.length === wanted && members.every(({ hasLog }) => !hasLog)', 'present.length === wanted']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the log of a book is begun once > not where another has a log',
    },
  },
  {
    name: 'a vote for who has not copied the log',
    guarantee: 'members',
    file: `${members}/membership.ts`,
    edits: [['known.get(id) === true || (known.get(id) === false && follows)', 'known.has(id)']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'the leader > lets nobody vote who has not copied the log',
    },
  },
  {
    name: 'a member removed whom the majority needs',
    guarantee: 'members',
    file: `${members}/membership.ts`,
    edits: [['left.filter(([other]) => present.has(other)).length * 2 > left.length', 'left.length > 0']],
    caughtBy: { file: `${members}/membership.test.ts`, test: 'the leader > removes nobody whom the others need' },
  },
  {
    name: 'a member leads as soon as it is elected',
    guarantee: 'members',
    file: `${replicated}/replicated-log.ts`,
    edits: [["if (message.role !== 'Leader') this.setLeads(false);", "this.setLeads(message.role === 'Leader');"]],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'a member leads when it has everything that was committed before, not when it is elected',
    },
  },
  {
    name: 'a member goes on behind a batch that it could not apply',
    guarantee: 'members',
    file: `${replicated}/replicated-log.ts`,
    edits: [
      [
        "      this.fail('A batch that all members agreed on could not be applied here', cause);\n      throw cause;\n",
        '',
      ],
    ],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'with half a batch a member goes no further, and says so',
    },
  },
  {
    name: 'a snapshot takes the place of what clients see',
    guarantee: 'members',
    file: `${replicated}/replicated-log.ts`,
    edits: [
      ['if (!this.options.replica.isOpen) return false;', 'if (this.options.replica !== undefined) return false;'],
    ],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'a state that clients see is not replaced by that of a snapshot',
    },
  },
  {
    name: 'a snapshot is said to stand at the beginning',
    guarantee: 'members',
    file: `${replicated}/replicated-log.ts`,
    edits: [['await replica.restore(content);\n      this.position = position;', 'await replica.restore(content);']],
    caughtBy: {
      file: `${replicated}/answers.test.ts`,
      test: 'a snapshot that takes the place of entries leaves no batch without an answer',
    },
  },
  {
    name: 'a follower answers about orders from what it has',
    guarantee: 'members',
    file: 'workloads/order-book/api/fresh-reads.ts',
    edits: [['await barrier();', 'void barrier;']],
    caughtBy: {
      file: `${service}/replicated-book.integration.test.ts`,
      test: 'the leader takes an order, and every member has it',
    },
  },
  {
    name: 'two that agree are taken for the ones that are wrong',
    guarantee: 'members',
    file: `${members}/membership.ts`,
    edits: [['.filter(([one]) => one !== value)', '']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'a member that came to another state > is none of those who agree',
    },
  },
  {
    name: 'pods taken away that the log still counts',
    guarantee: 'members',
    file: `${controller}/replication.ts`,
    edits: [['Math.max(members, ...ordinals.map((ordinal) => ordinal + 1))', 'members']],
    caughtBy: {
      file: `${controller}/replication.test.ts`,
      test: 'how many members there shall be, and how many pods > whom the log counts keeps its pod',
    },
  },
  {
    name: 'others started before the journal is in the log',
    guarantee: 'members',
    file: `${controller}/replication.ts`,
    edits: [
      ['const members = isAlone ? 1 : spec.replicas;', 'const members = isAlone ? spec.replicas : spec.replicas;'],
    ],
    caughtBy: {
      file: `${controller}/replication.test.ts`,
      test: 'how many members there shall be, and how many pods > one that is alone comes first',
    },
  },
  {
    name: 'two members replaced at a time',
    guarantee: 'members',
    file: `${controller}/replace.ts`,
    edits: [['if (away.length > 0) return [];', '']],
    caughtBy: { file: `${controller}/replace.test.ts`, test: 'replaces nobody while one starts' },
  },
  {
    name: 'the leader replaced first',
    guarantee: 'members',
    file: `${controller}/replace.ts`,
    edits: [['metadata.name !== leader', 'metadata.name === leader']],
    caughtBy: { file: `${controller}/replace.test.ts`, test: 'replaces the followers first' },
  },
  {
    name: 'a volume taken from a member that others need',
    guarantee: 'members',
    file: `${controller}/replace.ts`,
    edits: [['pods.length > 1 && away.every((pod) => pod === anew)', 'pods.length > 1']],
    caughtBy: { file: `${controller}/replace.test.ts`, test: 'replaces not while another one is away' },
  },
  {
    name: 'pods of others taken for members',
    guarantee: 'members',
    file: `${controller}/plan.ts`,
    edits: [['statefulSet !== undefined && controllerOf(pod)?.uid === statefulSet.metadata.uid', 'pod !== undefined']],
    caughtBy: {
      file: `${controller}/replication.test.ts`,
      test: 'only pods that its StatefulSet made are marked and replaced, whatever others call theirs',
    },
  },
  {
    name: 'votes that stay in a region that is lost',
    guarantee: 'members',
    file: `${members}/membership.ts`,
    edits: [['isLost ? 1 : 0,', '0,']],
    caughtBy: {
      file: `${members}/membership.test.ts`,
      test: 'of nine members in three regions > votes leave a region that is lost, and come back with it',
    },
  },
];
