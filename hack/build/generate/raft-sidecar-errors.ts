/**
 * An error code of the Raft sidecar and its meaning. The sidecar is written in Go, so a test compares these codes with
 * its sources.
 */
type DocumentedError = readonly [code: string, meaning: string];

/** Errors that make the Raft sidecar of an order book exit. */
export const fatalSidecarErrors: readonly DocumentedError[] = [
  ['SLUICE_LOG_DAMAGED', 'The replicated log, a snapshot or the identity file on the volume is corrupt or missing.'],
  ['SLUICE_LOG_DISK_FAILED', 'A write to the volume failed.'],
  ['SLUICE_LOG_DISK_FULL', 'The volume is full, or has no space for the next log segment.'],
  ['SLUICE_LOG_DISK_STUCK', 'A write to the volume of the leader timed out.'],
  ['SLUICE_LOG_DIVERGED', 'The member has applied entries that its Raft group lost in a quorum recovery.'],
  ['SLUICE_LOG_HAND_OVER_STUCK', 'A leadership transfer timed out.'],
  ['SLUICE_LOG_IN_USE', 'Another process is using the volume.'],
  ['SLUICE_LOG_NEWER_FORMAT', 'A later version wrote the volume in a format that this version cannot read.'],
  ['SLUICE_LOG_WRONG_VOLUME', 'The volume belongs to another member or another order book.'],
];

/** Errors that fail one connection or one request to the Raft sidecar. */
export const sidecarRequestErrors: readonly DocumentedError[] = [
  ['SLUICE_LOG_BAD_ASK', 'An administrative request is unknown or incomplete.'],
  ['SLUICE_LOG_BAD_FRAME', 'A frame is malformed or unexpected.'],
  ['SLUICE_LOG_BUSY', 'Another order book process is already connected.'],
  ['SLUICE_LOG_EMPTY', 'Quorum recovery was requested from a member that has no log.'],
  ['SLUICE_LOG_FAILED', 'An administrative request or a state import failed. The message gives the cause.'],
  ['SLUICE_LOG_GONE', 'The order book lost its connection to the sidecar during a request.'],
  ['SLUICE_LOG_HAS_LEADER', 'Quorum recovery was requested from a member that knows a leader.'],
  ['SLUICE_LOG_HAS_MEMBERS', 'The replicated log cannot be bootstrapped because it already has members.'],
  ['SLUICE_LOG_NO_SNAPSHOT', 'The requested snapshot is no longer needed.'],
  ['SLUICE_LOG_NOT_LEADER', 'A membership change was sent to a member that is not the leader.'],
  ['SLUICE_LOG_SILENT', 'A new connection did not send its first frame in time.'],
  ['SLUICE_LOG_TOO_MANY', 'Too many batches or administrative requests are in flight.'],
  ['SLUICE_LOG_UNKNOWN_MEMBER', 'The request names a member that does not exist.'],
  ['SLUICE_LOG_VERSION', 'The order book and the sidecar use different protocol versions.'],
  ['SLUICE_LOG_WRONG_MEMBER', 'A quorum recovery request names a member other than the one that received it.'],
];
