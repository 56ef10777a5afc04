/** One request from the API server's audit log (level Metadata, stages ResponseStarted and ResponseComplete). */
export interface AuditEntry {
  readonly user: string;
  readonly verb: string;
  /** Milliseconds since the epoch. */
  readonly receivedAt: number;
}

/**
 * Parses one audit log line. Returns undefined for a redundant stage: a watch counts when it starts, and other requests
 * when they complete.
 */
export function parseAuditLine(line: string): AuditEntry | undefined {
  const event = record(JSON.parse(line));
  const verb = String(event.verb);
  if ((event.stage === 'ResponseStarted') !== (verb === 'watch')) return undefined;
  return {
    user: String(record(event.user).username),
    verb,
    receivedAt: Date.parse(String(event.requestReceivedTimestamp)),
  };
}

export interface AuditFilter {
  readonly operator: string;
  /** Only requests received between `from` and `to` are counted. Both are in milliseconds since the epoch. */
  readonly from: number;
  readonly to: number;
}

export interface Calls {
  readonly all: number;
  readonly writes: number;
}

const writing = new Set(['create', 'update', 'patch', 'delete', 'deletecollection']);

export function countCalls(entries: readonly AuditEntry[], { operator, from, to }: AuditFilter): Calls {
  const counted = entries.filter(({ user, receivedAt }) => user === operator && receivedAt >= from && receivedAt <= to);
  return {
    all: counted.length,
    writes: counted.filter(({ verb }) => writing.has(verb)).length,
  };
}

function record(value: unknown): Readonly<Record<string, unknown>> {
  if (typeof value !== 'object' || value === null) throw new Error('not an audit event');
  return value as Readonly<Record<string, unknown>>;
}
