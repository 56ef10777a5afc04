import { expect } from 'vitest';
import { ConfigMap, Deployment, type KubeObject } from '../../../kube/index.ts';
import { objectPath } from '../../../kube/paths.ts';
import { Widget } from '../widget.ts';
import { type Case, type CaseContext, FAR_UID, rejection } from '../world.ts';

const applyMap = (
  { client, configMap }: CaseContext,
  manager: string,
  data: Record<string, string> | undefined,
  metadata: object = {},
  force = false,
) => {
  const { data: _, ...bare } = configMap('a', {}, metadata);
  const body = data === undefined ? bare : { ...bare, data };
  return client.apply<ConfigMap>(ConfigMap, body, { fieldManager: manager, force });
};

const applyWidget = (
  { client, widget }: CaseContext,
  manager: string,
  spec: Widget['spec'],
  metadata: object = {},
  force = false,
) => client.apply<Widget>(Widget, widget('a', spec, metadata), { fieldManager: manager, force });

const applyStatus = ({ client, namespace }: CaseContext, manager: string, status: Widget['status'], force = false) => {
  const body = { apiVersion: 'conformance.example.org/v1', kind: 'Widget', metadata: { name: 'a', namespace }, status };
  return client.apply<Widget>(Widget, body as KubeObject, { fieldManager: manager, force, subresource: 'status' });
};

const ports = (...names: string[]) => names.map((name, index) => ({ name, port: 80 + index }));

export const ownershipCases: readonly Case[] = [
  {
    name: 'an apply creates a missing object',
    run: async (world) => {
      const created = await applyMap(world, 'one', { x: '1' });
      expect([created.data, created.metadata.generation]).toEqual([{ x: '1' }, undefined]);
    },
  },
  {
    name: 'an apply adds fields next to those of other managers',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      expect((await applyMap(world, 'two', { y: '2' })).data).toEqual({ x: '1', y: '2' });
    },
  },
  {
    name: 'applying a different value to an owned field is a conflict that names the owner and the field',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      const rejected = await rejection(applyMap(world, 'two', { x: '2' }));
      expect(rejected).toEqual({
        status: 409,
        reason: 'Conflict',
        message: 'Apply failed with 1 conflict: conflict with "one": .data.x',
      });
    },
  },
  {
    name: 'a conflict names all fields',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1', y: '1' });
      const { message } = await rejection(applyMap(world, 'two', { x: '2', y: '2' }));
      expect(message).toBe('Apply failed with 2 conflicts: conflicts with "one":\n- .data.x\n- .data.y');
    },
  },
  {
    name: 'a conflict names all owners',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      await applyMap(world, 'two', { y: '1' });
      const { message } = await rejection(applyMap(world, 'three', { x: '2', y: '2' }));
      expect(message).toBe(
        'Apply failed with 2 conflicts: conflicts with "one":\n- .data.x\nconflicts with "two":\n- .data.y',
      );
    },
  },
  {
    name: 'a conflict with an Update manager names its API version',
    run: async (world) => {
      const { client, configMap, key } = world;
      await client.create(ConfigMap, configMap('a', { x: '1' }));
      const path = `${objectPath(ConfigMap, key('a'))}?fieldManager=writer`;
      await client.raw('PUT', path, configMap('a', { x: '2' }));
      const { message } = await rejection(applyMap(world, 'one', { x: '3' }));
      expect(message).toBe('Apply failed with 1 conflict: conflict with "writer" using v1: .data.x');
    },
  },
  {
    name: 'force takes the field over',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      expect((await applyMap(world, 'two', { x: '2' }, {}, true)).data).toEqual({ x: '2' });
      const { message } = await rejection(applyMap(world, 'one', { x: '1' }));
      expect(message).toContain('conflict with "two": .data.x');
    },
  },
  {
    name: 'two managers that apply the same value share ownership of the field',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      await applyMap(world, 'two', { x: '1' });
      expect((await applyMap(world, 'one', {})).data).toEqual({ x: '1' });
      expect((await applyMap(world, 'two', {})).data).toBeUndefined();
    },
  },
  {
    name: 'a field that is no longer applied is removed',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1', y: '1' });
      expect((await applyMap(world, 'one', { x: '1' })).data).toEqual({ x: '1' });
    },
  },
  {
    name: 'a manager that lost a field does not remove it',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      await applyMap(world, 'two', { x: '2' }, {}, true);
      expect((await applyMap(world, 'one', {})).data).toEqual({ x: '2' });
    },
  },
  {
    name: 'an update takes ownership of a field, so the next apply conflicts',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      await world.client.mergePatch(ConfigMap, world.key('a'), { data: { x: '2' } });
      expect(await rejection(applyMap(world, 'one', { x: '1' }))).toMatchObject({ status: 409, reason: 'Conflict' });
      expect((await applyMap(world, 'one', { x: '2' })).data).toEqual({ x: '2' });
    },
  },
  {
    name: 'a field that another write removed is applied again without a conflict',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1', y: '1' });
      await world.client.mergePatch(ConfigMap, world.key('a'), { data: { x: null } });
      expect((await applyMap(world, 'one', { x: '1', y: '1' })).data).toEqual({ x: '1', y: '1' });
    },
  },
  {
    name: 'a field set by a create is not removed by an apply that omits it',
    run: async (world) => {
      await world.client.create(ConfigMap, world.configMap('a', { x: '1' }));
      expect((await applyMap(world, 'one', { y: '1' })).data).toEqual({ x: '1', y: '1' });
    },
  },
  {
    name: 'a no-op apply keeps the resourceVersion',
    run: async (world) => {
      const first = await applyMap(world, 'one', { x: '1' }, { labels: { l: '1' } });
      expect((await applyMap(world, 'one', { x: '1' }, { labels: { l: '1' } })).metadata).toEqual(first.metadata);
      const custom = await applyWidget(world, 'one', { size: 4, ports: ports('a', 'b') });
      expect((await applyWidget(world, 'one', { size: 4, ports: ports('a', 'b') })).metadata).toEqual(custom.metadata);
    },
  },
  {
    name: 'an apply that only adds shared ownership changes the resourceVersion but not the generation',
    run: async (world) => {
      const first = await applyWidget(world, 'one', { size: 4 });
      const second = await applyWidget(world, 'two', { size: 4 });
      expect(second.metadata.resourceVersion).not.toBe(first.metadata.resourceVersion);
      expect(second.metadata.generation).toBe(1);
    },
  },
  {
    name: 'labels and annotations are owned individually, and removing the last one removes the map',
    run: async (world) => {
      await applyMap(world, 'one', undefined, { labels: { a: '1' } });
      const both = await applyMap(world, 'two', undefined, { labels: { b: '2' } });
      expect(both.metadata.labels).toEqual({ a: '1', b: '2' });
      expect((await applyMap(world, 'one', undefined)).metadata.labels).toEqual({ b: '2' });
      expect((await applyMap(world, 'two', undefined)).metadata.labels).toBeUndefined();
    },
  },
  {
    name: 'an empty map is a value with an owner, although it is not stored',
    run: async (world) => {
      expect((await applyMap(world, 'one', {})).data).toBeUndefined();
      const { message } = await rejection(applyMap(world, 'two', {}));
      expect(message).toBe('Apply failed with 1 conflict: conflict with "one": .data');
    },
  },
  {
    name: 'finalizers are a set: each owner adds and removes its own',
    run: async (world) => {
      await applyWidget(world, 'one', {}, { finalizers: ['example.org/a'] });
      const both = await applyWidget(world, 'two', {}, { finalizers: ['example.org/b'] });
      expect(both.metadata.finalizers?.slice().sort()).toEqual(['example.org/a', 'example.org/b']);
      expect((await applyWidget(world, 'one', {})).metadata.finalizers).toEqual(['example.org/b']);
    },
  },
  {
    name: 'owner references are merged by UID',
    run: async (world) => {
      const { client, widget } = world;
      const reference = async (name: string) => {
        const { metadata } = await client.create(Widget, widget(name));
        return { apiVersion: 'conformance.example.org/v1', kind: 'Widget', name, uid: metadata.uid };
      };
      const [first, second] = [await reference('x'), await reference('y')];
      await applyMap(world, 'one', undefined, { ownerReferences: [first] });
      const both = await applyMap(world, 'two', undefined, { ownerReferences: [second] });
      expect(both.metadata.ownerReferences?.map(({ name }) => name)).toEqual(['x', 'y']);
      expect((await applyMap(world, 'one', undefined)).metadata.ownerReferences?.map(({ name }) => name)).toEqual([
        'y',
      ]);
    },
  },
];

export const mergeCases: readonly Case[] = [
  {
    name: 'items of a map list merge by their keys',
    run: async (world) => {
      await applyWidget(world, 'one', { ports: [{ name: 'a', port: 80 }] });
      const both = await applyWidget(world, 'two', {
        ports: [
          { name: 'a', label: 'x' },
          { name: 'b', port: 81 },
        ],
      });
      expect(both.spec?.ports).toEqual([
        { name: 'a', protocol: 'TCP', port: 80, label: 'x' },
        { name: 'b', protocol: 'TCP', port: 81 },
      ]);
    },
  },
  {
    name: 'items that differ in a defaulted key are distinct',
    run: async (world) => {
      const both = await applyWidget(world, 'one', { ports: [{ name: 'a' }, { name: 'a', protocol: 'UDP' }] });
      expect(both.spec?.ports).toHaveLength(2);
    },
  },
  {
    name: 'an item that is no longer applied is removed, and the others keep their order where possible',
    run: async (world) => {
      await applyWidget(world, 'one', { ports: ports('a', 'b', 'c') });
      await applyWidget(world, 'two', { ports: [{ name: 'd' }] });
      const left = await applyWidget(world, 'one', { ports: [{ name: 'c' }, { name: 'a' }] });
      expect(left.spec?.ports?.map(({ name }) => name)).toEqual(['c', 'd', 'a']);
    },
  },
  {
    name: 'a field of an item that is no longer applied is removed, and the item stays with its other owner',
    run: async (world) => {
      await applyWidget(world, 'one', { ports: [{ name: 'a', port: 80 }] });
      await applyWidget(world, 'two', { ports: [{ name: 'a', label: 'x' }] });
      expect((await applyWidget(world, 'one', {})).spec?.ports).toEqual([{ name: 'a', protocol: 'TCP', label: 'x' }]);
    },
  },
  {
    name: 'a conflict within an item names its keys',
    run: async (world) => {
      await applyWidget(world, 'one', { ports: [{ name: 'a', port: 80 }] });
      const { message } = await rejection(applyWidget(world, 'two', { ports: [{ name: 'a', port: 81 }] }));
      expect(message).toBe(
        'Apply failed with 1 conflict: conflict with "one": .spec.ports[name="a",protocol="TCP"].port',
      );
    },
  },
  {
    name: 'a set is the union of what its owners apply',
    run: async (world) => {
      await applyWidget(world, 'one', { tags: ['a', 'b'] });
      const both = await applyWidget(world, 'two', { tags: ['c', 'b'] });
      expect(both.spec?.tags).toEqual(['a', 'c', 'b']);
      expect((await applyWidget(world, 'one', { tags: ['a'] })).spec?.tags).toEqual(['a', 'c', 'b']);
      expect((await applyWidget(world, 'two', { tags: ['c'] })).spec?.tags).toEqual(['a', 'c']);
    },
  },
  {
    name: 'an atomic list has one owner',
    run: async (world) => {
      await applyWidget(world, 'one', { steps: ['a', 'b'] });
      const { message } = await rejection(applyWidget(world, 'two', { steps: ['a', 'c'] }));
      expect(message).toBe('Apply failed with 1 conflict: conflict with "one": .spec.steps');
      expect((await applyWidget(world, 'two', { steps: ['c'] }, {}, true)).spec?.steps).toEqual(['c']);
    },
  },
  {
    name: 'map entries are owned individually',
    run: async (world) => {
      await applyWidget(world, 'one', { limits: { a: '1', b: '1' } });
      await applyWidget(world, 'two', { limits: { c: '1' } });
      expect((await applyWidget(world, 'one', { limits: { a: '1' } })).spec?.limits).toEqual({ a: '1', c: '1' });
    },
  },
  {
    name: 'removing the last entry removes the field',
    run: async (world) => {
      await applyWidget(world, 'one', { limits: { a: '1' }, ports: ports('a'), tags: ['a'], target: { host: 'h' } });
      expect((await applyWidget(world, 'one', { size: 5 })).spec).toEqual({ size: 5 });
    },
  },
  {
    name: 'a default has no owner, so setting it is no conflict',
    run: async (world) => {
      const created = await applyWidget(world, 'one', { target: { host: 'h' } });
      expect(created.spec).toEqual({ size: 3, target: { host: 'h', path: '/' } });
      expect((await applyWidget(world, 'two', { size: 9 })).spec?.size).toBe(9);
    },
  },
  {
    name: 'a field with a default that is no longer applied falls back to it',
    run: async (world) => {
      await applyWidget(world, 'one', { size: 9, mode: 'fast' });
      expect((await applyWidget(world, 'one', { mode: 'fast' })).spec).toEqual({ size: 3, mode: 'fast' });
    },
  },
  {
    name: 'the object and its status have separate owners',
    run: async (world) => {
      await applyWidget(world, 'one', { size: 4 });
      const done = await applyStatus(world, 'one', { phase: 'ready' });
      expect([done.spec, done.status]).toEqual([{ size: 4 }, { phase: 'ready' }]);
      const again = await applyWidget(world, 'one', { size: 5 });
      expect([again.spec, again.status]).toEqual([{ size: 5 }, { phase: 'ready' }]);
      const { message } = await rejection(applyStatus(world, 'two', { phase: 'lost' }));
      expect(message).toBe(
        'Apply failed with 1 conflict: conflict with "one" with subresource "status": .status.phase',
      );
    },
  },
  {
    name: 'status conditions are merged by type',
    run: async (world) => {
      await applyWidget(world, 'one', {});
      await applyStatus(world, 'one', { conditions: [{ type: 'Ready', status: 'True' }] });
      const both = await applyStatus(world, 'two', { conditions: [{ type: 'Known', status: 'True' }] });
      expect(both.status?.conditions?.map(({ type }) => type)).toEqual(['Ready', 'Known']);
      const left = await applyStatus(world, 'one', {});
      expect(left.status?.conditions?.map(({ type }) => type)).toEqual(['Known']);
    },
  },
  {
    name: 'containers and variables of a Deployment merge by name',
    run: async ({ client, namespace }) => {
      const container = (env: object[], more: object = {}) => ({ name: 'a', env, ...more });
      const body = (containers: object[], more: object = {}) => ({
        apiVersion: 'apps/v1',
        kind: 'Deployment',
        metadata: { name: 'd', namespace },
        spec: { ...more, template: { spec: { containers } } },
      });
      const labels = { app: 'd' };
      const base = body([container([{ name: 'X', value: '1' }], { image: 'a', ports: [{ containerPort: 80 }] })], {
        replicas: 0,
        selector: { matchLabels: labels },
      });
      const whole = { ...base, spec: { ...base.spec, template: { ...base.spec.template, metadata: { labels } } } };
      await client.apply(Deployment, whole, { fieldManager: 'one', force: false });
      const more = body([container([{ name: 'Y', value: '2' }]), { name: 'b', image: 'b' }]);
      const merged = await client.apply<Deployment>(Deployment, more, { fieldManager: 'two', force: false });
      const containers = merged.spec?.template.spec?.containers ?? [];
      expect(containers.map(({ name, image, env }) => ({ name, image, env }))).toEqual([
        {
          name: 'a',
          image: 'a',
          env: [
            { name: 'X', value: '1' },
            { name: 'Y', value: '2' },
          ],
        },
        { name: 'b', image: 'b', env: undefined },
      ]);
      expect(containers[0]?.ports).toMatchObject([{ containerPort: 80 }]);
      const { message } = await rejection(
        client.apply(Deployment, body([{ name: 'a', image: 'c' }]), { fieldManager: 'two', force: false }),
      );
      expect(message).toBe(
        'Apply failed with 1 conflict: conflict with "one": .spec.template.spec.containers[name="a"].image',
      );
    },
  },
];

export const preconditionCases: readonly Case[] = [
  {
    name: 'an apply with a version is a compare-and-swap, also when nothing would change',
    run: async (world) => {
      const { metadata } = await applyMap(world, 'one', { x: '1' });
      const { resourceVersion } = metadata;
      const second = await applyMap(world, 'one', { x: '2' }, { resourceVersion });
      expect(await rejection(applyMap(world, 'one', { x: '2' }, { resourceVersion }))).toMatchObject({ status: 409 });
      expect(second.data).toEqual({ x: '2' });
    },
  },
  {
    name: 'an apply with a resourceVersion that no object has creates a missing object and rejects an existing one',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' }, { resourceVersion: '1' });
      const again = applyMap(world, 'one', { x: '1' }, { resourceVersion: '1' });
      expect(await rejection(again)).toMatchObject({ status: 409, reason: 'Conflict' });
    },
  },
  {
    name: 'an apply with a uid creates nothing',
    run: async (world) => {
      const call = applyMap(world, 'one', { x: '1' }, { uid: FAR_UID });
      expect(await rejection(call)).toMatchObject({ status: 409, reason: 'Conflict' });
    },
  },
  {
    name: 'an apply with the uid of another object is rejected',
    run: async (world) => {
      await applyMap(world, 'one', { x: '1' });
      const call = applyMap(world, 'one', { x: '2' }, { uid: FAR_UID });
      expect((await rejection(call)).status).toBeGreaterThanOrEqual(409);
    },
  },
  {
    name: 'an apply requires a field manager',
    run: async ({ cluster, configMap, key }) => {
      const call = cluster.transport.request({
        method: 'PATCH',
        path: objectPath(ConfigMap, key('a')),
        body: configMap('a'),
        contentType: 'application/apply-patch+yaml',
        timeoutMs: 9_000,
      });
      expect((await rejection(call)).status).toBeGreaterThanOrEqual(400);
    },
  },
  {
    name: 'a status cannot be applied to a missing object',
    run: async (world) => {
      expect(await rejection(applyStatus(world, 'one', { phase: 'ready' }))).toMatchObject({ status: 404 });
    },
  },
  {
    name: 'an apply can remove the last finalizer of a terminating object',
    run: async (world) => {
      const { client, key } = world;
      const created = await applyWidget(world, 'one', {}, { finalizers: ['example.org/a'] });
      await client.delete(Widget, key('a'), { preconditions: { uid: created.metadata.uid ?? '' } });
      await applyWidget(world, 'one', {});
      expect(await client.get(Widget, key('a'))).toBeUndefined();
    },
  },
];
