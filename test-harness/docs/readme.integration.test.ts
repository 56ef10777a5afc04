import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, inject, onTestFinished, test } from 'vitest';
import { readSnippets, root } from './blocks.ts';
import { isContained, Terminal } from './terminal.ts';
import { createWorkspace } from './workspace.ts';

test('npm start, as the README and the quick start give it, leads to the trade that they describe', async () => {
  const [start, ...commands] = readSnippets('quickstart.md')
    .filter(({ section }) => section === 'Run without a cluster')
    .map(({ text }) => text);
  expect(start).toBe('npm start');
  expect(readSnippets('../README.md').map(({ text }) => text)).toContain(start);

  const parent = await mkdtemp(join(tmpdir(), 'sluice-readme-'));
  onTestFinished(() => rm(parent, { recursive: true }));
  const workspace = await createWorkspace(parent, inject('kubeconfig'), 'readme');
  const { directory, ports } = workspace;
  const flags = [`--data=${directory}/data`, `--book-port=${ports.get('8080')}`, `--counter-port=${ports.get('8081')}`];
  // Without bundles, the programs start from their sources, as they do in a fresh clone.
  const npm = spawn('npm', ['start', '--', ...flags], {
    cwd: root,
    env: workspace.env,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  const exited = once(npm, 'close');
  onTestFinished(async () => {
    npm.kill('SIGTERM');
    await exited;
  });
  let printed = '';
  npm.stdout.on('data', (chunk) => {
    printed += chunk;
  });
  await expect.poll(() => printed, { timeout: 100_000 }).toContain('First sample trade');

  const terminal = new Terminal(workspace);
  const responses = [];
  for (const command of commands) {
    expect(isContained(command), command).toBe(true);
    responses.push(JSON.parse(await terminal.run(command)));
  }
  expect(responses).toMatchObject([
    { value: '1' },
    { status: 'open' },
    { status: 'filled', fills: [{ price: '100.00', quantity: '0.2000' }] },
  ]);
});
