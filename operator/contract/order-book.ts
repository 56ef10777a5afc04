/** The environment variable that enables the order book's web page. */
export const WEB_PAGE_VARIABLE = 'SLUICE_WEB_PAGE';

/** The environment variables that an order book reads in addition to the common `variables`. */
export const bookVariables = {
  /** Path of the configuration file, which has fields of an OrderBook's spec. */
  symbols: 'SLUICE_SYMBOLS',
  /** Name of the Lease on which the leader reports its state. See `reportKeys`. */
  lease: 'SLUICE_LEASE',
  binaryPort: 'SLUICE_BINARY_PORT',
  maxOpenOrders: 'SLUICE_MAX_OPEN_ORDERS',
  maxPending: 'SLUICE_MAX_PENDING',
  snapshotEvery: 'SLUICE_SNAPSHOT_EVERY',
  /** Path of the Raft sidecar's Unix socket. If unset, the order book is a single member with a local journal. */
  logSocket: 'SLUICE_LOG_SOCKET',
  /** Directory for the key that authenticates this member to the others. See `keyFiles`. */
  keys: 'SLUICE_KEYS',
  /** DNS suffix of the members' addresses: `<pod>.<domain>`. */
  membersDomain: 'SLUICE_MEMBERS_DOMAIN',
  /** Region of the node. Unset or empty if the cluster does not provide it. */
  region: 'SLUICE_REGION',
  publish: 'SLUICE_PUBLISH',
  publishSubject: 'SLUICE_PUBLISH_SUBJECT',
  /** Paths of the broker credentials and CA files, which may appear after the order book has started. */
  publishCredentials: 'SLUICE_PUBLISH_CREDENTIALS',
  publishCa: 'SLUICE_PUBLISH_CA',
  publishAllowPlaintext: 'SLUICE_PUBLISH_ALLOW_PLAINTEXT',
  publishReplicas: 'SLUICE_PUBLISH_REPLICAS',
  /** `publishKeep`, `outboxLimit` and `outboxKeep` name environment variables whose values are sizes in MiB. */
  publishKeep: 'SLUICE_PUBLISH_KEEP',
  outboxLimit: 'SLUICE_OUTBOX_LIMIT',
  outboxKeep: 'SLUICE_OUTBOX_KEEP',
} as const;

export const BINARY_PORT = 8090;

/**
 * The maximum number of voters. More voters make each order wait for more disks. The other members replicate the log
 * and serve reads.
 */
export const MAX_VOTERS = 5;

/** Annotations with which a user, or `kubectl sluice book`, requests an operation. */
export const bookRequestKeys = {
  /** On the OrderBook: `true` keeps the order book hibernated, whether or not it is idle. */
  hibernate: 'sluice.dev/hibernate',
  /** On the OrderBook: an RFC 3339 time at which the order book counts as active, which wakes an idle one. */
  wake: 'sluice.dev/wake',
  /** On a member's pod: the member gets an empty volume and copies the state of the other members. */
  reclone: 'sluice.dev/reclone',
  /**
   * On the leader Lease: the pod that should become the leader. Once that member is a caught-up voter, the leader
   * clears the value and makes one attempt to transfer leadership.
   */
  switchover: 'sluice.dev/switchover',
} as const;

/** The port on which the Raft sidecars connect to each other. Members forward requests to `PEER_PORT`. */
export const LOG_PORT = 7400;
/**
 * The files that the order book writes to the `keys` directory for its Raft sidecar: a PEM certificate and key, and the
 * pins (key fingerprints) of all members, one per line.
 */
export const keyFiles = { certificate: 'tls.crt', key: 'tls.key', pins: 'pins' } as const;

/**
 * Annotations on the leader Lease, with which the leader reports its state. The Lease holder is the pod that accepts
 * orders.
 */
export const reportKeys = {
  /** The sequence number of the last applied command. */
  sequence: 'sluice.dev/sequence',
  /** A number that increases with each new leadership. */
  epoch: 'sluice.dev/epoch',
  /** The version of the order book program. */
  version: 'sluice.dev/version',
  /** Time of the last command, or of the start of this leadership if that is later, in RFC 3339 format. */
  activeAt: 'sluice.dev/active-at',
  /** `ok` or one of `publishErrors`. Absent if publishing is not configured. */
  publishState: 'sluice.dev/publish-state',
  /** The number of trades that the broker has not acknowledged. */
  tradesWaiting: 'sluice.dev/trades-waiting',
  /** The last command whose account events the broker has acknowledged. Absent unless they are published. */
  eventsAcknowledged: 'sluice.dev/events-acknowledged',
  /** The error message, if publishing fails. */
  publishSentence: 'sluice.dev/publish-sentence',
  /** `true` while the leader rejects orders because its volume is full, and absent otherwise. */
  volumeFull: 'sluice.dev/volume-full',
  /** The size in bytes of the filesystem on the leader's volume. */
  volumeBytes: 'sluice.dev/volume-bytes',
} as const;

/** Lease annotations with which the operator and the members coordinate the membership of a replicated order book. */
export const quorumKeys = {
  /** On the leader Lease, by the operator: the desired number of members. */
  wanted: 'sluice.dev/members',
  /**
   * On the leader Lease, by the operator: the name of the Lease of the backup pod, which may follow the replicated log.
   */
  backup: 'sluice.dev/backup',
  /**
   * On the leader Lease, by a member: the ID of the member that bootstrapped the replicated log. No other member
   * bootstraps it again, unless a data loss without a survivor is accepted.
   */
  first: 'sluice.dev/first-member',
  /**
   * On the leader Lease, by the leader: the pods in the Raft group, comma-separated. None of them may be scaled away.
   */
  members: 'sluice.dev/quorum',
  /** On the leader Lease, by the leader: the pods in the Raft group that are voters. */
  voters: 'sluice.dev/voters',
  /** On the leader Lease, by the leader: `<timeline>:<IDs of the voters, comma-separated>`. */
  voterIds: 'sluice.dev/voter-ids',
  /** On a member's Lease, while it knows no leader: `<term>/<index>` of its last log entry. Empty otherwise. */
  logPosition: 'sluice.dev/log-position',
  /** On a member's Lease, by that member: the member ID, which identifies its volume. */
  id: 'sluice.dev/member',
  /** On a member's Lease: `true` if the member's copy of the replicated log is not empty. */
  hasLog: 'sluice.dev/has-log',
  /** On a member's Lease: `true` while it is caught up with the leader, or nearly so. */
  follows: 'sluice.dev/follows',
  /** On a member's Lease: the region of its node. Empty if unknown. */
  region: 'sluice.dev/region',
  /** On a member's Lease and on the leader Lease: the percentage of its volume that is used. */
  diskUsed: 'sluice.dev/disk-used',
  /** On a member's Lease: the median duration of its recent log writes in milliseconds. Empty if there were too few. */
  fsyncMs: 'sluice.dev/fsync-ms',
  /** On the leader Lease, by the operator: the pods on suspect nodes, comma-separated. They give up leadership. */
  suspects: 'sluice.dev/suspect-members',
  /** On a member's Lease: fingerprints of its state at some log entries, which are compared to detect divergence. */
  fingerprints: 'sluice.dev/fingerprints',
  /**
   * On a member's Lease: the log entry at which its state diverged from that of the majority. The member then stops
   * serving and restarts.
   */
  divergedAt: 'sluice.dev/diverged-at',
} as const;
