import { execFileSync } from 'node:child_process';
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { parse } from 'yaml';
import { root } from './blocks.ts';

test('the GitHub pipeline names a valid image for an owner with capital letters', () => {
  const { jobs } = parse(readFileSync(join(root, 'docs/pipelines/github.yml'), 'utf8'));
  const folder = mkdtempSync(join(tmpdir(), 'sluice-pipeline-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const env = { PATH: process.env.PATH, GITHUB_REPOSITORY: 'Acme-Corp/Shop', GITHUB_ENV: join(folder, 'env') };
  execFileSync('bash', ['-ec', jobs.deploy.steps.find(({ run }: { run?: string }) => run?.includes('IMAGE=')).run], {
    env,
  });
  expect(readFileSync(env.GITHUB_ENV, 'utf8')).toBe('IMAGE=ghcr.io/acme-corp/shop\n');
});
