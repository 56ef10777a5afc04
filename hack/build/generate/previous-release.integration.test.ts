import { execFile } from 'node:child_process';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { type KindName, kinds, RULES } from '@sluice/api';
import { eventually } from '@sluice/runtime/clock';
import { afterAll, beforeAll, expect, inject, test } from 'vitest';
import { controlPlaneBinaries } from '../../../test-harness/control-plane/binaries.ts';
import { customResourceDefinition } from './crd.ts';

// Tests objects that were stored before some validation rules existed, on a real API server. Other
// tests share that server and need the real CRDs unchanged, so these CRDs have their own group and names.

const group = 'before.sluice.dev';
const namespace = 'version-before';
const symbols = [{ name: 'BTC-EUR', tickSize: '0.01', lotSize: '1' }];
const credentials = { secretName: 'broker', key: 'login' };
const publish = { addresses: ['nats://nats:4222'], subject: 'trades.spot', credentials };
const authOptions =
  '"auth: {jwt: {issuer: …, audience: …, jwksURL: …}}" to require tokens, or "auth: {allowAnonymous: true}"';

let kubectlPath: string;
let folder: string;
beforeAll(async () => {
  kubectlPath = (await controlPlaneBinaries()).kubectl;
  folder = await mkdtemp(join(tmpdir(), 'version-before-'));
  await kubectl('create', 'namespace', namespace);
  await define('before');
  // A new CRD appears in discovery only some time after it is established, and kubectl fails until then.
  await eventually('the new kinds are served', { limitMs: 60_000, everyMs: 200 }, async () => {
    await apply('SequenceCounter', 'numbers', { replicas: 1 });
    return apply('OrderBook', 'spot', { symbols, publish });
  });
  await define('now');
});
afterAll(() => rm(folder, { recursive: true }));

async function kubectl(...args: string[]): Promise<string> {
  const where = ['--kubeconfig', inject('kubeconfig'), '--namespace', namespace];
  // If kubectl hangs, the error names the command and lists the requests that were answered.
  const { stdout } = await promisify(execFile)(kubectlPath, [...args, ...where, '-v=6'], { timeout: 45_000 });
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

/** Installs the current CRDs (`now`), or the CRDs without the rules that apply only to new values (`before`). */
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

test('a new resource without spec.auth is rejected', async () => {
  // The API server may take a moment to start using an updated CRD. Each attempt uses a new name, because an
  // object that was accepted until then is exempt from the rule.
  let attempts = 0;
  await expect
    .poll(() => apply('SequenceCounter', `new-${attempts++}`, { replicas: 1 }).catch(String), {
      timeout: 20_000,
      interval: 200,
    })
    .toContain(`spec.auth: Required value: authentication must be configured: set ${authOptions}`);
  await apply('SequenceCounter', 'open', { auth: { allowAnonymous: true } });
});

test('a stored resource without spec.auth can be updated, scaled and given a status', async () => {
  await apply('SequenceCounter', 'numbers', { replicas: 2, outageBudgetSeconds: 30 });
  await kubectl('scale', seqc, '--replicas=3');
  await kubectl('patch', seqc, '--subresource=status', '--type=merge', '-p', '{"status":{"readyReplicas":3}}');
  await kubectl('annotate', seqc, 'touched=yes');
  const path = '{.spec.replicas} {.spec.outageBudgetSeconds} {.status.readyReplicas} {.spec.auth}';
  expect(await kubectl('get', seqc, '-o', `jsonpath=${path}`)).toBe('3 30 3 ');
});

test('spec.auth cannot be removed once it is set', async () => {
  const patch = (auth: object | null) =>
    kubectl('patch', seqc, '--type=merge', '-p', JSON.stringify({ spec: { auth } }));
  await patch({ allowAnonymous: true });
  await expect(patch(null)).rejects.toThrow('spec.auth: Required value');
});

test('an order book with deprecated publishing settings can be updated, except for its Secret and broker', async () => {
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
