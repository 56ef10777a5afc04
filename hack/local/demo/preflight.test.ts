import { expect, test } from 'vitest';
import { ClusterError } from '../cluster/errors.ts';
import { requireDemoHost } from './preflight.ts';

test('make demo on a machine with only Node.js also offers the command that needs no cluster', () => {
  const problems = ['Docker is not installed', 'Go was not found'].map(
    (text) => new ClusterError('SLUICE_TOOL_MISSING', text),
  );
  expect(() => requireDemoHost(problems)).toThrow(
    /Docker is not installed\n.*Go was not found\n.*without a cluster, run `npm start`/,
  );
  expect(() => requireDemoHost([])).not.toThrow();
});
