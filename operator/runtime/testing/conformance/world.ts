import {
  type Cluster,
  ConfigMap,
  CustomResourceDefinition,
  isConflict,
  KubeApiError,
  type KubeClient,
  type KubeObject,
  Namespace,
  type ObjectKey,
  Pod,
  type Resource,
} from '../../kube/index.ts';
import { collectionPath } from '../../kube/paths.ts';
import { createLineSplitter } from '../../watch/lines.ts';
import { Widget, widgetDefinition } from './widget.ts';

/** A UID that no object has. */
export const FAR_UID = '11111111-2222-4333-8444-555555555555';

/** An API server under test. */
export interface Bed {
  readonly cluster: Cluster;
  /** Waits briefly, in real or virtual time. */
  pass(): Promise<void>;
  /** Compacts the server's history, so that old resourceVersions expire. */
  compact(): Promise<void>;
}

export interface Seen {
  readonly type: string;
  readonly object: KubeObject & { readonly [field: string]: unknown };
}

/** A handle to a running watch. */
export interface Watching {
  /** The events received so far. */
  readonly seen: readonly Seen[];
  /** Waits until at least `count` events have arrived, and returns all of them. */
  received(count: number): Promise<readonly Seen[]>;
  /** Waits until the watch is over. Resolves to `'end'` if the server closed it cleanly, or to the error that ended it. */
  ended(): Promise<unknown>;
  stop(): Promise<void>;
}

type WatchQuery = Readonly<Record<string, string | number | boolean | undefined>>;

/** A dedicated namespace on the server under test, with helpers for the test cases. */
export interface CaseContext {
  readonly cluster: Cluster;
  readonly client: KubeClient;
  readonly namespace: string;
  readonly compact: () => Promise<void>;
  key(name: string): ObjectKey;
  configMap(name: string, data?: Record<string, string>, metadata?: object): ConfigMap;
  widget(name: string, spec?: Widget['spec'], metadata?: object): Widget;
  /** Polls `read` until its result satisfies `holds`, or by default is defined. Throws after `MAX_TRIES` attempts. */
  eventually<T>(read: () => T | Promise<T>, holds?: (value: T) => boolean): Promise<T>;
  watch(resource: Resource, query: WatchQuery, accept?: string): Watching;
}

/** Creates the Widget CRD if it does not exist, and waits until the server serves it. */
export async function installWidgets(bed: Bed): Promise<void> {
  const { client } = bed.cluster;
  const { name } = widgetDefinition.metadata;
  const known = await client.get(CustomResourceDefinition, { namespace: '', name });
  if (known === undefined) {
    // Another test file may create the CRD at the same time.
    await client.create(CustomResourceDefinition, widgetDefinition).catch((error: unknown) => {
      if (!isConflict(error)) throw error;
    });
  }
  await eventually(bed, () => client.list(Widget).catch(() => undefined));
}

export async function createWorld(bed: Bed, namespace: string): Promise<CaseContext> {
  const { cluster } = bed;
  const { client } = cluster;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  return {
    cluster,
    client,
    namespace,
    compact: () => bed.compact(),
    key: (name) => ({ namespace, name }),
    configMap: (name, data = {}, metadata = {}) => ({
      apiVersion: 'v1',
      kind: 'ConfigMap',
      metadata: { name, namespace, ...metadata },
      data,
    }),
    widget: (name, spec = {}, metadata = {}) => ({
      apiVersion: 'conformance.example.org/v1',
      kind: 'Widget',
      metadata: { name, namespace, ...metadata },
      spec,
    }),
    eventually: (read, holds) => eventually(bed, read, holds),
    watch: (resource, query, accept) =>
      startWatch(bed, collectionPath(resource, namespace, { watch: true, ...query }), accept),
  };
}

/** At least 90 s on a real server, whose garbage collector discovers a new kind only every 30 s. */
const MAX_TRIES = 4_500;

async function eventually<T>(
  bed: Bed,
  read: () => T | Promise<T>,
  holds = (value: T): boolean => value !== undefined,
): Promise<T> {
  for (let tries = 1; ; tries++) {
    const value = await read();
    if (holds(value)) return value;
    if (tries === MAX_TRIES)
      throw new Error(`it never came about; the last was ${JSON.stringify(value)?.slice(0, 2_000)}`);
    await bed.pass();
  }
}

function startWatch(bed: Bed, path: string, accept?: string): Watching {
  const seen: Seen[] = [];
  const stop = new AbortController();
  let over: unknown;
  const run = async (): Promise<void> => {
    const split = createLineSplitter();
    const options = { path, timeoutMs: 120_000, signal: stop.signal, ...(accept === undefined ? {} : { accept }) };
    for await (const chunk of bed.cluster.transport.stream(options)) {
      for (const line of split(chunk)) seen.push(JSON.parse(line) as Seen);
    }
  };
  const running = run().then(
    () => {
      over = 'end';
    },
    (error: unknown) => {
      over = error;
    },
  );
  return {
    seen,
    received: (count) =>
      eventually(
        bed,
        () => seen,
        ({ length }) => length >= count,
      ),
    ended: () => eventually(bed, () => over),
    stop: () => {
      stop.abort(new Error('seen enough'));
      return running;
    },
  };
}

/** Returns the API error with which `call` is rejected. Throws if the call succeeds. */
export async function rejection(call: Promise<unknown>): Promise<{ status: number; reason: string; message: string }> {
  const outcome = await call.then(
    (value) => ({ value }),
    (error: unknown) => ({ error }),
  );
  if ('value' in outcome) throw new Error(`not rejected: ${JSON.stringify(outcome.value)}`);
  if (!(outcome.error instanceof KubeApiError)) throw outcome.error;
  const { status, reason, message } = outcome.error;
  return { status, reason, message };
}

export interface Case {
  readonly name: string;
  readonly run: (world: CaseContext) => Promise<void>;
}

export const inOrder = (resource: Resource, world: CaseContext) => async (): Promise<string[]> =>
  (await world.client.list(resource, { namespace: world.namespace })).items.map(({ metadata }) => metadata.name);

/** Lists the ConfigMaps that a test created, omitting the one that a real server adds to every namespace. */
export async function configMaps(world: CaseContext, selector: object = {}): Promise<ConfigMap[]> {
  const { items } = await world.client.list(ConfigMap, { namespace: world.namespace, ...selector });
  return items.filter(({ metadata }) => metadata.name !== 'kube-root-ca.crt');
}

/** Creates a pod. Retries on 403, which a real server returns until the namespace's ServiceAccount has been created. */
export async function createPod(world: CaseContext, name: string, spec: object): Promise<Pod> {
  const pod: Pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { name, namespace: world.namespace },
    spec: { containers: [{ name: 'a', image: 'a' }], ...spec },
  };
  const created = await world.eventually(() =>
    world.client.create(Pod, pod).catch((error: unknown) => {
      if (error instanceof KubeApiError && error.status === 403) return undefined;
      throw error;
    }),
  );
  return created ?? pod;
}
