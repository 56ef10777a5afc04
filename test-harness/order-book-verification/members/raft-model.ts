/** A log entry. `data` is absent in the Raft library's internal entries, which are not sent to the order book. */
export interface Entry {
  readonly term: number;
  readonly data?: Buffer;
}

/** The state after entry `index`, as serialized by the order book. */
export interface Snapshot {
  readonly index: number;
  readonly term: number;
  readonly content: Buffer;
}

/** The Raft state of one member, both persistent and in memory. */
export class LogMember {
  /** The member ID, which is tied to its volume. */
  id: string;
  isUp = true;
  votes = true;
  isLeader = false;
  /** ID of the leader known to this member. */
  leader = '';
  term = 0;
  entries: Entry[] = [];
  /** Index of the first entry that has not been compacted. */
  first = 1;
  snapshot: Snapshot | undefined;
  /** The commit index known to this member. */
  committed = 0;
  /** On a leader, the highest index replicated to each other member (Raft's matchIndex). */
  readonly copied = new Map<LogMember, number>();

  constructor(id: string) {
    this.id = id;
  }

  get last(): number {
    return this.first + this.entries.length - 1;
  }

  /** Returns the term of entry `index`: 0 for index 0, and −1 if the member does not have the entry. */
  termAt(index: number): number {
    if (index === 0) return 0;
    return this.entries[index - this.first]?.term ?? (index === this.snapshot?.index ? this.snapshot.term : -1);
  }

  entry(index: number): Entry | undefined {
    return this.entries[index - this.first];
  }
}

/**
 * Models only Raft's guarantees: which member may lead, what is committed, and which entries may be lost. Messages are
 * steps that a simulation runs in any order, or never. The rules are in figure 2 of https://raft.github.io/raft.pdf.
 */
export class RaftModel {
  readonly members: readonly LogMember[];
  /** Pairs of members that are partitioned from each other. */
  private readonly cuts = new Set<string>();
  private readonly onChange: (member: LogMember) => void;

  constructor(ids: readonly string[], onChange: (member: LogMember) => void) {
    this.members = ids.map((id) => new LogMember(id));
    this.onChange = onChange;
  }

  cut(a: LogMember, b: LogMember): void {
    this.cuts.add(this.pairOf(a, b));
  }

  heal(): void {
    this.cuts.clear();
  }

  canReach(a: LogMember, b: LogMember): boolean {
    return a.isUp && b.isUp && !this.cuts.has(this.pairOf(a, b));
  }

  /** Runs an election. `candidate` wins if it reaches a majority of voters whose logs are not newer than its own. */
  elect(candidate: LogMember): boolean {
    const { last } = candidate;
    const reachable = this.members.filter((member) => this.canReach(candidate, member));
    const voters = reachable.filter((member) => {
      const [own, other] = [candidate.termAt(last), member.termAt(member.last)];
      return member.votes && (own > other || (own === other && last >= member.last));
    });
    if (!candidate.votes || !this.isMajority(voters.length)) return false;
    const term = Math.max(...reachable.map((member) => member.term)) + 1;
    for (const member of voters) this.follow(member, term, candidate.id);
    candidate.isLeader = true;
    candidate.copied.clear();
    this.append(candidate, undefined);
    return true;
  }

  /** Appends an entry to the log of a leader, which may be a stale one. */
  append(leader: LogMember, data: Buffer | undefined): void {
    leader.entries.push({ term: leader.term, ...(data !== undefined && { data }) });
    this.commit(leader);
    this.onChange(leader);
  }

  /** The leader sends up to `count` entries, or its snapshot if it has compacted them. */
  replicate(leader: LogMember, follower: LogMember, count: number): void {
    if (!leader.isLeader || leader === follower || !this.canReach(leader, follower)) return;
    if (follower.term > leader.term) {
      this.follow(leader, follower.term, '');
      return;
    }
    this.follow(follower, leader.term, leader.id);
    let at = Math.min(leader.last, follower.last);
    while (at >= leader.first && leader.termAt(at) !== follower.termAt(at)) at--;
    if (at < leader.first - 1 || leader.termAt(at) !== follower.termAt(at)) {
      at = this.install(leader.snapshot, follower);
    }
    const entries = leader.entries.slice(at + 1 - leader.first, at + 1 - leader.first + count);
    if (entries.length > 0) follower.entries = [...follower.entries.slice(0, at + 1 - follower.first), ...entries];
    at += entries.length;
    leader.copied.set(follower, at);
    // A follower that has caught up with a fully committed log becomes a voter again.
    if (at === leader.last && leader.committed === at) follower.votes = true;
    this.commit(leader);
    follower.committed = Math.max(follower.committed, Math.min(leader.committed, at));
    this.onChange(leader);
    this.onChange(follower);
  }

  /** Stores a snapshot and compacts the log, keeping the last `trailing` entries that the snapshot covers. */
  compact(member: LogMember, snapshot: Snapshot, trailing: number): void {
    if (snapshot.index <= (member.snapshot?.index ?? 0)) return;
    member.snapshot = snapshot;
    const gone = Math.max(0, snapshot.index - trailing - member.first + 1);
    member.entries = member.entries.slice(gone);
    member.first += gone;
  }

  /** Simulates a process exit. Persistent state is kept. */
  stop(member: LogMember): void {
    member.isUp = member.isLeader = false;
    member.leader = '';
    this.onChange(member);
  }

  start(member: LogMember): void {
    member.isUp = true;
    member.committed = member.snapshot?.index ?? 0;
    this.onChange(member);
  }

  /** Simulates the loss of the volume. The member returns with a new ID, as a nonvoter until it has caught up. */
  wipe(member: LogMember, id: string): void {
    Object.assign(member, { id, votes: false, term: 0, entries: [], first: 1, snapshot: undefined, committed: 0 });
  }

  private install(snapshot: Snapshot | undefined, follower: LogMember): number {
    if (snapshot === undefined) throw new Error('the log does not start at entry 1, but there is no snapshot');
    follower.snapshot = snapshot;
    follower.entries = [];
    follower.first = snapshot.index + 1;
    follower.committed = Math.max(follower.committed, snapshot.index);
    return snapshot.index;
  }

  /** Commits the latest entry of the current term that a majority has, and with it all earlier entries. */
  private commit(leader: LogMember): void {
    for (let index = leader.last; index > leader.committed && leader.termAt(index) === leader.term; index--) {
      const holders = this.members.filter((member) => {
        return member.votes && (member === leader || (leader.copied.get(member) ?? 0) >= index);
      });
      if (!this.isMajority(holders.length)) continue;
      leader.committed = index;
      return;
    }
  }

  private follow(member: LogMember, term: number, leader: string): void {
    const hasChanged = member.term !== term || member.leader !== leader || (member.isLeader && member.id !== leader);
    member.term = term;
    member.leader = leader;
    if (member.id !== leader) member.isLeader = false;
    if (hasChanged) this.onChange(member);
  }

  private isMajority(count: number): boolean {
    return count * 2 > this.members.length;
  }

  private pairOf(a: LogMember, b: LogMember): string {
    return [this.members.indexOf(a), this.members.indexOf(b)].toSorted().join();
  }
}
