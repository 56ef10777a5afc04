import { hash } from 'node:crypto';
import type { KubeObject } from '@sluice/runtime';
import { baselineOf, seededRandom } from '@sluice/runtime/testing';
import { expect, test } from 'vitest';
import { byTier } from '../../../test-harness/tier.ts';
import { brokenImage } from './cluster/kubelets.ts';
import { scenarioOf } from './scenarios/kinds-under-test.ts';

// Each scenario checks that its resource becomes Ready when it should, and that the operator then sends no write.

// biome-ignore lint/suspicious/noExplicitAny: the mutations edit pods and templates of several kinds.
type Json = any;

const digestOf = (image: string) => image.split('@')[1] ?? `sha256:${hash('sha256', image.replace(/.*\//, ''))}`;
const eachContainer = (pod: Json, edit: (container: Json) => void) =>
  [...(pod.spec.initContainers ?? []), ...pod.spec.containers].forEach(edit);
const eachImage = (pod: Json, edit: (image: string) => string) =>
  eachContainer(pod, (container) => {
    container.image = edit(container.image);
  });
const prepend = (parent: Json, field: string, item: { name: string; [more: string]: unknown }) => {
  const others = (parent[field] ?? []).filter(({ name }: Json) => name !== item.name);
  parent[field] = [item, ...others];
};

/** Mutations of a pod or a pod template. Like real ones, they are idempotent. */
const mutations: Record<string, (pod: Json) => void> = {
  'a sidecar before the other containers': (pod) =>
    prepend(pod.spec, 'containers', { name: 'proxy', image: 'proxy:1' }),
  'an init container and its volume': (pod) => {
    prepend(pod.spec, 'initContainers', { name: 'proxy-init', image: 'proxy:1' });
    prepend(pod.spec, 'volumes', { name: 'proxy', emptyDir: {} });
  },
  'a registry mirror': (pod) => eachImage(pod, (image) => image.replace(/^(mirror\.example\/)?/, 'mirror.example/')),
  'a digest after the tag': (pod) => eachImage(pod, (image) => `${image.split('@')[0]}@${digestOf(image)}`),
  'a digest instead of the tag': (pod) =>
    eachImage(pod, (image) => (image.includes(brokenImage) ? image : `${image.split(/[:@]/)[0]}@${digestOf(image)}`)),
  'a pull secret': (pod) => prepend(pod.spec, 'imagePullSecrets', { name: 'mirror' }),
  'a variable and a pull policy': (pod) =>
    eachContainer(pod, (container) => {
      prepend(container, 'env', { name: 'HTTPS_PROXY', value: 'http://proxy.example' });
      container.imagePullPolicy = 'Always';
    }),
  'a label': (pod) => {
    pod.metadata.labels = { ...pod.metadata.labels, team: 'shop' };
  },
};

function admission(names: readonly string[]) {
  return (given: KubeObject): KubeObject => {
    if (given.apiVersion.startsWith('sluice.dev/')) return given;
    const object: Json = structuredClone(given);
    const pod = object.kind === 'Pod' ? object : object.spec?.template;
    if (pod?.spec?.containers !== undefined) for (const name of names) mutations[name]?.(pod);
    object.metadata.annotations = { ...object.metadata.annotations, 'policies.example/applied': names.join() };
    return object;
  };
}

const kinds = ['OrderBook', 'SequenceCounter', 'AppDeployment'] as const;
const problemsOf = async (kind: (typeof kinds)[number], number: number, names: readonly string[]) =>
  (await baselineOf({ ...scenarioOf(kind, number), admit: admission(names) })).problems;

test.for(kinds)('%s becomes Ready when an admission policy appends a digest to images', async (kind) => {
  expect(await problemsOf(kind, 0, ['a digest after the tag'])).toEqual([]);
});

test.for(kinds)('%s converges under random mutations of its children', { timeout: 900_000 }, async (kind) => {
  for (let number = 1; number <= byTier({ short: 6, long: 150 }); number++) {
    const random = seededRandom(number);
    const names = Object.keys(mutations).filter(() => random() < 0.5);
    expect(await problemsOf(kind, number, names), `scenario ${number} with ${names.join(', ')}`).toEqual([]);
  }
});
