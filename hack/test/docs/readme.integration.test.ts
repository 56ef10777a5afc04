import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, inject, onTestFinished, test } from 'vitest';
import { readSnippets } from './blocks.ts';
import { isContained, Terminal } from './terminal.ts';
import { createWorkspace, installTools } from './workspace.ts';

test('the first commands of the README make the trade that it describes', async () => {
  const parent = await mkdtemp(join(tmpdir(), 'sluice-readme-'));
  // Without bundles, the order book starts from its sources, as it does in a fresh clone.
  await installTools(parent, {});
  const terminal = new Terminal(await createWorkspace(parent, inject('kubeconfig'), 'readme'));
  onTestFinished(async () => {
    await terminal.close();
    await rm(parent, { recursive: true });
  });
  const all = readSnippets('../README.md').map(({ text }) => text);
  const [install, ...commands] = all.slice(
    0,
    all.findIndex((text) => text.startsWith('make ')),
  );
  // The make target has already run this one.
  expect(install).toBe('npm ci');
  let output = '';
  for (const command of commands) {
    expect(isContained(command), command).toBe(true);
    output = await terminal.run(command);
  }
  expect(JSON.parse(output)).toMatchObject({ status: 'filled', fills: [{ price: '100.00', quantity: '0.2000' }] });
});
