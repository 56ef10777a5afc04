/** Reduces what the tests of a release sent to the inputs that differ in kind. */
import type { Captured } from './capture.ts';
import { type InputFile, isAccepted, type RecordedRequest, type Server, type Session, toLine } from './recording.ts';

/** Longer inputs test a size limit, and have tests of their own. */
const MAX_FILE_LENGTH = 6_000;
const MAX_REQUEST_LENGTH = 1_000;
/** A few requests of a kind are kept in each session, because later requests refer to the orders that they place. */
const REQUESTS_PER_KIND = 4;

export function distinctFiles(captured: readonly Captured[]): InputFile[] {
  const files = captured.flatMap((one) => ('file' in one && one.file.text.length <= MAX_FILE_LENGTH ? [one.file] : []));
  // Keys and ports differ in each run.
  const kindOf = ({ reader, text }: InputFile) => reader + text.replace(/[\w+/-]{40,}|(?<=:)\d{5}\b/g, '*');
  const distinct = new Map(files.map((file) => [kindOf(file), file]));
  return [...distinct.keys()].sort().flatMap((kind) => distinct.get(kind) ?? []);
}

export function sessionsOf(captured: readonly Captured[]): Session[] {
  const sessions = new Map<string, { server: Server; requests: RecordedRequest[] }>();
  for (const one of captured) {
    if ('server' in one) sessions.set(one.id, { server: one.server, requests: [] });
    if ('request' in one && toLine(one.request).length <= MAX_REQUEST_LENGTH)
      sessions.get(one.id)?.requests.push(one.request);
  }
  return Array.from(sessions.values(), ({ server, requests }) => {
    const counts = new Map<string, number>();
    const kept = requests.filter((request) => {
      const kind = kindOf(request);
      counts.set(kind, (counts.get(kind) ?? 0) + 1);
      return (counts.get(kind) ?? 0) <= (changesState(request) ? REQUESTS_PER_KIND : 1);
    });
    return { ...server, requests: refusedLast(kept) };
  }).filter(({ requests }) => requests.length > 0);
}

/** Joins the sessions that have the same configuration, because starting a server takes most of a replay's time. */
export function joined(sessions: readonly Session[]): Session[] {
  return Array.from(Map.groupBy(sessions, ({ config }) => toLine(config)).values(), (group) => ({
    ...group.reduce((a, b) => (a.timeMs < b.timeMs ? a : b)),
    requests: refusedLast(group.flatMap(({ requests }) => requests)),
  }));
}

/** A release that serves a refused request then still gives the accepted ones the same state. */
function refusedLast(requests: readonly RecordedRequest[]): RecordedRequest[] {
  return [...requests.filter(isAccepted), ...requests.filter((one) => !isAccepted(one))];
}

/** Keeps the sessions that add a kind of request, and in them the new kinds and the requests that prepare their state. */
export function withoutRepeats(sessions: readonly Session[]): Session[] {
  const seen = new Set<string>();
  const richestFirst = sessions.toSorted(
    (a, b) => new Set(b.requests.map(kindOf)).size - new Set(a.requests.map(kindOf)).size,
  );
  return richestFirst.flatMap((session) => {
    const isNew = session.requests.map((request) => seen.size < seen.add(session.service + kindOf(request)).size);
    const last = isNew.lastIndexOf(true);
    const requests = session.requests.filter(
      (request, index) => isNew[index] || (index < last && changesState(request)),
    );
    return last < 0 ? [] : [{ ...session, requests }];
  });
}

function changesState(request: RecordedRequest): boolean {
  return isAccepted(request) && !request.line.startsWith('GET ');
}

/** Ignores who sent a request, its identifiers and its digits, but not how a number is spelled. */
function kindOf({ line, headers = {}, body = '', status }: RecordedRequest): string {
  const named = Object.entries(headers).map(([name, value]) => (/account|key/.test(name) ? name : `${name}: ${value}`));
  return `${status} ${`${line} ${named.sort()} ${body}`
    .replace(/[\da-f]{8}-[\da-f-]{27}|[\w%-]{40,}/gi, '*')
    .replace(/\b((?:id|account|client_oid|\w*(?:ClientOrderId|clientOrderId))(?:=|":"))[\w-]+/g, '$1*')
    .replace(/[1-9]\d*/g, '1')}`;
}
