import { type Cluster, ConfigMap, eventually, type KubeObject, type Resource, Service } from '@sluice/runtime';
import { repeatInLanes } from '../load/pacer.ts';

export const namespace = 'bench';
const WATCH_MS = 3_600_000;

export interface Widget extends KubeObject {
  spec: { message: string };
  status?: { ready?: boolean; observedGeneration?: number };
}
export const Widget: Resource<Widget> = {
  group: 'bench.sluice.dev',
  version: 'v1',
  kind: 'Widget',
  plural: 'widgets',
  namespaced: true,
};
const Secret: Resource = { group: '', version: 'v1', kind: 'Secret', plural: 'secrets', namespaced: true };

/** Creates Widgets, 20 at a time, as fast as the API server accepts them. */
export function createWidgets({ client }: Cluster, prefix: string, count: number): Promise<void> {
  let created = 0;
  const create = (): Promise<Widget> => {
    const metadata = { name: `${prefix}-${created++}`, namespace };
    const spec = { message: `hello from ${metadata.name}` };
    return client.create(Widget, { apiVersion: 'bench.sluice.dev/v1', kind: 'Widget', metadata, spec });
  };
  return repeatInLanes(20, () => created < count, create);
}

const isReady = ({ metadata, status }: Widget): boolean =>
  status?.ready === true && status.observedGeneration === metadata.generation;

/** Counts the Widgets that are Ready, until it is disposed. */
export function watchReady(cluster: Cluster): Disposable & { count(): number } {
  const ready = new Set<string>();
  const ended = new AbortController();
  const see = (widget: Widget): void => void (isReady(widget) && ready.add(widget.metadata.name));
  // An API server refuses watches of a new CRD at first, and closes slow ones under load.
  void eventually('the end of the trial', { limitMs: WATCH_MS }, async () => {
    if (!ended.signal.aborted) await listAndWatch(cluster, see, ended.signal);
    return ended.signal.aborted;
  });
  return { count: () => ready.size, [Symbol.dispose]: () => ended.abort() };
}

async function listAndWatch(
  { client, transport }: Cluster,
  see: (widget: Widget) => void,
  signal: AbortSignal,
): Promise<void> {
  const { items, resourceVersion } = await client.list(Widget, { namespace, signal });
  items.forEach(see);
  const path = `/apis/bench.sluice.dev/v1/namespaces/${namespace}/widgets?watch=1&resourceVersion=${resourceVersion}`;
  const decoder = new TextDecoder();
  let rest = '';
  for await (const chunk of transport.stream({ path, timeoutMs: WATCH_MS, signal })) {
    const lines = (rest + decoder.decode(chunk, { stream: true })).split('\n');
    rest = lines.pop() ?? '';
    for (const line of lines) {
      const { type, object }: { type: string; object: Widget } = JSON.parse(line);
      if (type === 'ERROR') return;
      see(object);
    }
  }
}

/** Throws unless every Widget is Ready and owns one child of each kind. */
export async function verify({ client }: Cluster, count: number): Promise<void> {
  const { items: widgets } = await client.list(Widget, { namespace });
  const ready = widgets.filter(isReady).length;
  if (ready !== count) throw new Error(`${ready} of ${count} Widgets are Ready at the end`);
  const uids = new Map(widgets.map(({ metadata }) => [metadata.name, metadata.uid]));
  for (const resource of [ConfigMap, Secret, Service]) {
    const { items } = await client.list<KubeObject>(resource, { namespace });
    const owned = items.filter(({ metadata: { name, ownerReferences = [] } }) =>
      ownerReferences.some(({ uid }) => uid === uids.get(name)),
    ).length;
    if (owned !== count) throw new Error(`${owned} of ${count} Widgets have their ${resource.kind}`);
  }
}
