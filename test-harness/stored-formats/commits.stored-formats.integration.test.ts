import { expect, test } from 'vitest';
import { attempt } from '../../hack/local/cluster/command.ts';
import { LONG_TAG } from '../tier.ts';
import { catalog, nameOf } from './catalog.ts';
import { readFixture } from './fixture-file.ts';
import { workingTree } from './source-tree.ts';

// The short tier also runs in shallow clones, which have no history.
test('every commit that a fixture names is in the history of this branch', { tags: LONG_TAG }, async () => {
  const named = catalog.map((fixture) => readFixture(nameOf(fixture)).commit);
  const missing: string[] = [];
  for (const commit of new Set(named)) {
    const { code } = await attempt('git', ['merge-base', '--is-ancestor', commit, 'HEAD'], { cwd: workingTree.root });
    if (code !== 0) missing.push(commit);
  }
  expect(missing).toEqual([]);
});
