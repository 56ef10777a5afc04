import { KubeApiError } from '../kube/client.ts';
import { type KubeObject, keyOf, keyText } from '../kube/object.ts';
import { compareVersions } from './resource-version.ts';

// The reflector's state machine, modeled on the kube-rs watcher. The next step depends only on `State` and `Input`, and
// there is no terminal state.

export interface ListPage<T> {
  readonly objects: readonly T[];
  readonly resourceVersion: string;
  /** The continue token, or '' on the last page. */
  readonly continue: string;
}

export type WatchEvent<T> =
  | { readonly type: 'set' | 'delete'; readonly object: T }
  /** `initialEnd` marks the end of a streaming list: the preceding events are the whole collection at this version. */
  | { readonly type: 'bookmark'; readonly resourceVersion: string; readonly initialEnd?: true }
  | { readonly type: 'error'; readonly status: number; readonly reason: string; readonly message: string }
  | { readonly type: 'garbage'; readonly detail: string };

/** The reason for a full list. It is used as a metric label, so the set of values is closed. */
type ListReason = 'start' | 'expired' | 'garbage' | 'regress' | 'server_error' | 'list_failed';

/** The reflector's state. `failures` counts consecutive attempts without progress, and determines the backoff. */
export type State<T> =
  | {
      readonly name: 'listing';
      readonly reason: ListReason;
      readonly pages: readonly (readonly T[])[];
      readonly streamed: Streamed<T> | undefined;
      readonly failures: number;
    }
  | { readonly name: 'watching'; readonly from: string; readonly failures: number }
  | { readonly name: 'waiting'; readonly next: Next; readonly failures: number };

interface ObjectEvent<T> {
  readonly type: 'set' | 'delete';
  readonly object: T;
}

/** The events that a streaming list has delivered so far, as a linked list with the newest batch first. */
interface Streamed<T> {
  readonly part: readonly ObjectEvent<T>[];
  readonly before: Streamed<T> | undefined;
}

type Next = { readonly list: ListReason } | { readonly watchFrom: string };

export type Input<T> =
  | { readonly type: 'page'; readonly page: ListPage<T> }
  | { readonly type: 'events'; readonly events: readonly WatchEvent<T>[] }
  /** A list failed or a watch ended. If `error` is absent, the server closed the watch cleanly. */
  | { readonly type: 'ended'; readonly error?: unknown; readonly livedMs: number }
  | { readonly type: 'elapsed' };

export type StoreEffect<T> =
  /** Replaces the store's contents with the whole collection at this version. */
  | { readonly type: 'replace'; readonly objects: readonly T[]; readonly resourceVersion: string }
  /** Applies these changes in order, which brings the store to this version. */
  | {
      readonly type: 'change';
      readonly events: readonly ObjectEvent<T>[];
      readonly resourceVersion: string;
    };

/** The next operation that the state machine asks the reflector to perform. It cancels any operation in progress. */
export type Work =
  /**
   * Requests one page of a list. `page` is the continue token, or '' for the first page. The reflector may instead
   * respond with the events of a streaming list, which then continues as the watch.
   */
  | { readonly type: 'list'; readonly page: string; readonly reason: ListReason }
  | { readonly type: 'watch'; readonly from: string }
  /** Waits before the next attempt. `ceilingMs` is the maximum delay, to which the reflector applies jitter. */
  | { readonly type: 'wait'; readonly ceilingMs: number; readonly cause: string };

export interface Step<T> {
  readonly state: State<T>;
  readonly store?: StoreEffect<T>;
  readonly work?: Work;
}

const FIRST_WAIT_MS = 200;
const MAX_WAIT_MS = 30_000;
/** A watch that lasted this long counts as successful and resets the backoff, even if it delivered no events. */
const HEALTHY_WATCH_MS = 10_000;

export function begin<T>(): Step<T> {
  return startList('start', 0);
}

export function step<T extends KubeObject>(state: State<T>, input: Input<T>): Step<T> {
  switch (state.name) {
    case 'listing':
      if (input.type === 'page') return onPage(state, input.page);
      if (input.type === 'events') return onStreamedList(state, input.events);
      // A failed page restarts the whole list, because its continue token may have expired.
      if (input.type === 'ended') return wait({ list: 'list_failed' }, state.failures, messageOf(input.error));
      return { state };
    case 'watching':
      if (input.type === 'events') return onEvents(state, input.events);
      if (input.type === 'ended') return onWatchEnd(state, input);
      return { state };
    case 'waiting':
      if (input.type !== 'elapsed') return { state };
      if ('list' in state.next) return startList(state.next.list, state.failures);
      return startWatch(state.next.watchFrom, state.failures);
  }
}

/**
 * Handles one page of a list. Lists set no resourceVersion, so the server returns the latest state. With
 * `resourceVersion=0`, it may ignore the page size and serve a stale cache, so a restarted operator could go back in
 * time (Sieve, OSDI '22). A list is therefore authoritative even if its version is older than one already seen, which
 * means that etcd was restored from a backup.
 */
function onPage<T>(state: Extract<State<T>, { name: 'listing' }>, page: ListPage<T>): Step<T> {
  const pages = [...state.pages, page.objects];
  if (page.continue !== '') {
    return { state: { ...state, pages }, work: { type: 'list', page: page.continue, reason: state.reason } };
  }
  const { resourceVersion } = page;
  return {
    ...startWatch<T>(resourceVersion, state.failures),
    store: { type: 'replace', objects: pages.flat(), resourceVersion },
  };
}

/**
 * Handles the events of a streaming list. Objects arrive in no particular version order, until a bookmark marks the end
 * of the initial events. The reflector passes any events after that bookmark as a separate input.
 */
function onStreamedList<T extends KubeObject>(
  state: Extract<State<T>, { name: 'listing' }>,
  events: readonly WatchEvent<T>[],
): Step<T> {
  const more: ObjectEvent<T>[] = [];
  for (const event of events) {
    if (event.type === 'error' || event.type === 'garbage') return onBrokenEvent(event, state.failures);
    if (event.type !== 'bookmark') more.push(event);
    else if (event.initialEnd === true) {
      const { resourceVersion } = event;
      const objects = lastOfEach({ part: more, before: state.streamed });
      return {
        state: { name: 'watching', from: resourceVersion, failures: 0 },
        store: { type: 'replace', objects, resourceVersion },
      };
    }
  }
  return { state: { ...state, streamed: { part: more, before: state.streamed } } };
}

function lastOfEach<T extends KubeObject>(streamed: Streamed<T>): T[] {
  const parts: (readonly ObjectEvent<T>[])[] = [];
  for (let at: Streamed<T> | undefined = streamed; at !== undefined; at = at.before) parts.push(at.part);
  const objects = new Map<string, T>();
  for (const { type, object } of parts.reverse().flat()) {
    if (type === 'set') objects.set(keyText(keyOf(object)), object);
    else objects.delete(keyText(keyOf(object)));
  }
  return [...objects.values()];
}

function onEvents<T extends KubeObject>(
  state: Extract<State<T>, { name: 'watching' }>,
  events: readonly WatchEvent<T>[],
): Step<T> {
  const applied: ObjectEvent<T>[] = [];
  let from = state.from;
  let broken: Step<T> | undefined;
  for (const event of events) {
    const version = versionOf(event);
    if (version === undefined) broken = onBrokenEvent(event, state.failures);
    else if (compareVersions(version, from) < 0) {
      broken = wait({ list: 'regress' }, state.failures, `resourceVersion decreased from ${from} to ${version}`);
    }
    if (broken !== undefined || version === undefined) break;
    if (event.type === 'set' || event.type === 'delete') applied.push(event);
    from = version;
  }
  const moved = applied.length > 0 || from !== state.from;
  const store = { type: 'change', events: applied, resourceVersion: from } as const;
  if (broken !== undefined) return moved ? { ...broken, store } : broken;
  return moved ? { state: { name: 'watching', from, failures: 0 }, store } : { state: { ...state, failures: 0 } };
}

function versionOf<T extends KubeObject>(event: WatchEvent<T>): string | undefined {
  if (event.type === 'bookmark') return event.resourceVersion;
  if (event.type === 'set' || event.type === 'delete') return event.object.metadata.resourceVersion;
  return undefined;
}

function onBrokenEvent<T>(event: WatchEvent<T>, failures: number): Step<T> {
  if (event.type === 'error') {
    const reason = event.status === 410 ? 'expired' : 'server_error';
    return wait({ list: reason }, failures, `${event.reason}: ${event.message}`);
  }
  return wait(
    { list: 'garbage' },
    failures,
    event.type === 'garbage' ? event.detail : 'a watch event has no resourceVersion',
  );
}

function onWatchEnd<T>(
  { from, failures }: Extract<State<T>, { name: 'watching' }>,
  { error, livedMs }: Extract<Input<T>, { type: 'ended' }>,
): Step<T> {
  const before = livedMs >= HEALTHY_WATCH_MS ? 0 : failures;
  if (error === undefined && livedMs >= HEALTHY_WATCH_MS) return startWatch(from, 0);
  if (isVersionRejected(error)) return wait({ list: 'expired' }, before, messageOf(error));
  return wait({ watchFrom: from }, before, error === undefined ? 'the server ended the watch early' : messageOf(error));
}

/**
 * Reports whether the server refuses to resume from the resourceVersion because it is too old (410), in the future or
 * invalid, or because the resource is no longer served.
 */
function isVersionRejected(error: unknown): boolean {
  if (!(error instanceof KubeApiError)) return false;
  return [400, 404, 410].includes(error.status) || error.message.includes('Too large resource version');
}

function startList<T>(reason: ListReason, failures: number): Step<T> {
  return {
    state: { name: 'listing', reason, pages: [], streamed: undefined, failures },
    work: { type: 'list', page: '', reason },
  };
}

function startWatch<T>(from: string, failures: number): Step<T> {
  return { state: { name: 'watching', from, failures }, work: { type: 'watch', from } };
}

function wait<T>(next: Next, failures: number, cause: string): Step<T> {
  const ceilingMs = Math.min(MAX_WAIT_MS, FIRST_WAIT_MS * 2 ** Math.min(failures, 20));
  return { state: { name: 'waiting', next, failures: failures + 1 }, work: { type: 'wait', ceilingMs, cause } };
}

/** Returns the message of an `Error`, or any other thrown value as a string. */
export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
