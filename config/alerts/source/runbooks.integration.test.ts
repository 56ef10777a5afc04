import { execFileSync } from 'node:child_process';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterAll, beforeAll, expect, inject, test } from 'vitest';
import type { TerminalOptions } from '../../../test-harness/docs/terminal.ts';
import { createWorkspace, installTools } from '../../../test-harness/docs/workspace.ts';
import { runbookCommand } from './index.ts';

const NAMESPACE = 'runbook-remedies';
let parent: string;
let workspace: TerminalOptions;

function shell(command: string, variables: Readonly<Record<string, string>> = {}): string {
  const env = { ...workspace.env, NAMESPACE, ...variables };
  return execFileSync('sh', ['-euc', command], { cwd: workspace.directory, env, encoding: 'utf8', stdio: 'pipe' });
}

beforeAll(async () => {
  parent = await mkdtemp(join(tmpdir(), 'sluice-runbooks-'));
  await installTools(parent, {});
  workspace = await createWorkspace(parent, inject('kubeconfig'), NAMESPACE);
  shell('kubectl create namespace "$NAMESPACE"');
  const MANIFEST = ['appdeployment-go', 'orderbook', 'sequencecounter']
    .map((name) => `config/samples/${name}.yaml`)
    .join(',');
  shell(runbookCommand('SluiceSpecRejected', 'apply'), { MANIFEST });
});

afterAll(() => rm(parent, { recursive: true }));

test.for([
  ['SluiceConnectionsSevered', 'deadline', 'AppDeployment', 'go-app', 'drain.deadlineSeconds', '900'],
  ['SluiceBookVolumeFilling', 'expand', 'OrderBook', 'spot', 'storage.size', '10Gi'],
  ['SluiceCounterExhausted', 'raise-max', 'SequenceCounter', 'invoices', 'counters[0].max', '9007199254740991'],
] as const)('%s: the remedy %s changes the spec', ([alert, step, KIND, NAME, field, value]) => {
  const command = `${runbookCommand(alert, step)} -o 'jsonpath={.spec.${field}}'`;
  expect(shell(command, { KIND, NAME, INDEX: '0', DEADLINE: value, SIZE: value, MAX: value })).toBe(value);
});

test('the certificate remedy replaces the certificate in an existing Secret', () => {
  const issue = 'openssl req -x509 -newkey ed25519 -nodes -subj /CN=spot -keyout tls.key -out tls.crt';
  shell(`${issue}; kubectl create secret tls spot-tls --cert tls.crt --key tls.key; ${issue}`);
  const command = `${runbookCommand('SluiceCertificateExpiring', 'renew')} -o 'jsonpath={.data.tls\\.crt}'`;
  expect(atob(shell(command, { SECRET: 'spot-tls', CERT: 'tls.crt', KEY: 'tls.key' }))).toBe(shell('cat tls.crt'));
});
