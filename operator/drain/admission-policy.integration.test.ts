import { randomUUID } from 'node:crypto';
import { type Cluster, connectKubeconfig, eventually, Namespace, type Pod, ServiceAccount } from '@sluice/runtime';
import { afterAll, beforeAll, expect, inject as provided, test } from 'vitest';
import { kubernetesMinor } from '../../test-harness/control-plane/binaries.ts';
import { NEWER_KUBERNETES_TAG } from '../../test-harness/tier.ts';
import { drainPolicy } from './admission-policy.ts';
import { inject, uninject } from './inject.ts';
import { AGENT_LABEL, DRAIN_ANNOTATION, SKIPPED_ANNOTATION } from './names.ts';
import type { Template } from './pods.ts';
import { injectable, unsupported } from './testing/templates.ts';

const IMAGE = 'registry.example/sluice/drain:1';
const namespace = `inject-${randomUUID().slice(0, 8)}`;
const version = kubernetesMinor < 36 ? 'v1beta1' : 'v1';
const group = `/apis/admissionregistration.k8s.io/${version}`;
// Kubernetes 1.30 has no MutatingAdmissionPolicy. Vitest runs no hooks for a file whose tests are all skipped.
const tags = NEWER_KUBERNETES_TAG;
const plurals = ['mutatingadmissionpolicies', 'mutatingadmissionpolicybindings'];
let cluster: Cluster;

/** Returns the pod that the API server would create from the template. */
async function admit({ metadata, spec }: Template): Promise<Template> {
  const pod = {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { ...metadata, name: 'web' },
    spec: { ...spec, automountServiceAccountToken: false },
  };
  const admitted = (await cluster.client.raw('POST', `/api/v1/namespaces/${namespace}/pods?dryRun=All`, pod)) as Pod;
  const { labels = {}, annotations = {} } = admitted.metadata;
  return { metadata: { labels, annotations }, spec: admitted.spec as Template['spec'] };
}

const annotated = (template: Template, value = 'true'): Template => ({
  ...template,
  metadata: { ...template.metadata, annotations: { [DRAIN_ANNOTATION]: value, ...template.metadata?.annotations } },
});

beforeAll(async () => {
  cluster = await connectKubeconfig({ path: provided('kubeconfig') });
  const { client } = cluster;
  await client.create(Namespace, { apiVersion: 'v1', kind: 'Namespace', metadata: { name: namespace } });
  for (const [index, object] of drainPolicy(IMAGE, version).entries())
    await client.raw('POST', `${group}/${plurals[index]}`, object);
  await eventually('the policy is in effect', { limitMs: 60_000 }, async () => {
    if ((await client.get(ServiceAccount, { namespace, name: 'default' })) === undefined) return false;
    return (await admit(annotated(injectable['one port']))).metadata?.labels?.[AGENT_LABEL] !== undefined;
  });
});
afterAll(async () => {
  for (const plural of plurals) await cluster.client.raw('DELETE', `${group}/${plural}/sluice-drain`);
  await cluster.client.raw('DELETE', `/api/v1/namespaces/${namespace}`);
  cluster.close();
});

test.each(Object.entries<Template>(injectable))(
  'admission and the plugin give the same pod for %s',
  { tags },
  async (_, template) => {
    const isStateful = template.metadata?.labels?.['statefulset.kubernetes.io/pod-name'] !== undefined;
    const byPlugin = inject(annotated(await admit(template)), IMAGE, { isStateful });
    if (byPlugin.kind !== 'injected') throw new Error(byPlugin.why);
    const byPolicy = await admit(annotated(template));
    expect(byPolicy).toEqual(await admit(byPlugin.template));
    // A hook's named port comes back as its number.
    const original = JSON.parse(JSON.stringify(template).replace('"port":"http"', '"port":8080'));
    expect((await admit(uninject(byPolicy))).spec).toEqual((await admit(original)).spec);
  },
);

test.each(Object.entries(unsupported))(
  'a pod with %s is created without the agent, and says why',
  { tags },
  async (_, [template, words]) => {
    const { metadata, spec } = await admit(annotated(template));
    expect(metadata?.labels?.[AGENT_LABEL]).toBe('skipped');
    expect(metadata?.annotations?.[SKIPPED_ANNOTATION]).toContain(words);
    expect(inject(annotated(template), IMAGE)).toEqual({
      kind: 'unsupported',
      why: metadata?.annotations?.[SKIPPED_ANNOTATION],
    });
    expect(spec).toEqual((await admit({ spec: template.spec })).spec);
  },
);

test('a hook that CEL cannot encode as JSON is kept, and the pod gets no agent', { tags }, async () => {
  const [container] = injectable['one port'].spec.containers;
  for (const word of ['\x07', '\x01', '\\\v']) {
    const lifecycle = { preStop: { exec: { command: ['echo', word] } } };
    const { metadata, spec } = await admit(
      annotated({ spec: { containers: [{ name: 'web', ...container, lifecycle }] } }),
    );
    expect([metadata?.labels?.[AGENT_LABEL], spec.containers[0]?.lifecycle]).toEqual(['skipped', lifecycle]);
  }
});

test('a pod without the annotation, or with the value "false", is not changed', { tags }, async () => {
  const template = injectable['one port'];
  for (const one of [template, annotated(template, 'false')]) {
    const { metadata, spec } = await admit(one);
    expect([metadata?.labels, spec.initContainers]).toEqual([{}, undefined]);
  }
});
