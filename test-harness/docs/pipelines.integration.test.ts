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

test('each job of the GitLab pipeline names an image that has its tools', () => {
  const jobs = parse(readFileSync(join(root, 'docs/pipelines/gitlab-ci.yml'), 'utf8'));
  expect(jobs.test.image).toMatch(/:\d/);
  expect(jobs.build.image).toMatch(/^docker:[\d.]+-cli$/);
  expect(jobs.build.services).toEqual([jobs.build.image.replace('-cli', '-dind')]);
  // The runner passes its script to the image's entrypoint, which is kubectl itself.
  expect(jobs.deploy.image).toEqual({ name: expect.stringMatching(/kubectl:[\d.]+$/), entrypoint: [''] });
});
