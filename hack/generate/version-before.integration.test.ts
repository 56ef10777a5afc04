import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type KindName, kinds, RULES } from '@sluice/api';
import { afterAll, beforeAll, expect, inject, test } from 'vitest';
import { controlPlaneBinaries } from '../control-plane/binaries.ts';
import { customResourceDefinition } from './crd.ts';

// Objects of the version before, which were stored before some rules were there, on a real API server. Its other tests need the real
// kinds as they are and their names for themselves, so these have names of their own.

const group = 'before.sluice.dev';
const namespace = 'version-before';
const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '1' }];
const credentials = { secretName: 'broker', key: 'login' };
const publish = { addresses: ['nats://nats:4222'], subject: 'trades.spot', credentials };
const waysToSay =
  '"auth: {jwt: {issuer: …, audience: …, jwksURL: …}}" to require tokens, or "auth: {allowAnonymous: true}"';

let hyperkube: string;
let folder: string;
beforeAll(async () => {
  ({ hyperkube } = await controlPlaneBinaries());
  folder = await mkdtemp(join(tmpdir(), 'version-before-'));
  await kubectl('create', 'namespace', namespace);
  await define('before');
  await apply('SequenceCounter', 'numbers', { replicas: 1 });
  await apply('OrderBook', 'spot', { symbols, publish });
  await define('now');
});
afterAll(() => rm(folder, { recursive: true }));

async function kubectl(...args: string[]): Promise<string> {
  const where = ['--kubeconfig', inject('kubeconfig'), '--namespace', namespace];
  const { stdout } = await promisify(execFile)(hyperkube, ['kubectl', ...args, ...where]);
  return stdout;
}

async function applyObject(object: object): Promise<string> {
  const file = join(folder, 'object.json');
  await writeFile(file, JSON.stringify(object));
  return kubectl('apply', '--server-side', '--force-conflicts', '-f', file);
}

function apply(kind: KindName, name: string, spec: object): Promise<string> {
  return applyObject({ apiVersion: `${group}/v1alpha1`, kind: `Before${kind}`, metadata: { name }, spec });
}

/** The kinds as they are now, or without the rules that only ask of what is new. */
async function define(when: 'before' | 'now'): Promise<void> {
  for (const kind of [kinds.SequenceCounter, kinds.OrderBook]) {
    const { kind: name, plural } = kind.resource;
    const crd = customResourceDefinition({
      ...kind,
      singular: `before${kind.singular}`,
      shortName: `before${kind.shortName}`,
      resource: { ...kind.resource, group, kind: `Before${name}`, plural: `before${plural}` },
    });
    crd.spec.names.categories = [];
    await applyObject(when === 'now' ? crd : (withoutNewRules(crd) as object));
    await kubectl('wait', '--for=condition=Established', '--timeout=60s', `crd/${crd.metadata.name}`);
  }
}

function withoutNewRules(value: unknown): unknown {
  if (Array.isArray(value)) return value.map(withoutNewRules);
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value).map(([key, inner]): [string, unknown] =>
    key === RULES && Array.isArray(inner)
      ? [key, inner.filter((rule: { optionalOldSelf?: boolean }) => rule.optionalOldSelf !== true)]
      : [key, withoutNewRules(inner)],
  );
  return Object.fromEntries(entries);
}

const seqc = `beforesequencecounters.${group}/numbers`;

test('a new resource is rejected until it says who may call', async () => {
  // A server may take a moment to use a definition that was just changed.
  await expect
    .poll(() => apply('SequenceCounter', 'new', { replicas: 1 }).catch(String), { timeout: 20_000, interval: 200 })
    .toContain(`spec.auth: Required value: authentication must be configured: set ${waysToSay}`);
  await apply('SequenceCounter', 'open', { auth: { allowAnonymous: true } });
});

test('a resource of the version before, which does not say it, may be changed, scaled and given a status', async () => {
  await apply('SequenceCounter', 'numbers', { replicas: 2, outageBudgetSeconds: 30 });
  await kubectl('scale', seqc, '--replicas=3');
  await kubectl('patch', seqc, '--subresource=status', '--type=merge', '-p', '{"status":{"readyReplicas":3}}');
  await kubectl('annotate', seqc, 'touched=yes');
  const path = '{.spec.replicas} {.spec.outageBudgetSeconds} {.status.readyReplicas} {.spec.auth}';
  expect(await kubectl('get', seqc, '-o', `jsonpath=${path}`)).toBe('3 30 3 ');
});

test('once it has said who may call, it cannot leave that out again', async () => {
  const patch = (auth: object | null) =>
    kubectl('patch', seqc, '--type=merge', '-p', JSON.stringify({ spec: { auth } }));
  await patch({ allowAnonymous: true });
  await expect(patch(null)).rejects.toThrow('spec.auth: Required value');
});

test('a book that publishes as before may be changed, but not to another Secret or another broker', async () => {
  const book = `beforeorderbooks.${group}/spot`;
  const patch = (change: object) =>
    kubectl('patch', book, '--type=merge', '-p', JSON.stringify({ spec: { publish: change } }));
  await patch({ outboxSize: '128Mi' });
  await expect(patch({ credentials: { secretName: 'database' } })).rejects.toThrow('key is deprecated');
  await expect(patch({ credentials: { key: 'password' } })).rejects.toThrow('key is deprecated');
  await expect(patch({ addresses: ['nats://elsewhere:4222'] })).rejects.toThrow('addresses must begin with tls://');
  await patch({ credentials: { key: null }, allowPlaintext: true });
  await expect(patch({ credentials: { key: 'login' } })).rejects.toThrow('key is deprecated');
  await expect(patch({ allowPlaintext: null })).rejects.toThrow('addresses must begin with tls://');
});
