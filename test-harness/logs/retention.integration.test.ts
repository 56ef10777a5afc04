import { execFileSync } from 'node:child_process';
import { globSync, mkdirSync, mkdtempDisposableSync, readFileSync, utimesSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join, resolve } from 'node:path';
import { expect, test } from 'vitest';
import { parse } from 'yaml';

const read = (file: string) => parse(readFileSync(resolve(import.meta.dirname, '../../config/logging', file), 'utf8'));
const DAY_SECONDS = 86_400;

test('the retention Job deletes the files that are older than the setting of their directory', () => {
  using folder = mkdtempDisposableSync(join(tmpdir(), 'sluice-retention-'));
  const kept = {
    'a/programs/shop/new.jsonl': 29,
    'a/access/shop/new.jsonl': 399,
    'a/access/programs/new.jsonl': 32,
    'a.persist': 500,
  };
  const expired = {
    'a/programs/shop/old.jsonl': 32,
    'gone/programs/access/old.jsonl': 32,
    'a/access/shop/old.jsonl': 402,
  };
  for (const [file, ageDays] of Object.entries({ ...kept, ...expired })) {
    const path = join(folder.path, file);
    const seconds = Date.now() / 1_000 - ageDays * DAY_SECONDS;
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, '');
    utimesSync(path, seconds, seconds);
  }
  const literals: string[] = read('kustomization.yaml').configMapGenerator[1].literals;
  const settings = Object.fromEntries(literals.map((literal) => literal.split('=')));
  const [{ command, args }] = read('retention.yaml').spec.jobTemplate.spec.template.spec.containers;
  const [program = '', ...words] = [...command, ...args].map((word: string) =>
    word.replace('/archive', folder.path).replace(/\$\((\w+)\)/, (_, name) => settings[name]),
  );
  execFileSync(program, words);
  expect(globSync('**/*.*', { cwd: folder.path }).sort()).toEqual(Object.keys(kept).sort());
});
