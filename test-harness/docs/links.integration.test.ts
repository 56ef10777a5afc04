import { execFileSync } from 'node:child_process';
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { describe, expect, test } from 'vitest';
import { directoryWith } from '../../cli/testing/app-directory.ts';
import { anchorsOf, brokenDocPaths, brokenLinks } from './links.ts';

const SOURCE = /(\.(ts|go|py|ya?ml|mk)|Makefile|Dockerfile|CODEOWNERS)$/;

describe('this repository', () => {
  const root = resolve(import.meta.dirname, '../..');
  const files = execFileSync('git', ['ls-files', '-z', '--cached', '--others', '--exclude-standard'], {
    cwd: root,
    encoding: 'utf8',
  })
    .split('\0')
    .filter((file) => existsSync(join(root, file)));

  test.each(files.filter((file) => file.endsWith('.md')))('every link and anchor in %s exists', (page) => {
    expect(brokenLinks(root, page)).toEqual([]);
  });

  test('every documentation path that a source file mentions exists', () => {
    // This file is excluded because its fixtures are broken on purpose.
    const sources = files.filter((file) => SOURCE.test(file) && file !== 'test-harness/docs/links.integration.test.ts');
    expect(sources).toContain('CODEOWNERS');
    expect(sources.flatMap((file) => brokenDocPaths(root, file).map((path) => `${file}: ${path}`))).toEqual([]);
  });
});

test('anchors follow the rules of GitHub', () => {
  const page = '# Set `spec.auth`\n## 9. Blue-green: [a_b](x.md)\n```sh\n# comment\n```\n## Limits\n### Limits\n';
  expect(anchorsOf(page)).toEqual(['set-specauth', '9-blue-green-a_b', 'limits', 'limits-1']);
});

test('links to missing files and anchors are reported', async () => {
  const root = await directoryWith({
    'docs/a.md': [
      '# Top',
      '[ok](#top) [`ok`](b.md#backup) [ok](../main.ts#L3) [ok](https://example.org/x#y) `[code](no.md)`',
      '[file](c.md) [anchor](b.md#restore) [own anchor](#bottom)',
      '```\n[code](no.md)\n```',
    ].join('\n'),
    'docs/b.md': '## Backup',
    'main.ts': '',
  });
  expect(brokenLinks(root, 'docs/a.md')).toEqual(['c.md', 'b.md#restore', '#bottom']);
});

test('missing documentation paths in a source file are reported', async () => {
  const root = await directoryWith({
    'docs/b.md': '## Backup',
    'docs/decisions/0001-first.md': '',
    'main.ts': [
      '// See docs/b.md. Also docs/b.md#backup, docs/decisions/0001, docs/decisions/*.md and https://kubernetes.io/docs/concepts/.',
      '// See docs/c.md, ../docs/b.md#restore and docs/decisions/0002.',
    ].join('\n'),
  });
  expect(brokenDocPaths(root, 'main.ts')).toEqual(['docs/c.md', 'docs/b.md#restore', 'docs/decisions/0002']);
});
