import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { expect, it, onTestFinished } from 'vitest';
import { programPath } from '../../test-harness/programs.ts';

it('a name repeated in --counter is one counter', async () => {
  const data = mkdtempSync(join(tmpdir(), 'sluice-counter-'));
  const main = programPath('sequence-counter');
  const flags = ['--port', '0', '--data', data, '--counter', 'a', 'b', '--counter', 'a'];
  const child = spawn(process.execPath, [main, ...flags], { stdio: ['ignore', 'pipe', 'inherit'] });
  const exited = once(child, 'exit');
  onTestFinished(async () => {
    child.kill();
    await exited;
    rmSync(data, { recursive: true });
  });
  let counters: string | undefined;
  for await (const line of createInterface({ input: child.stdout })) {
    counters = /counters: (.*)/.exec(line)?.[1];
    if (counters !== undefined) break;
  }
  expect(counters).toBe('a, b');
});
