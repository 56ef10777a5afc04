import { expect } from 'vitest';
import { ConfigMap, KubeApiError } from '../../../kube/index.ts';
import { Widget } from '../widget.ts';
import type { Case, CaseContext, Seen, Watching } from '../world.ts';

const METADATA = 'application/json;as=PartialObjectMetadata;g=meta.k8s.io;v=v1';

const reported = ({ seen }: Watching): string[] =>
  seen.filter(({ type }) => type !== 'BOOKMARK').map(({ type, object }) => `${type} ${object.metadata.name}`);

const untilReported = (world: CaseContext, watching: Watching, event: string): Promise<boolean> =>
  world.eventually(() => reported(watching).includes(event), Boolean);
const version = ({ object }: Seen): number => Number(object.metadata.resourceVersion);

async function newest({ client, namespace }: CaseContext): Promise<string> {
  return (await client.list(Widget, { namespace })).resourceVersion;
}

async function changeThreeTimes({ client, widget, key }: CaseContext): Promise<void> {
  const { metadata } = await client.create(Widget, widget('a', { size: 4 }));
  await client.mergePatch(Widget, key('a'), { spec: { size: 5 } });
  await client.delete(Widget, key('a'), { preconditions: { uid: metadata.uid ?? '' } });
}

const changes = ['ADDED a', 'MODIFIED a', 'DELETED a'];

/** Expects the watch to end with 410, which a server may send as the response status or as an ERROR event. */
async function endsExpired(watching: Watching): Promise<void> {
  const over = await watching.ended();
  const asAnswer = over instanceof KubeApiError ? over.status : undefined;
  const [last] = watching.seen.slice(-1);
  expect(asAnswer ?? (last?.object as { code?: unknown } | undefined)?.code).toBe(410);
}

export const watchCases: readonly Case[] = [
  {
    name: 'a watch from a list delivers each later change once and in order',
    run: async (world) => {
      const watching = world.watch(Widget, { resourceVersion: await newest(world) });
      await changeThreeTimes(world);
      await watching.received(3);
      expect(reported(watching)).toEqual(changes);
      const versions = watching.seen.map(version);
      expect(versions).toEqual([...versions].sort((a, b) => a - b));
      await watching.stop();
    },
  },
  {
    name: 'a watch that starts later delivers the changes that it missed',
    run: async (world) => {
      const from = await newest(world);
      await changeThreeTimes(world);
      const watching = world.watch(Widget, { resourceVersion: from });
      await watching.received(3);
      expect(reported(watching)).toEqual(changes);
      await watching.stop();
    },
  },
  {
    name: 'a watch resumes after the given version',
    run: async (world) => {
      const { metadata } = await world.client.create(Widget, world.widget('a'));
      await world.client.mergePatch(Widget, world.key('a'), { spec: { size: 5 } });
      const watching = world.watch(Widget, { resourceVersion: metadata.resourceVersion });
      await watching.received(1);
      expect(reported(watching)).toEqual(['MODIFIED a']);
      await watching.stop();
    },
  },
  {
    name: 'the event of a deletion has the last state, at the version of the deletion',
    run: async (world) => {
      const watching = world.watch(Widget, { resourceVersion: await newest(world) });
      await changeThreeTimes(world);
      const seen = await watching.received(3);
      const [, modified, deleted] = seen;
      expect(deleted?.object).toMatchObject({ spec: { size: 5 } });
      expect(version(deleted as Seen)).toBeGreaterThan(version(modified as Seen));
      await watching.stop();
    },
  },
  {
    name: 'a no-op write produces no event',
    run: async (world) => {
      const { client, widget, key } = world;
      const watching = world.watch(Widget, { resourceVersion: await newest(world) });
      await client.create(Widget, widget('a', { size: 4 }));
      await client.mergePatch(Widget, key('a'), { spec: { size: 4 } });
      await client.create(Widget, widget('b'));
      await untilReported(world, watching, 'ADDED b');
      expect(reported(watching)).toEqual(['ADDED a', 'ADDED b']);
      await watching.stop();
    },
  },
  {
    name: 'for a selector an object appears and disappears with its labels',
    run: async (world) => {
      const { client, widget, key } = world;
      const query = { resourceVersion: await newest(world), labelSelector: 'tier=front' };
      const watching = world.watch(Widget, query);
      await client.create(Widget, widget('a'));
      await client.mergePatch(Widget, key('a'), { metadata: { labels: { tier: 'front' } } });
      await client.mergePatch(Widget, key('a'), { spec: { size: 5 } });
      await client.mergePatch(Widget, key('a'), { metadata: { labels: { tier: 'back' } } });
      await client.mergePatch(Widget, key('a'), { spec: { size: 6 } });
      const seen = await watching.received(3);
      expect(reported(watching)).toEqual(changes);
      expect(seen[2]?.object.metadata.labels).toEqual({ tier: 'front' });
      expect(version(seen[2] as Seen)).toBeGreaterThan(version(seen[1] as Seen));
      await watching.stop();
    },
  },
  {
    name: 'a field selector chooses one object to watch',
    run: async (world) => {
      const query = { resourceVersion: await newest(world), fieldSelector: 'metadata.name=b' };
      const watching = world.watch(Widget, query);
      for (const name of ['a', 'b', 'c']) await world.client.create(Widget, world.widget(name));
      await watching.received(1);
      expect(reported(watching)).toEqual(['ADDED b']);
      await watching.stop();
    },
  },
  {
    name: 'a watch of one namespace delivers no events from others',
    run: async (world) => {
      const { client, configMap, namespace } = world;
      const { resourceVersion } = await client.list(ConfigMap, { namespace });
      const watching = world.watch(ConfigMap, { resourceVersion });
      await client.create(ConfigMap, configMap(`far-${namespace}`, {}, { namespace: 'default' }));
      await client.create(ConfigMap, configMap('near'));
      await untilReported(world, watching, 'ADDED near');
      expect(reported(watching)).not.toContain(`ADDED far-${namespace}`);
      await watching.stop();
    },
  },
  ...((['', '0'] as const).map((resourceVersion) => ({
    name: `a watch from version '${resourceVersion}' starts with all existing objects`,
    run: async (world) => {
      for (const name of ['b', 'a']) await world.client.create(Widget, world.widget(name));
      // A server that serves resourceVersion 0 from its watch cache may lag behind.
      const watching = world.watch(Widget, { resourceVersion });
      await world.client.create(Widget, world.widget('c'));
      await untilReported(world, watching, 'ADDED c');
      expect(reported(watching).sort()).toEqual(['ADDED a', 'ADDED b', 'ADDED c']);
      await watching.stop();
    },
  })) satisfies Case[]),
  {
    name: 'a streaming list ends with an initial-events-end bookmark',
    run: async (world) => {
      for (const name of ['a', 'b']) await world.client.create(Widget, world.widget(name));
      const watching = world.watch(Widget, {
        sendInitialEvents: true,
        resourceVersionMatch: 'NotOlderThan',
        allowWatchBookmarks: true,
      });
      const seen = await watching.received(3);
      expect(reported(watching)).toEqual(['ADDED a', 'ADDED b']);
      expect([seen[2]?.type, seen[2]?.object.metadata.annotations]).toEqual([
        'BOOKMARK',
        { 'k8s.io/initial-events-end': 'true' },
      ]);
      await world.client.create(Widget, world.widget('c'));
      await untilReported(world, watching, 'ADDED c');
      await watching.stop();
    },
  },
  {
    name: 'a watch with a timeout sends a bookmark and then closes cleanly',
    run: async (world) => {
      const query = { resourceVersion: await newest(world), allowWatchBookmarks: true, timeoutSeconds: 4 };
      let created = 0;
      const bookmarksOfOneWatch = async (): Promise<Seen[]> => {
        const watching = world.watch(Widget, query);
        await world.client.create(Widget, world.widget(`w-${created++}`));
        expect(await watching.ended()).toBe('end');
        return watching.seen.filter(({ type }) => type === 'BOOKMARK');
      };
      // Bookmarks are best effort: a real server that is busy during the last two seconds of a watch sends none.
      const bookmarks = await world.eventually(bookmarksOfOneWatch, ({ length }) => length > 0);
      expect(bookmarks.length).toBeGreaterThan(0);
      for (const { object } of bookmarks) {
        expect(object.kind).toBe('Widget');
        expect(Number(object.metadata.resourceVersion)).toBeGreaterThanOrEqual(Number(query.resourceVersion));
      }
    },
  },
  {
    name: 'a watch without bookmarks gets none',
    run: async (world) => {
      const watching = world.watch(Widget, { resourceVersion: await newest(world), timeoutSeconds: 3 });
      await watching.ended();
      expect(watching.seen).toEqual([]);
    },
  },
  {
    name: 'a watch from a compacted version has expired',
    run: async (world) => {
      await changeThreeTimes(world);
      await world.compact();
      await endsExpired(world.watch(Widget, { resourceVersion: 1 }));
    },
  },
  {
    name: 'a watch from an invalid version is rejected',
    run: async (world) => {
      const watching = world.watch(Widget, { resourceVersion: 'soon' });
      expect(await watching.ended()).toMatchObject({ name: 'KubeApiError' });
    },
  },
  {
    name: 'a watch from a future version delivers nothing until that version',
    run: async (world) => {
      const future = Number(await newest(world)) + 1_000_000;
      const watching = world.watch(Widget, { resourceVersion: future, timeoutSeconds: 2 });
      await world.client.create(Widget, world.widget('a'));
      await watching.ended();
      expect(reported(watching)).toEqual([]);
    },
  },
  {
    name: 'a metadata watch delivers metadata only',
    run: async (world) => {
      const watching = world.watch(Widget, { resourceVersion: await newest(world) }, METADATA);
      await world.client.create(Widget, world.widget('a', { size: 4 }));
      const [event] = await watching.received(1);
      expect(event?.object.kind).toBe('PartialObjectMetadata');
      expect(Object.keys(event?.object ?? {}).sort()).toEqual(['apiVersion', 'kind', 'metadata']);
      await watching.stop();
    },
  },
];
