import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { findPython } from './python-env.ts';

test.for([10, 14])('a default Python 3.%i is passed over for one that can install the pins', (minor) => {
  const PATH = mkdtempSync(join(tmpdir(), 'sluice-python-'));
  onTestFinished(() => rmSync(PATH, { recursive: true }));
  const real = execFileSync(`${findPython()}`, ['-c', 'import sys; print(sys.executable)'], {
    encoding: 'utf8',
  }).trim();
  const pretend = `import ensurepip, sys; sys.version_info = (3, ${minor}, 0)`;
  writeFileSync(join(PATH, 'python3'), `#!/bin/sh\nexec '${real}' -c "${pretend}; $2"\n`, { mode: 0o755 });
  expect(findPython({ PATH })).toBeUndefined();
  symlinkSync(real, join(PATH, 'python3.11'));
  expect(findPython({ PATH })).toBe('python3.11');
});
