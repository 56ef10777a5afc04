import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { parse, parseAllDocuments } from 'yaml';
import { sampleGenerator, sampleObject, samples } from './samples.ts';

test.each(samples)('$file parses to the sample object and has a comment for each field', (sample) => {
  const file = sampleGenerator.files().find(({ path }) => path === `config/samples/${sample.file}`);
  const objects = parseAllDocuments(file?.content ?? '').map((document) => document.toJS());
  expect(objects).toEqual([sampleObject(sample)]);
  for (const field of Object.keys(sample.spec)) {
    expect(file?.content).toMatch(new RegExp(`\\n  # [A-Z].*\\.\\n  ${field}:`));
  }
});

test.each(['go-app', 'node-app'])('the sample of %s matches what ./deploy-apps deploys', (name) => {
  const rolledOut = readFileSync(join(import.meta.dirname, `../../../workloads/${name}/app.yaml`), 'utf8');
  const sample = samples.find((entry) => entry.name === name);
  expect(sample === undefined ? undefined : sampleObject(sample)).toEqual(parse(rolledOut));
});
